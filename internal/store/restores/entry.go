// Package restores owns the record of unfinished restores. It answers what other commands ask about them, and it is
// the only package that reads or sets the stored fields.
//
// Each restore has an Entry, which is written before data is touched, and removed after the proof. Its kind decides
// which steps it takes:
//
//	Rescue, Etcd        Preparing, Replacing, Replaced
//	Point               Preparing, Stopped, Replacing, Loaded, Replaced
//	Database            Preparing, Replacing, Emptied, Replaced, Opened
//	Namespace, Claims,  Replacing; the objects in the cluster show the rest of the progress
//	NewClaim
//
// Only the methods in transitions.go change the step.
package restores

import (
	"reflect"
	"slices"
	"strings"

	"bastide/internal/outcome/advice"
	"bastide/internal/store"
)

// Kind says what a restore brings back.
type Kind int

// The kinds of restores. The first three are of the whole cluster, and the others are of a part.
const (
	Rescue    Kind = iota + 1 // etcd, with the newest data that is left
	Etcd                      // etcd, from a snapshot or a file
	Point                     // etcd, volumes and databases
	Database                  // one managed database, alone or as a part of a point
	Namespace                 // the objects and claims that one namespace lacks
	Claims                    // the data of some claims
	NewClaim                  // the data of one claim, copied into a new claim
)

// Step says how far a restore has come.
type Step int

// The steps, in their order.
const (
	Preparing Step = iota + 1 // the source is chosen, and nothing is replaced
	Stopped                   // the workers are off, or are being stopped
	Replacing                 // the earlier data may be gone
	Emptied                   // the earlier content of the database is certainly gone
	Loaded                    // each database has the point's data, or an entry that says otherwise
	Replaced                  // the data is in place and not proven yet; applications may write
	Opened                    // the users of the database have their rights again
)

func (s Step) String() string {
	return [...]string{"none", "preparing", "stopped", "replacing", "emptied", "loaded", "replaced", "opened"}[s]
}

// Source is the data that the user has chosen.
type Source struct {
	Point    string
	Snapshot string
	File     string
	Volumes  []string // PersistentVolumes that claims get, instead of a point's data
	Only     []string // the objects of a namespace, as KIND/NAME; empty for all

	Replica  bool   // the point or the snapshot is in the replica
	Rebuild  string // in this folder of a lost estate
	NoDigest bool   // the file is a copy from a member's disk
	Partial  bool   // the user accepts that some of it cannot come back
	Newest   bool   // bastide has chosen the snapshot of a namespace, so its claims get their newest data
}

// From returns the source's value of the flag --from.
func (s Source) From() string {
	if s.Replica {
		return fromReplica
	}
	return fromStore
}

// Undo is the restore point with the state before a restore.
type Undo struct {
	Point string // empty if there is none
	Doubt string // why it may not bring all of the state back
	Early bool   // pods on the control plane were still running, so it has to be taken again
}

// Entry is one unfinished restore. The zero value means that there is none.
type Entry struct {
	Source
	Database  store.PointDatabase
	Namespace string
	Claims    []string
	As        string // the name of the new claim

	HoldAddOns bool // a restore of the cluster keeps the applications as its source has them

	kind  Kind
	step  Step
	token string
	run   string
	stop  string

	// The proofs are no steps, because the user can waive each, and a restore may need them again.
	tried   bool
	skipped []string
	undo    Undo
	saved   bool

	permissions map[string]string
	incomplete  string
}

// Exists reports whether there is such a restore.
func (e Entry) Exists() bool { return e.kind != 0 }

// Kind returns what the restore brings back.
func (e Entry) Kind() Kind { return e.kind }

// Step returns how far it has come.
func (e Entry) Step() Step { return e.step }

// Reached reports whether it has come to a step, or further.
func (e Entry) Reached(step Step) bool { return e.step >= step }

// Equal reports whether two entries have the same source and progress.
func (e Entry) Equal(other Entry) bool { return reflect.DeepEqual(e, other) }

// OfCluster reports whether the restore replaces the data of etcd.
func (e Entry) OfCluster() bool { return e.kind == Rescue || e.kind == Etcd || e.kind == Point }

// PartOf reports whether the restore of a point has written this entry for one of its databases.
func (e Entry) PartOf(cluster Entry) bool { return cluster.kind == Point && e.run == cluster.run }

// Token returns the text with which the restore marks etcd.
func (e Entry) Token() string { return e.token }

// VolumeSeed returns the text from which the new volumes get their names, so that a later run finds them.
func (e Entry) VolumeSeed() string { return e.run }

// StopID returns the text that ties an undo point to the last stop of the workers.
func (e Entry) StopID() string { return e.stop }

// HasStoppedWorkers reports whether the restore has stopped the workers, even if they run again by now.
func (e Entry) HasStoppedWorkers() bool { return e.stop != "" }

// KeepsWorkersOff reports whether the workers have to stay off.
func (e Entry) KeepsWorkersOff() bool { return e.HasStoppedWorkers() && e.step < Replaced }

// ChoosesData reports whether a restore that names no source reuses this entry's source while etcd is down. After
// Replaced only a rescue does, because the cluster may have newer data.
func (e Entry) ChoosesData() bool { return e.kind == Rescue || (e.OfCluster() && e.step < Replaced) }

// Halfway reports whether the earlier data may be gone, while the new data is not in place.
func (e Entry) Halfway() bool { return e.step >= Replacing && e.step < Replaced }

// Tried reports whether each dump has passed its trial, or is skipped.
func (e Entry) Tried() bool { return e.tried }

// Skipped returns the databases that the user does without, because their dumps failed the trial.
func (e Entry) Skipped() []string { return e.skipped }

// Undo returns the recorded undo.
func (e Entry) Undo() Undo { return e.undo }

// UndoSettled reports whether the undo of a point is proven, or the user does without the proof.
func (e Entry) UndoSettled() bool { return e.saved }

// IsUndo reports whether a point has the state before the restore. A kill may have kept its ID out of the entry.
func (e Entry) IsUndo(p store.Point) bool {
	return (p.ID != "" && p.ID == e.undo.Point) || (e.HasStoppedWorkers() && p.Undoes.Stop == e.stop)
}

// PermissionsBefore returns the permissions that the users of the database had before the restore, by name.
func (e Entry) PermissionsBefore() map[string]string { return e.permissions }

// Incomplete returns why the dump did not load whole, if the user has accepted that.
func (e Entry) Incomplete() string { return e.incomplete }

func (e Entry) hasClaim(namespace, claim string) bool {
	return e.Namespace == namespace && slices.Contains(e.Claims, claim)
}

// Name names what is restored.
func (e Entry) Name() string {
	switch e.kind {
	case Database:
		return "the database " + e.Database.Name
	case Namespace:
		return "the namespace " + e.Namespace
	case Claims, NewClaim:
		return strings.Join(e.Claims, ", ") + " in the namespace " + e.Namespace
	default:
		return "the cluster"
	}
}

// SourceName names the data that a restore of the cluster brings back.
func (e Entry) SourceName() string { return e.storedCluster().String() }

// Resume returns the command to print for an unfinished restore. That command refuses once the restore has ended.
func (e Entry) Resume() advice.Command { return e.Command().With("--continue") }

// Command returns the command that begins the restore. It also continues an unfinished one, but see Resume.
func (e Entry) Command() advice.Command {
	c := advice.Bastide("restore", advice.Env)
	switch {
	case e.OfCluster(): // it finds its source in the record
		return c
	case e.kind == Database:
		c = c.With("--database", e.Database.Name, "--point", e.Point)
	case e.File != "":
		c = c.With("--namespace", e.Namespace, "--file", e.File)
	case e.Snapshot != "":
		c = c.With("--namespace", e.Namespace, "--snapshot", e.Snapshot)
	case len(e.Volumes) > 0:
		c = c.With("--namespace", e.Namespace, "--volume", strings.Join(e.Volumes, ","))
	default:
		c = c.With("--namespace", e.Namespace, "--point", e.Point)
	}

	c = c.WithList("--only", e.Only)
	for _, claim := range e.Claims {
		c = c.With("--claim", claim)
	}
	if e.As != "" {
		c = c.With("--as", e.As)
	}
	if e.NoDigest {
		c = c.With("--no-digest")
	}
	if e.Replica {
		c = c.With("--from", "replica")
	}
	if e.Partial {
		c = c.With("--partial")
	}
	return c
}

// UndoCommand returns the command that brings back what a database contained before its restore.
func (e Entry) UndoCommand() advice.Command {
	return ForDatabase(e.Database, Source{Point: e.undo.Point}).Command()
}
