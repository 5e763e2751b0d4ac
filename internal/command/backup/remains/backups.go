package remains

import (
	"slices"
	"strings"

	"bastide/internal/backup/offsite"
	"bastide/internal/backup/points"
	"bastide/internal/outcome/words"
	"bastide/internal/store"
)

func (f facts) inPoints() (all []Holder) {
	for _, p := range f.points {
		var doubts []string
		for _, l := range p.LeftOut {
			if l.Failed && l.Namespace == f.namespace {
				doubts = append(doubts, "the failed snapshot of "+l.Claim)
			}
		}
		for _, part := range p.Unrecorded() {
			owner, known := f.ownerOf(part.PointVolume())
			ofAnother := known && owner != f.namespace && p.MayBeOf(part, owner)
			if p.MayBeOf(part, f.namespace) && !ofAnother {
				doubts = append(doubts, "the snapshot "+part.Name)
			}
		}

		claims := f.claimsIn(p.Point)
		if what := slices.Concat(named("claim", claims), doubts); len(what) > 0 {
			all = append(all, Holder{Point, p.ID, string(p.State), len(claims) > 0, strings.Join(what, "; ")})
		}
	}
	return all
}

func (f facts) inCopies() (all []Holder) {
	for _, c := range f.copies {
		record, known := f.recordOf(c)
		if claims := f.claimsIn(record); len(claims) > 0 {
			all = append(all, Holder{Copy, c.ID, string(offsite.StateOf(c)), c.HasRecord(), named("claim", claims)[0]})
		} else if !known {
			all = append(all, Holder{Copy, c.ID, string(offsite.StateOf(c)), false, noRecord})
		}
	}
	return all
}

const noRecord = "no record says what it contains"

// recordOf returns the record of a copy, or else that of the point which it is made from.
func (f facts) recordOf(c store.PointCopy) (none store.Point, known bool) {
	if c.HasRecord() {
		return c.Point, true
	}

	i := slices.IndexFunc(f.points, func(p points.Point) bool { return p.ID == c.ID })
	if i < 0 || f.points[i].Unfinished || f.points[i].Damaged != "" {
		return none, false
	}
	return f.points[i].Point, true
}

func (f facts) claimsIn(p store.Point) (claims []string) {
	for _, v := range p.Volumes {
		if v.Namespace == f.namespace {
			claims = append(claims, v.Claim)
		}
	}
	return claims
}

// ownerOf looks a volume of Scaleway up in the records. A volume can have moved between namespaces, so the one that
// was asked for wins.
func (f facts) ownerOf(volumeID string) (namespace string, known bool) {
	var records []store.Point
	for _, p := range f.points {
		records = append(records, p.Point)
	}
	for _, c := range f.copies {
		records = append(records, c.Point)
	}

	for _, p := range records {
		for _, v := range p.Volumes {
			if v.VolumeID == volumeID && namespace != f.namespace {
				namespace, known = v.Namespace, true
			}
		}
	}
	return namespace, known
}

// named returns one phrase, or none without names.
func named(noun string, names []string) []string {
	if len(names) == 0 {
		return nil
	}
	return []string{words.Count(len(names), noun) + " (" + strings.Join(names, ", ") + ")"}
}
