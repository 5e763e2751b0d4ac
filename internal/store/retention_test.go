package store

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"bastide/internal/tier"
)

// Whatever the clocks and the list say: the last good snapshots stay, nothing is deleted before one is
// known to be good, a second time changes nothing, and an unchecked one never costs a good one.
func TestRetentionNeverDeletesTheLastGoodOnes(t *testing.T) {
	tier.Check(t, func(t *rapid.T) {
		moment := rapid.Custom(func(t *rapid.T) time.Time {
			return time.Date(2026, 1, 1, 0, 0, rapid.IntRange(-1e9, 1e9).Draw(t, "second"), 0, time.UTC)
		})
		var all []Snapshot
		for i := range rapid.IntRange(0, 40).Draw(t, "snapshots") {
			s := Snapshot{Key: fmt.Sprint(i), Taken: moment.Draw(t, "taken"), Written: moment.Draw(t, "written"),
				By: rapid.SampledFrom([]string{TakenBySchedule, TakenByCommand, TakenBeforeRestore, TakenToRestore}).Draw(t, "by")}
			if rapid.Bool().Draw(t, "good") {
				s.Checked = &s.Written
			}
			all = append(all, s)
		}
		keep := Keep{rapid.IntRange(-1, 10).Draw(t, "last"), rapid.IntRange(-1, 10).Draw(t, "daily"), rapid.IntRange(-1, 10).Draw(t, "weekly")}
		gone := map[string]bool{}
		for _, s := range Outdated(all, keep) {
			gone[s.Key] = true
		}
		left := func(from []Snapshot) []Snapshot {
			return slices.DeleteFunc(slices.Clone(from), func(s Snapshot) bool { return gone[s.Key] })
		}
		good := slices.DeleteFunc(slices.Clone(all), func(s Snapshot) bool { return !s.Good() })
		if len(good) == 0 && len(gone) > 0 {
			t.Fatalf("deletes %d although none is known to be good", len(gone))
		}
		for _, s := range good {
			newer := slices.DeleteFunc(left(good), func(n Snapshot) bool { return n.Written.Before(s.Written) })
			if gone[s.Key] && len(newer) < max(1, keep.Last) {
				t.Fatalf("deletes %s, one of the last %d good ones", s.Key, keep.Last)
			}
		}
		if again := Outdated(left(all), keep); len(again) > 0 {
			t.Fatalf("deletes %d more the second time", len(again))
		}
		backups := slices.DeleteFunc(slices.Clone(all), Snapshot.ofRestore)
		if got := Outdated(backups, keep); slices.ContainsFunc(backups, func(s Snapshot) bool {
			return gone[s.Key] != slices.ContainsFunc(got, func(g Snapshot) bool { return g.Key == s.Key })
		}) {
			t.Fatal("a snapshot of a restore takes the place of a backup")
		}
		for _, s := range Outdated(good, keep) {
			delete(gone, s.Key)
		}
		if slices.ContainsFunc(good, func(s Snapshot) bool { return gone[s.Key] }) {
			t.Fatal("deletes a good one because of unchecked ones")
		}
	})
}

// After a year of a snapshot every six hours, a few of each kind are left.
func TestRetentionOfAYear(t *testing.T) {
	var all []Snapshot
	begin := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for i := range 365 * 4 {
		at := begin.Add(time.Duration(i) * 6 * time.Hour)
		all = append(all, Snapshot{Key: at.Format(time.DateTime), Taken: at, Written: at, Checked: &at})
		gone := Outdated(all, Keep{Last: 8, Daily: 7, Weekly: 4})
		all = slices.DeleteFunc(all, func(s Snapshot) bool {
			return slices.ContainsFunc(gone, func(g Snapshot) bool { return g.Key == s.Key })
		})
	}
	var left []string
	for _, s := range all {
		left = append(left, s.Key[5:13])
	}
	want := []string{"12-13 18", "12-20 18", "12-25 18", "12-26 18", "12-27 18", "12-28 18", "12-29 18",
		"12-30 00", "12-30 06", "12-30 12", "12-30 18", "12-31 00", "12-31 06", "12-31 12", "12-31 18"}
	if !slices.Equal(left, want) {
		t.Errorf("left are\n%q, want\n%q", left, want)
	}
}

// Stores tell when an object was written in whole seconds.
func TestRetentionWithinASecond(t *testing.T) {
	at := time.Date(2026, 12, 24, 6, 0, 0, 0, time.UTC)
	killed, next := Snapshot{Key: "killed", Taken: at, Written: at}, Snapshot{Key: "next", Taken: at.Add(time.Second), Written: at, Checked: &at}
	if gone := Outdated([]Snapshot{killed, next}, Keep{1, 1, 1}); len(gone) != 1 || gone[0].Key != "killed" {
		t.Errorf("deletes %+v", gone)
	}
}

func TestScheduledSnapshotsPushOutNoRequestedOne(t *testing.T) {
	var all []Snapshot
	for i, by := range []string{TakenByCommand, TakenByDestroy, TakenByCommand, TakenBySchedule, TakenInstead, TakenBySchedule} {
		at := time.Date(2026, 12, 24, i, 0, 0, 0, time.UTC)
		all = append(all, Snapshot{Key: fmt.Sprint(by, i), By: by, Taken: at, Written: at, Checked: &at})
	}
	var gone []string
	for _, s := range Outdated(all, Keep{2, 1, 1}) {
		gone = append(gone, s.Key)
	}
	if !slices.Equal(gone, []string{"scheduled3", "requested0"}) {
		t.Errorf("deletes %q, want the oldest of each kind", gone)
	}
}
