package status

import (
	"errors"
	"testing"
	"time"

	"bastide/internal/store"
)

func TestProblemsOfBackupChecks(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Now()
	old := store.Check{Point: "old", At: now.Add(-49 * time.Hour)}
	recent := store.Check{Point: "recent", At: now.Add(-47 * time.Hour)}
	for name, c := range map[string]struct {
		data   time.Time
		checks BackupChecks
		want   string
	}{
		"no schedule":    {old.At, BackupChecks{Checks: store.Checks{Passed: old}}, ""},
		"no data":        {time.Time{}, BackupChecks{Every: day}, ""},
		"fresh data":     {now, BackupChecks{Every: day}, ""},
		"one missed":     {old.At, BackupChecks{Every: day, Checks: store.Checks{Passed: recent}}, ""},
		"never checked":  {old.At, BackupChecks{Every: day}, "backup-check-late"},
		"not proven":     {old.At, BackupChecks{Every: day, Checks: store.Checks{Passed: old, Last: recent}}, "backup-check-late"},
		"failed by hand": {now, BackupChecks{Checks: store.Checks{Passed: old, Failed: recent}}, "backup-check-failed"},
		"unread":         {old.At, BackupChecks{Every: day, Unread: errors.New("denied")}, "backup-unread"},
	} {
		for _, p := range []*Points{{Checks: c.checks}, {CopyChecks: c.checks}} {
			j := &judge{Status: &Status{VolumesSince: c.data, Points: p}}
			j.backupChecks(now)
			have := ""
			for _, f := range j.findings {
				have += f.Cause.String()
			}
			if have != c.want {
				t.Errorf("%s: have %q, want %q", name, have, c.want)
			}
			if (j.out.PointCheck == nil) != (p.Checks.Passed.Point == "") || (j.out.CopyCheck == nil) != (p.CopyChecks.Passed.Point == "") {
				t.Errorf("%s: the last passes are %v and %v", name, j.out.PointCheck, j.out.CopyCheck)
			}
		}
	}
}
