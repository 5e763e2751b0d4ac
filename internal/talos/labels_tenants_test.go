package talos

import (
	"slices"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestTheTenantsLabelAndTaintOnEveryNode(t *testing.T) {
	t.Parallel()
	const worker, stray, lost = "staging-system-1", "- label bastide/tenants", "+ taint dedicated=a:NoSchedule"
	for name, c := range map[string]struct {
		node, pool, label string
		effect            core.TaintEffect
		frozen            bool
		want              string
	}{
		"an untouched node of tenants": {worker, "system", "true", "NoSchedule", false, ""},
		"an untouched frozen node":     {worker, "system", "true", "NoSchedule", true, ""},
		"the owner's taint":            {worker, "other", "", "", false, ""},
		"the owner's worker":           {worker, "other", "true", "NoSchedule", false, stray},
		"a frozen worker":              {worker, "other", "true", "", true, stray},
		"the control plane":            {"staging-cp-1", "system", "true", "", false, stray},
		"another value":                {worker, "system", "no", "NoSchedule", false, "+ label bastide/tenants=true"},
		"a lost taint":                 {worker, "system", "true", "", false, lost},
		"a weaker taint":               {worker, "system", "true", "PreferNoSchedule", false, lost},
		"a frozen node's taint":        {worker, "system", "true", "", true, lost},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			s.estate.Tenants = &estate.Tenants{Pools: []string{c.pool}}
			s.estate.Pools[0].Taints = []estate.Taint{{Key: "dedicated", Value: "a", Effect: "NoSchedule"}}
			if c.frozen {
				s.estate.Frozen = []string{c.node}
			}
			s.rerun()
			var node core.Node
			node.Name = c.node
			if c.label != "" {
				node.Labels = map[string]string{estate.TenantNodeLabel: c.label}
			}
			if c.effect != "" {
				node.Spec.Taints = []core.Taint{{Key: "dedicated", Value: "a", Effect: c.effect}}
			}
			o := plan.Observed{Spec: blueprint.KubernetesNodes{}}
			s.cluster.observeLabels(&o, []kube.Node{kube.NodeOf(node)})
			if got := strings.TrimSuffix(strings.Join(o.Detail.Having(plan.Guards).Texts(), "; "), " on "+c.node); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			if (c.frozen || c.node != worker) && !slices.Equal(o.Detail, o.Detail.Having(plan.Guards)) {
				t.Errorf("more than the guards changes: %q", o.Detail)
			}
			if s.cluster.relabelling(kube.NodeOf(node)).labels == nil {
				t.Error("the patch would remove all labels")
			}
		})
	}
}
