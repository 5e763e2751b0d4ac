package store

import (
	"slices"
	"time"
)

// A restore saves the data that it is about to delete.
const (
	TakenBeforeRestore = "before-restore" // which the user wants to leave behind
	TakenToRestore     = "rescued"        // from a member that outlived the quorum, to go on with it
)

// TakenForRescue marks the snapshot with which the restore of a namespace or of claims ends, so that the loss of etcd
// does not undo that restore. It may contain the rest of the damage, so it counts only if etcd is lost, or by name.
// The word sorts last, so a search by ID prefers any other snapshot of the same second. Its underscore hides it from
// older releases, which would count it as scheduled, and prune other snapshots early.
const TakenForRescue = "volumes_restored"

// ForRescue reports whether the snapshot is such a one.
func (s Snapshot) ForRescue() bool { return s.By == TakenForRescue }

// ofRestore says that a restore took the snapshot to save what it deleted.
func (s Snapshot) ofRestore() bool { return s.By == TakenBeforeRestore || s.By == TakenToRestore }

// Choose picks the snapshot that a restore uses without an ID: the newest one that was taken before a time,
// if there is one. What a restore deleted comes back only if the user names it. A bad snapshot is chosen only
// if there is no other, so that the restore tries it once more, and says what is wrong with it.
func Choose(all []Snapshot, before time.Time) (Snapshot, bool) {
	return ChooseForRescue(slices.DeleteFunc(slices.Clone(all), Snapshot.ForRescue), before)
}

// ChooseForRescue is Choose for a cluster whose etcd is lost.
func ChooseForRescue(all []Snapshot, before time.Time) (Snapshot, bool) {
	usable := slices.DeleteFunc(slices.Clone(all), func(s Snapshot) bool { return s.Bad != "" })
	if s, found := newestBefore(usable, before); found {
		return s, true
	}
	return newestBefore(all, before)
}

func newestBefore(all []Snapshot, before time.Time) (Snapshot, bool) {
	for _, s := range slices.Backward(all) {
		if s.By != TakenBeforeRestore && (before.IsZero() || !s.Taken.After(before)) {
			return s, true
		}
	}
	return Snapshot{}, false
}

// SearchOrder returns the snapshots in the order in which the restore of a namespace tries them: the newest first, but
// those for rescues last. Otherwise the restore of one namespace would hide what the next one has lost.
func SearchOrder(all []Snapshot) []Snapshot {
	var regular, last []Snapshot
	for _, s := range slices.Backward(all) {
		if s.ForRescue() {
			last = append(last, s)
		} else {
			regular = append(regular, s)
		}
	}
	return append(regular, last...)
}

// FirstOfDestroy finds the oldest of the good snapshots of destroy with which a list ends. If destroy ran several
// times, only that one is sure to have the Services and claims, which destroy deletes first.
func FirstOfDestroy(all []Snapshot) (first Snapshot, found bool) {
	for _, s := range slices.Backward(all) {
		if s.By != TakenByDestroy {
			break
		}
		if s.Good() {
			first, found = s, true
		}
	}
	return first, found
}
