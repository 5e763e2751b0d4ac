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
		got, err := Restored{"shop/pg-1": true}.PrepareStored([]byte(stored), func(text string) { t.Error(text) })
		if err != nil || strings.Contains(string(got), restartPhase) != want {
			t.Errorf("%s became %s (%v), want suspended: %t", status, got, err, want)
		}
	}
}

func TestADatabaseWithAPluginGetsADelay(t *testing.T) {
	const stored = `{"kind": "Cluster", "metadata": {"namespace": "shop"}, "spec": {"instances": 2, "failoverDelay": 5},
		"status": {"currentPrimary": "pg-1", "targetPrimary": "pg-1", "readyInstances": 2, "pluginStatus": [{"name": "backups"}]}}`

	warning := ""
	got, err := Restored{"shop/pg-1": true}.PrepareStored([]byte(stored), func(text string) { warning = text })
	if err != nil || !strings.Contains(string(got), `"failoverDelay":3600`) || !strings.Contains(warning, `"failoverDelay":5`) {
		t.Errorf("got %s (%v) and %q, want a long delay and the way back", got, err, warning)
	}
}
