package restores

import (
	"slices"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/bugs"
	"bastide/internal/store"
)

// ForCluster begins a restore of the cluster. It gets its source from UseNewest, UseSnapshot or UsePoint.
func ForCluster(token string) Entry { return Entry{kind: Etcd, step: Preparing, token: token} }

// ForDatabase begins the restore of a database.
func ForDatabase(db store.PointDatabase, from Source) Entry {
	return Entry{kind: Database, step: Preparing, Database: db, Source: from}
}

// DatabasePart begins the restore of one of a point's databases.
func (e Entry) DatabasePart(db store.PointDatabase, undo Undo) Entry {
	part := ForDatabase(db, Source{Point: e.Point, Replica: e.Replica, Rebuild: e.Rebuild})
	part.run = e.run
	part.undo = undo
	return part
}

// ForNamespace begins the restore of a namespace.
func ForNamespace(name string, from Source) Entry {
	return Entry{kind: Namespace, step: Replacing, Namespace: name, Source: from}
}

// ForClaims begins the restore of some claims.
func ForClaims(namespace string, claims []string, from Source) Entry {
	return Entry{kind: Claims, step: Replacing, Namespace: namespace, Claims: claims, Source: from}
}

// Into says where the data of claims goes: into volumes that a seed names, and into a new claim unless that is empty.
func (e Entry) Into(volumeSeed, newClaim string) Entry {
	e.run = volumeSeed
	e.As = newClaim
	if newClaim != "" {
		e.kind = NewClaim
	}
	return e
}

// UseNewest makes a restore of the cluster a rescue.
func (e *Entry) UseNewest() {
	e.kind = Rescue
	e.Source = Source{}
}

// UseSnapshot makes it a restore of etcd alone.
func (e *Entry) UseSnapshot(from Source) {
	e.kind = Etcd
	e.Source = from
}

// UsePoint makes it the restore of a point. One that is continued keeps the seed that it has.
func (e *Entry) UsePoint(from Source, volumeSeed string) {
	e.kind = Point
	e.Source = from
	if e.run == "" {
		e.run = volumeSeed
	}
}

// RememberPermissions notes what the users of a database may do before it is replaced.
func (e *Entry) RememberPermissions(byUser map[string]string) { e.permissions = byUser }

// TakeOverDatabase goes on where an earlier restore has left a database half restored, with the undo of that one.
func (e *Entry) TakeOverDatabase(earlier Entry) {
	e.step = Emptied
	e.undo = earlier.undo
}

// TakeOverCluster goes on where an earlier run has reset the control plane. It takes the undo of that run, if that
// still exists. Its proofs count only for the same restore, because another point may replace what they left out.
func (e *Entry) TakeOverCluster(earlier Entry, undoPoint string) {
	proven := earlier.saved && earlier.run == e.run

	e.step = max(e.step, Replacing)
	e.tried = e.tried || proven // by now, a waiver counts without its flag
	if undoPoint != "" {
		e.undo = Undo{Point: undoPoint, Doubt: earlier.undo.Doubt}
		if earlier.undo.Early { // a later one is not proven yet
			e.undo = earlier.undo
		}
		e.saved = proven
	}
}

// EndTrial records the databases that the restore of a point does without. A waived trial does not count in later runs.
func (e *Entry) EndTrial(skipped []string, waived bool) error {
	if !e.at(Point, Preparing, Stopped, Replacing) {
		return e.impossible("try the dumps")
	}

	e.tried = !waived
	e.skipped = skipped
	return nil
}

// StopWorkers records a stop of the workers. If pods may have run on them, that voids the undo, which lacks the writes.
func (e *Entry) StopWorkers(stopID string, podsRan bool) error {
	if !e.at(Point, Preparing, Stopped, Replacing) {
		return e.impossible("stop the workers")
	}

	e.step = max(e.step, Stopped)
	e.stop = stopID
	if podsRan {
		e.undo = Undo{}
		e.saved = false
	}
	return nil
}

// RestartWorkers takes a restore back to its first step. The caller has seen that etcd still has its earlier data.
func (e *Entry) RestartWorkers() error {
	if !e.at(Point, Stopped, Replacing) {
		return e.impossible("start the workers with the earlier data")
	}

	e.step = Preparing
	e.stop = ""
	return nil
}

// SettleUndo records an undo that is proven, or whose proof the user has waived.
func (e *Entry) SettleUndo(undo Undo) error {
	workersAreOff := e.at(Point, Stopped, Replacing) && e.HasStoppedWorkers()
	if !workersAreOff && !e.at(Database, Preparing) {
		return e.impossible("save the present state")
	}

	e.undo = undo
	e.saved = true
	return nil
}

// BeginReplacing comes before the first deletion of data, and again before each later one.
func (e *Entry) BeginReplacing() error {
	protected := e.HasStoppedWorkers() && (e.saved || e.Rebuild != "") // a rebuild has nothing to save

	switch {
	case e.kind == Rescue, e.kind == Etcd, e.at(Database, Preparing, Replacing):
		e.step = Replacing
	case e.at(Point, Stopped, Replacing) && protected:
		e.step = Replacing
	case e.at(Point, Loaded, Replaced): // only etcd is replaced again
		e.step = Loaded
	case !e.at(Database, Emptied):
		return e.impossible("replace the data")
	}
	return nil
}

// MarkEmptied records that the earlier content of a database is gone.
func (e *Entry) MarkEmptied() error { return e.moveIf(e.at(Database, Replacing, Emptied), Emptied) }

// AcceptIncomplete records that the user takes a database whose dump did not load whole.
func (e *Entry) AcceptIncomplete(why string) { e.incomplete = why }

// MarkLoaded records that the restore of a point is done with its databases.
func (e *Entry) MarkLoaded() error { return e.moveIf(e.at(Point, Replacing), Loaded) }

// MarkReplaced records that applications may write from now on, so that no later run replaces the data again.
func (e *Entry) MarkReplaced() error {
	possible := e.at(Rescue, Replacing) || e.at(Etcd, Replacing) || e.at(Point, Loaded) || e.at(Database, Emptied)
	return e.moveIf(possible, Replaced)
}

// MarkOpened records that the users of a database have their rights.
func (e *Entry) MarkOpened() error { return e.moveIf(e.at(Database, Replaced), Opened) }

// RejectLoad takes a database back whose reading has shown that the dump did not load whole.
func (e *Entry) RejectLoad() error { return e.moveIf(e.at(Database, Replaced), Emptied) }

func (e Entry) at(kind Kind, steps ...Step) bool {
	return e.kind == kind && slices.Contains(steps, e.step)
}

func (e *Entry) moveIf(possible bool, to Step) error {
	if !possible {
		return e.impossible("count as " + to.String())
	}

	e.step = to
	return nil
}

func (e Entry) impossible(action string) error {
	return outcome.Fail("the restore of "+e.Name()+" has stopped",
		"it was about to "+action+", which its step \""+e.step.String()+"\" does not allow",
		advice.Sayf("run `%s` to see how to go on, and %s", advice.Bastide("status", advice.Env), bugs.Report()))
}
