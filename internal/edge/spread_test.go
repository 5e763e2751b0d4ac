package edge

import (
	"testing"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
)

func TestTheProxyReturnsOnlyToNodesThatCanRunIt(t *testing.T) {
	e, err := estate.Load("../../examples/private")
	if err != nil {
		t.Fatal(err)
	}
	tainted := func(key string) core.Node {
		return core.Node{Spec: core.NodeSpec{Taints: []core.Taint{{Key: key, Effect: core.TaintEffectNoSchedule}}}}
	}
	var forTenants core.Node
	forTenants.Labels = map[string]string{estate.TenantNodeLabel: "true"}
	for name, c := range map[string]struct {
		node core.Node
		want bool
	}{
		"an ordinary worker":       {core.Node{}, true},
		"one that has just booted": {tainted("node.cilium.io/agent-not-ready"), true},
		"one that has just joined": {tainted("node.cloudprovider.kubernetes.io/uninitialized"), true},
		"a dedicated worker":       {tainted("dedicated"), false},
		"a worker for tenants":     {forTenants, false},
	} {
		if got := mayRunProxy(e, c.node); got != c.want {
			t.Errorf("%s can run the proxy: %v", name, got)
		}
	}
}
