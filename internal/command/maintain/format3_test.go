package maintain

import (
	"testing"
	"time"

	"bastide/internal/alert"
	"bastide/internal/estate"
)

func TestStoredUpgradeHistoryOpens(t *testing.T) {
	e := &estate.Estate{Maintenance: estate.Maintenance{Window: &estate.Window{}}}
	e.Talos.Version = "v1.14.1"
	e.Kubernetes.Version = "1.36.4"
	want := upgradeHistory{Due: time.Date(2026, 12, 28, 6, 32, 53, 714763491, time.UTC)}
	for _, place := range []string{"bucket", "local"} {
		r := roundOf(e)
		r.DryRun = true
		r.Memories = []alert.Memory{alert.Folder("../../../test/compat/testdata/format3/" + place + "/alerts")}
		if got, err := recallUpgrade(t.Context(), r); err != nil || got != want {
			t.Errorf("%s has %+v, want %+v: %v", place, got, want, err)
		}
	}
}
