package estate

import (
	"slices"
	"strings"
)

// ProxyApart says whether Kubernetes has to place the edge's proxy on nodes without tenants. That matters because
// Traefik can read the Secrets of all namespaces. A Role in each namespace that it serves would grant less, but
// Traefik then serves no host at all while one of those Roles is missing.
func (e *Estate) ProxyApart() bool {
	if e.Tenants == nil || e.Public() || len(e.Edge.Pools) > 0 {
		return false
	}
	return e.ControlPlane.Workloads ||
		slices.ContainsFunc(e.poolsWithoutTenants(), func(p Pool) bool { return len(p.lastingTaints()) == 0 })
}

// ProxyNodes returns the nodes on which the proxy can run, without those that the autoscaler adds.
func (e *Estate) ProxyNodes() []Node {
	if e.Public() || len(e.Edge.Pools) > 0 {
		return slices.DeleteFunc(e.Nodes(), func(n Node) bool { return n.Extra || !e.Edge.On(n.Pool) })
	}

	return slices.DeleteFunc(e.ApplicationNodes(), func(n Node) bool {
		outsideBalancer := n.IsControlPlane() && !e.ControlPlane.Workloads // a patch of its taint does not add it
		forTenants := e.ProxyApart() && slices.Contains(e.Tenants.Pools, n.Pool)
		return n.Extra || n.KeepsPodsAway() || outsideBalancer || forTenants
	})
}

// poolsWithoutTenants returns the pools that run no tenants and always have a node.
func (e *Estate) poolsWithoutTenants() []Pool {
	return slices.DeleteFunc(slices.Clone(e.Pools), func(p Pool) bool {
		return p.Count == 0 || slices.Contains(e.Tenants.Pools, p.Name)
	})
}

// keepsPodsAway says whether a pool's taints keep ordinary pods away.
func (p Pool) keepsPodsAway() bool {
	return slices.ContainsFunc(p.lastingTaints(), func(t Taint) bool { return t.Effect != "PreferNoSchedule" })
}

// taintWarnings warns of a tenants' pool without a taint that keeps other pods away, if those pods have somewhere
// else to run.
func (e *Estate) taintWarnings(warn func(path, what, why, hint string)) {
	elsewhere := func(n Node) bool { return !n.KeepsPodsAway() && !slices.Contains(e.Tenants.Pools, n.Pool) }
	if e.Tenants == nil || !slices.ContainsFunc(e.ApplicationNodes(), elsewhere) {
		return
	}
	for i, p := range e.Pools {
		if slices.Contains(e.Tenants.Pools, p.Name) && !p.keepsPodsAway() {
			warn(about(indexed("pools", i), p.Name), "runs your own pods next to those of tenants",
				"add-ons such as cert-manager and the storage driver can read all Secrets, "+
					"and so can a pod that escapes its sandbox there",
				"give the pool `taints: [{key: dedicated, value: tenants, effect: NoSchedule}]`")
		}
	}
}

// proxyWarning warns if Traefik, which can read all Secrets, may share a node with tenants.
func (e *Estate) proxyWarning(warn func(path, what, why, hint string)) {
	g := e.Edge
	if e.Tenants == nil || !g.Serves() || g.Proxy != ProxyTraefik || e.ProxyApart() {
		return
	}
	anywhere := !e.Public() && len(g.Pools) == 0
	i := slices.IndexFunc(e.Pools, func(p Pool) bool {
		return slices.Contains(e.Tenants.Pools, p.Name) && (g.On(p.Name) || (anywhere && !p.keepsPodsAway()))
	})
	if i < 0 {
		return
	}
	others := e.poolsWithoutTenants()
	rest := slices.DeleteFunc(slices.Clone(g.Pools), func(name string) bool {
		return slices.Contains(e.Tenants.Pools, name)
	})
	var hint string
	switch {
	case len(rest) > 0:
		hint = "write `pools: [" + strings.Join(rest, ", ") + "]` under edge"
	case len(others) > 0:
		hint = "write `pools: [" + others[0].Name + "]` under edge"
	case g.OnControlPlane || (e.ControlPlane.Workloads && !e.Public()):
		hint = "remove edge.pools, and it runs on the control plane"
	case e.ControlPlane.Workloads:
		hint = "remove edge.pools, and write `onControlPlane: true` under edge"
	case e.Public() || len(g.Pools) > 0:
		hint = "add a pool for your own pods, such as `{name: own, count: 1, type: " + e.Pools[i].Type +
			"}`, and write `pools: [own]` under edge"
	default:
		hint = "add a pool for your own pods, such as `{name: own, count: 1, type: " + e.Pools[i].Type + "}`"
	}
	warn(about("edge.pools", e.Pools[i].Name), "lets Traefik run in the tenants' pool "+e.Pools[i].Name,
		"it can read all Secrets, and so can a pod that escapes its sandbox there", hint)
}
