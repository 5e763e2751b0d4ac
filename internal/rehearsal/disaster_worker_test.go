package rehearsal

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// fileWithRelease loads an example that has releaseAfter, replaceAfter and a pool of two workers.
func fileWithRelease(t *testing.T) *estate.Estate {
	t.Helper()
	e, err := estate.Load("../../examples/private")
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func TestLoseWorkerSaysWhatAFileLacks(t *testing.T) {
	for _, row := range []struct {
		says   string
		change func(*estate.Estate)
	}{
		{"releaseAfter: 10m", func(e *estate.Estate) { e.Maintenance.Repair = nil }},
		{"releaseAfter: 10m", func(e *estate.Estate) { e.Maintenance.Repair.ReleaseAfter = "" }},
		{"addons.storage.enabled: true", func(e *estate.Estate) { e.Addons.Storage.Enabled = new(false) }},
		{"two workers", func(e *estate.Estate) { e.Pools = e.Pools[1:] }},
		{"two workers", func(e *estate.Estate) { e.Pools[0].Zones = []string{"fr-par-2", "fr-par-3"} }},
		{"two workers", func(e *estate.Estate) { e.Pools[0].Taints = []estate.Taint{{Key: "a", Effect: "NoSchedule"}} }},
	} {
		e := fileWithRelease(t)
		row.change(e)

		_, err := DisasterNamed(LoseWorker, e)
		if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), row.says) {
			t.Errorf("got %v, want a refusal with %q", err, row.says)
		}
	}
}

func TestShorterRepairTimesLeaveTheCopyValid(t *testing.T) {
	for _, name := range []string{LoseWorker, BadNight} {
		t.Run(name, func(t *testing.T) {
			e := fileWithRelease(t)
			stage, err := Build(e, filepath.Join(t.TempDir(), "stage"), time.Now())
			if err != nil {
				t.Fatal(err)
			}
			d, err := DisasterNamed(name, e)
			if err != nil {
				t.Fatal(err)
			}

			p := &Play{Stage: stage}
			if err := d.Acts[0].Before(t.Context(), p); err != nil {
				t.Fatal(err)
			}
			defer p.Inbox.close()

			if _, err := estate.Load(stage.Env); err != nil {
				text, _ := os.ReadFile(filepath.Join(stage.Env, estate.FileName))
				t.Errorf("%v\n%s", err, text)
			}
		})
	}
}
