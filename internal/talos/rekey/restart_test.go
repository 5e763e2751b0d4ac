package rekey

import (
	"encoding/json"
	"strings"
	"testing"

	"bastide/internal/kube"
	"bastide/internal/workload"
)

func TestAWorkloadThatCannotBeRestartedIsAWarning(t *testing.T) {
	var warnings []string
	c := &Client{Tell: func(text string) { warnings = append(warnings, text) }}
	paused := &kube.Object{Object: map[string]any{
		"kind":     "Deployment",
		"metadata": map[string]any{"name": "web", "namespace": "shop"},
		"spec":     map[string]any{"paused": true},
	}}
	if err := c.restartAddOn(t.Context(), nil, paused, workload.Tenants{}, "new", func(string) {}); err != nil {
		t.Fatal(err)
	}
	if len(warnings) != 1 || !strings.HasPrefix(warnings[0], "restart the pods of web in shop yourself") {
		t.Errorf("the warnings are %q", warnings)
	}
}

func TestProgramsThatWouldNotRestart(t *testing.T) {
	const well = `"status": {"observedGeneration": 1, "desiredNumberScheduled": 2, "currentNumberScheduled": 2, "updatedNumberScheduled": 2, "numberAvailable": 2, "numberReady": 2}`
	for rest, want := range map[string]string{
		well: "",
		strings.Replace(well, `"numberAvailable": 2`, `"numberAvailable": 1`, 1): "Available: 1/2",
		well + `, "spec": {"updateStrategy": {"type": "OnDelete"}}`:              "its update strategy is OnDelete",
	} {
		o := &kube.Object{}
		if err := json.Unmarshal([]byte(`{"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"generation": 1}, `+rest+`}`), &o.Object); err != nil {
			t.Fatal(err)
		}
		if got := unrestartable(o); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
