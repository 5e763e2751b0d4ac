package team

import (
	"slices"
	"testing"

	"bastide/internal/estate"
)

func TestWhatEachScopeRecords(t *testing.T) {
	recorded := Rule{EveryHours: 24, Keep: 3, Daily: 7}
	for name, c := range map[string]struct {
		scope           Scope
		file            estate.Points
		counts, applied bool // the file's rule; the file
	}{
		"a restore lowers nothing":  {FirstFile, estate.Points{Every: "24h", Keep: 1}, false, false},
		"a restore raises nothing":  {FirstFile, estate.Points{Every: "24h", Keep: 9, Daily: 9}, false, false},
		"a rotation lowers nothing": {AppliedFile, estate.Points{Every: "24h", Keep: 9, Daily: 6}, false, true},
		"a shorter period is lower": {AppliedFile, estate.Points{Every: "1h", Keep: 3, Daily: 7}, false, true},
		"a rotation raises":         {AppliedFile, estate.Points{Every: "24h", Keep: 3, Daily: 9}, true, true},
		"up lowers":                 {LowerRetention, estate.Points{Every: "24h", Keep: 1}, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			e := &estate.Estate{Digest: "old", Backup: &estate.Backup{Volumes: true, Points: c.file}}
			before := record{Files: []string{"old", "new"}, Retention: &Retention{Points: recorded, Copies: recorded}}
			want := *before.Retention
			if c.counts {
				want.Points = RetentionOf(e).Points
			}

			after := before.withFile(e, applying{scope: c.scope, changes: true})
			if *after.Retention != want || slices.Equal(after.Files, before.Files) == c.applied {
				t.Errorf("the record has %+v and the files %v, want %+v", *after.Retention, after.Files, want)
			}

			rebuilt := record{}.withFile(e, applying{scope: c.scope, changes: true})
			if *rebuilt.Retention != RetentionOf(e) {
				t.Errorf("a new record has %+v", *rebuilt.Retention)
			}
		})
	}
}
