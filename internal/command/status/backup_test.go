package status

import (
	"errors"
	"strings"
	"testing"
	"time"

	"bastide/internal/store"
	"bastide/internal/ui"
)

func TestStatusOfSnapshots(t *testing.T) {
	now := time.Now()
	ago := func(hours int) time.Time { return now.Add(-time.Duration(hours) * time.Hour) }
	snap := func(taken, checked int) *store.Snapshot {
		s := &store.Snapshot{Taken: ago(taken), Written: ago(taken)}
		if checked >= 0 {
			s.Checked = new(ago(checked))
		}
		return s
	}
	for name, c := range map[string]struct {
		backup           Backup
		problem, pending string
	}{
		"the first one is still to come":        {Backup{Since: ago(5)}, "", ""},
		"the first one never came":              {Backup{Since: ago(13)}, "no snapshot yet", ""},
		"no backup is wanted and there is none": {Backup{}, "", "`bastide etcd snapshot ENV`"},
		"no backup is wanted, the last is old":  {Backup{Newest: snap(200, 200), Good: snap(200, 200)}, "", "remove backup.enabled"},
		"no backup is wanted, one was taken":    {Backup{Newest: snap(100, 100), Good: snap(100, 100)}, "", ""},
		"nobody knows since when":               {Backup{}, "", ""},
		"one failed":                            {Backup{Newest: snap(11, 1), Good: snap(11, 1)}, "", ""},
		"two failed":                            {Backup{Newest: snap(13, 1), Good: snap(13, 1)}, "the newest is 13h0m old", ""},
		"snapshots come, and nobody looks":      {Backup{Newest: snap(2, -1)}, "", "etcd check ENV"},
		"the last look was long ago":            {Backup{Newest: snap(2, -1), Good: snap(400, 200)}, "", "etcd check ENV"},
		"the bucket could not be read":          {Backup{Unread: errors.New("403")}, "could not be read", ""},
		"a clock that is wrong by ten years":    {Backup{Newest: &store.Snapshot{Taken: ago(-87600), Written: ago(13)}}, "late: the newest is 13h", ""},
	} {
		if !strings.HasPrefix(name, "no backup") {
			c.backup.Every = 6 * time.Hour
		}
		var out ui.Status
		if p := backupOf(&c.backup, now, &out); p != nil {
			findings{p}.writeTo(&out)
		}
		for _, got := range []struct {
			have []string
			want string
		}{{out.Problems, c.problem}, {out.Pending, c.pending}} {
			if all := strings.Join(got.have, "\n"); !strings.Contains(all, got.want) || (got.want == "" && all != "") {
				t.Errorf("%s: %q, want %q", name, all, got.want)
			}
		}
	}
}

func TestABadSnapshotIsNotTheNewest(t *testing.T) {
	w := newWorld(t)
	now := time.Now()
	old := now.Add(-13 * time.Hour)
	w.Backup = backupState(t.Context(), w.Survey, []store.Snapshot{{Taken: old, Written: old}, {ID: "B", Taken: now, Written: now, Bad: "cut"}}, nil)
	w.Backup.Every = 6 * time.Hour
	got := w.wantCauses("backup-late")
	if !got.Backup.Newest.Equal(old) || !strings.Contains(strings.Join(got.Pending, "\n"), "B is unusable") {
		t.Errorf("%+v, %q", got.Backup, got.Pending)
	}
}
