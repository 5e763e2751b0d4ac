package store

import (
	"cmp"
	"slices"
	"time"
)

// Keep says how many snapshots stay. Days and weeks without a snapshot do not count, so a cluster that
// is off loses none.
type Keep struct{ Last, Daily, Weekly int }

// Outdated are the snapshots that may be deleted. Scheduled ones, those that were taken on purpose, and those that
// restores took each have places of their own, so that no kind pushes out another.
func Outdated(all []Snapshot, keep Keep) []Snapshot {
	var scheduled, requested, saved, forRescue []Snapshot
	for _, s := range all {
		switch {
		case s.By == TakenForPoint: // it goes with its point
		case s.ForRescue():
			forRescue = append(forRescue, s)
		case s.ofRestore():
			saved = append(saved, s)
		case s.By == TakenByCommand || s.By == TakenByDestroy:
			requested = append(requested, s)
		default:
			scheduled = append(scheduled, s)
		}
	}
	return slices.Concat(keep.outdated(scheduled), keep.outdated(requested), keep.outdated(saved),
		keep.outdated(forRescue))
}

// outdated is Outdated for one kind. A snapshot that was never checked may be damaged, so it counts among all of
// them, but never in the place of a good one.
func (keep Keep) outdated(all []Snapshot) []Snapshot {
	good := slices.DeleteFunc(slices.Clone(all), func(s Snapshot) bool { return !s.Good() })
	if len(good) == 0 {
		return nil
	}
	stays := map[string]bool{}
	keep.choose(good, stays)
	keep.choose(all, stays)
	return slices.DeleteFunc(slices.Clone(all), func(s Snapshot) bool { return stays[s.Key] })
}

// choose marks the newest of each day and week, and the last ones that the store received. The names of
// snapshots have the time of who took them, whose clock may be wrong.
func (k Keep) choose(from []Snapshot, stays map[string]bool) {
	for _, by := range []struct {
		most   int
		time   func(Snapshot) time.Time
		period func(time.Time) [2]int // what a snapshot stands for; nil for itself alone
	}{
		{max(1, k.Last), func(s Snapshot) time.Time { return s.Written }, nil},
		{k.Daily, func(s Snapshot) time.Time { return s.Taken }, func(t time.Time) [2]int { return [2]int{t.Year(), t.YearDay()} }},
		{k.Weekly, func(s Snapshot) time.Time { return s.Taken }, func(t time.Time) [2]int { y, w := t.ISOWeek(); return [2]int{y, w} }},
	} {
		sorted := slices.SortedStableFunc(slices.Values(from), func(a, b Snapshot) int {
			return cmp.Or(by.time(b).Compare(by.time(a)), b.Taken.Compare(a.Taken)) // stores count whole seconds
		})
		seen := map[[2]int]bool{}
		for i, s := range sorted {
			of := [2]int{i, -1}
			if by.period != nil {
				of = by.period(by.time(s).UTC())
			}
			if !seen[of] && len(seen) < by.most {
				seen[of], stays[s.Key] = true, true
			}
		}
	}
}
