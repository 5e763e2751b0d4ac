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

// ofRestore says that a restore took the snapshot to save what it deleted.
func (s Snapshot) ofRestore() bool { return s.By == TakenBeforeRestore || s.By == TakenToRestore }

// Choose picks the snapshot that a restore uses without an ID: the newest one that was taken before a time,
// if there is one. What a restore deleted comes back only if the user names it. A bad snapshot is chosen only
// if there is no other, so that the restore tries it once more, and says what is wrong with it.
func Choose(all []Snapshot, before time.Time) (Snapshot, bool) {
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
