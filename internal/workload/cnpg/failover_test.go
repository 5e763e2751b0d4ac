package cnpg

import (
	"strings"
	"testing"
)

func TestOnlyARestoredRunningPrimarySuspendsFailovers(t *testing.T) {
	for status, want := range map[string]bool{
		`{"currentPrimary": "pg-1", "targetPrimary": "pg-1", "readyInstances": 2}`: true,
		`{"currentPrimary": "pg-2", "targetPrimary": "pg-2", "readyInstances": 2}`: false,
		`{"currentPrimary": "pg-1", "targetPrimary": "pg-2", "readyInstances": 1}`: false,
		`{"currentPrimary": "pg-1", "targetPrimary": "pg-1"}`:                      false,
	} {
		stored := `{"kind": "Cluster", "metadata": {"namespace": "shop"}, "status": ` + status + `}`
		got, err := SuspendStoredFailover([]byte(stored), map[string]bool{"shop/pg-1": true})
		if err != nil || strings.Contains(string(got), restartPhase) != want {
			t.Errorf("%s became %s (%v), want suspended: %t", status, got, err, want)
		}
	}
}
