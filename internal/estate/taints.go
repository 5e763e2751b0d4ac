package estate

import (
	"slices"
	"strings"
)

// startupDomains are reserved for start-up taints, by the cluster autoscaler and the node readiness controller.
var startupDomains = []string{
	"startup-taint.cluster-autoscaler.kubernetes.io", "ignore-taint.cluster-autoscaler.kubernetes.io",
	"readiness.k8s.io",
}

// IsStartup says whether a controller removes the taint once it has prepared a new node. Cilium and several storage
// drivers call theirs agent-not-ready.
func (t Taint) IsStartup() bool {
	domain, name, _ := strings.Cut(t.Key, "/")
	return t.Startup || name == "agent-not-ready" || slices.Contains(startupDomains, domain) ||
		t.Key == "cni.istio.io/not-ready" || t.Key == "node.cloudprovider.kubernetes.io/uninitialized"
}

// lastingTaints are those that the pool's nodes always have.
func (p Pool) lastingTaints() []Taint {
	return slices.DeleteFunc(slices.Clone(p.Taints), Taint.IsStartup)
}

// startupTaints are those that the pool's nodes get only when they join.
func (p Pool) startupTaints() (out []Taint) {
	for _, t := range p.Taints {
		if t.IsStartup() {
			out = append(out, t)
		}
	}
	return out
}
