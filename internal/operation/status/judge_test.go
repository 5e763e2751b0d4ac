package status

import (
	"strings"
	"testing"

	"bastide/internal/blueprint"
	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/talos"
)

// status reports the failed checks of up, each once.
func TestStatusRepeatsTheChecks(t *testing.T) {
	passed := talos.Check{Node: "staging-cp-1", Name: "Talos version", OK: true}
	small := talos.Check{Node: "staging-cp-1", Name: "EPHEMERAL volume", Want: "at least 4096 MiB", Have: "1200 MiB", Fix: "recreate it"}
	for name, c := range map[string]struct {
		checks []talos.Check
		want   string // the problems; empty if healthy
	}{
		"nothing was checked":  {nil, ""},
		"all is well":          {[]talos.Check{passed}, ""},
		"only a check sees it": {[]talos.Check{passed, small}, "staging-cp-1: EPHEMERAL volume: have 1200 MiB, want at least 4096 MiB; recreate it"},
	} {
		t.Run(name, func(t *testing.T) {
			st := &Status{
				Survey: &session.Survey{Estate: &estate.Estate{}, Inventory: &scaleway.Inventory{Items: []scaleway.Item{{Kind: blueprint.KindVPC, Name: "staging", Settled: true}}},
					Graph: &blueprint.Graph{Estate: "staging"}, Live: plan.Live{}},
				Checks: c.checks,
			}
			got := Judge("staging", st)
			if got.Healthy != (c.want == "") || strings.Join(got.Problems, "\n") != c.want {
				t.Errorf("healthy %t, problems %q, want %q", got.Healthy, got.Problems, c.want)
			}
		})
	}
}

func TestStatusReportsPressure(t *testing.T) {
	st := &Status{
		Survey: &session.Survey{Estate: &estate.Estate{}, Inventory: &scaleway.Inventory{Items: []scaleway.Item{{Kind: blueprint.KindVPC, Name: "staging", Settled: true}}},
			Graph: &blueprint.Graph{Estate: "staging"}, Live: plan.Live{}},
		Nodes:      []talos.NodeStatus{{Name: "staging-web-1", State: talos.Ours, Stage: "running"}}, // it has lost its address
		Kubernetes: []talos.KubernetesNode{{Name: "staging-web-1", Ready: true, Pressure: "DiskPressure"}},
	}
	got := Judge("staging", st)
	if got.Healthy || got.Nodes[0].Address != "" || !strings.Contains(strings.Join(got.Problems, "\n"), "staging-web-1 is running, Kubernetes says Ready,DiskPressure: it takes no new pods") {
		t.Errorf("healthy %t, address %q, problems %q", got.Healthy, got.Nodes[0].Address, got.Problems)
	}
}
