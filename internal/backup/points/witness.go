package points

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

const (
	serviceSkew = time.Minute // between the clocks of two of Scaleway's services
	machineSkew = time.Hour   // between those and the clock of who takes a point
)

// infix stands in the name of each part, between the estate's name and that of the claim or database.
func infix(taken time.Time) string { return "-point-" + taken.Format("20060102-150405") + "-" }

func claimInName(namespace, claim string) string { return fmt.Sprintf("%.30s-%.40s", namespace, claim) }

// witness compares records with what the cluster's backup key cannot write. The store has found the overwritten ones.
// This finds those that were invented, and that look like records of format 4, which have no proof.
type witness struct {
	parts      []scaleway.Item
	lostZones  []string
	firstProof time.Time // zero without a proven record
}

func newWitness(records []store.Point, parts []scaleway.Item, lostZones []string) witness {
	w := witness{parts: parts, lostZones: lostZones}
	for _, r := range records {
		if r.Sealed && !r.Unfinished && (w.firstProof.IsZero() || r.Written.Before(w.firstProof)) {
			w.firstProof = r.Written
		}
	}
	return w
}

// hear leaves only the ID and the time of a record that is not believed, so that nothing can use what it names.
func (w witness) hear(p *Point) {
	if p.Sealed || p.Damaged != "" {
		return
	}
	p.unproven = !slices.ContainsFunc(p.parts, p.names)
	reachable := slices.DeleteFunc(slices.Clone(p.Volumes), func(v store.PointVolume) bool {
		return slices.Contains(w.lostZones, v.Zone)
	})
	why := w.contradiction(*p)
	switch {
	case (p.unproven || p.Unfinished) && slices.ContainsFunc(p.parts, p.follows):
		why = "its record is newer than its snapshots, so the run that took them did not write it"
	case p.Unfinished:
		return
	case why != "":
	case p.unproven && len(reachable) > 0:
		why = lostSnapshots + reachable[0].Namespace + "/" + reachable[0].Claim + ", or of anything else in it"
		p.emptied = !slices.ContainsFunc(p.parts, p.couldName) && len(reachable) == len(p.Volumes)
	case p.unproven && len(p.Volumes) == 0 && w.tooNew(*p):
		why = "its record has no seal, and no snapshot at Scaleway shows that bastide wrote it"
	default:
		return
	}
	p.invented = len(p.parts) == 0 && w.tooNew(*p)
	p.Point = store.Point{ID: p.ID, Taken: p.Taken, Written: p.Written, Damaged: why}
}

// tooNew says that a record is not from the time before proofs. One with only etcd has no part that could
// contradict it, so this is all that shows that it was invented.
func (w witness) tooNew(p Point) bool {
	return (!w.firstProof.IsZero() && !p.Written.Before(w.firstProof)) || p.Taken.Sub(p.Written) > machineSkew
}

// contradiction says how a finished record differs from the names and tags at Scaleway; empty if it does not.
func (w witness) contradiction(p Point) string {
	for _, it := range w.parts {
		own := it.Point().Equal(p.Taken)
		if (own && !p.explains(it)) || (!own && p.names(it)) {
			return "its record does not agree with " + it.Name + " at Scaleway"
		}
	}
	return ""
}

// follows says that a part is older than the first version of the record.
func (p Point) follows(it scaleway.Item) bool { return p.Begun.Sub(it.Created) > serviceSkew }

// couldName is false for a part that came after the record, as an import from a copy does.
func (p Point) couldName(it scaleway.Item) bool {
	return !it.Created.Truncate(time.Second).After(p.Written)
}

// names says that the record has the ID of a part.
func (p Point) names(it scaleway.Item) bool {
	return slices.ContainsFunc(p.Volumes, func(v store.PointVolume) bool { return v.SnapshotID == it.CloudID }) ||
		slices.ContainsFunc(p.Databases, func(db store.PointDatabase) bool { return db.BackupID == it.CloudID })
}

// explains says that the record has the claim or database for which a part was taken, and gives the part to no other.
func (p Point) explains(it scaleway.Item) bool {
	_, of, named := strings.Cut(it.Name, infix(p.Taken))    // a person may have renamed it
	if named && it.Kind == blueprint.KindPostgresSnapshot { // its name may also have the engine
		of = it.PointDatabase()
	}
	found := !named || !p.couldName(it) || slices.ContainsFunc(p.LeftOut, func(l store.LeftOut) bool {
		return l.Failed && (l.Database == of || claimInName(l.Namespace, l.Claim) == of)
	})
	for _, v := range p.Volumes {
		fits := v.VolumeID == it.PointVolume() && v.Zone == it.Zone && (!named || claimInName(v.Namespace, v.Claim) == of)
		if v.SnapshotID == it.CloudID && !fits {
			return false
		}
		found = found || (fits && p.owns(v.SnapshotID))
	}
	for _, db := range p.Databases {
		fits := it.Kind == blueprint.KindPostgresSnapshot && db.Name == of
		if db.BackupID == it.CloudID && !fits {
			return false
		}
		found = found || (fits && p.owns(db.BackupID))
	}
	return found
}

func (p Point) owns(id string) bool {
	return slices.ContainsFunc(p.parts, func(it scaleway.Item) bool { return it.CloudID == id })
}
