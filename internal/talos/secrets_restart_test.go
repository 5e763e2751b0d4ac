package talos

import (
	"strings"
	"testing"

	"bastide/internal/kube"
	"bastide/internal/workload"
)

func TestAWorkloadThatCannotBeRestartedIsAWarning(t *testing.T) {
	var warnings []string
	c := &Cluster{warn: func(texts []string) { warnings = append(warnings, texts...) }}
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
