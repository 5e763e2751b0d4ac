package talos

import (
	"context"
	"net/netip"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/reach"
)

// A command that has changed nothing since Observe reuses Observe's answers. It asks again only if something was
// wrong then, because that may have passed.

// allWasWell says that all nodes and Kubernetes answered Observe, and that all members of etcd vote.
func (c *Cluster) allWasWell() bool {
	seen := c.observed
	return len(seen.sights) > 0 && len(seen.known) > 0 && seen.health.Split == "" && len(seen.health.Alarms()) == 0 &&
		!slices.ContainsFunc(seen.known, func(n kube.Node) bool { return !n.Ready }) &&
		!slices.ContainsFunc(seen.sights, func(s sight) bool {
			return s.contact.State != reach.Ours || s.err != nil || !s.stage.Ready || (s.node.Role == estate.RoleControlPlane &&
				!seen.health.Votes(s.node.Name))
		})
}

// Recall gives what Nodes, Etcd().Health and KubernetesNodes would have given during Observe, or nil after any trouble.
func (c *Cluster) Recall() (nodes []NodeStatus, etcd *etcd.Health, known []kube.Node) {
	if !c.allWasWell() {
		return nil, nil, nil
	}
	for _, s := range c.observed.sights {
		nodes = append(nodes, c.statusOf(s))
	}
	return nodes, new(c.observed.health), slices.Clone(c.observed.known)
}

// VerifyUnchanged is Verify for a cluster that nothing has changed since Observe.
func (c *Cluster) VerifyUnchanged(ctx context.Context, gateway netip.Addr, off ...string) []Check {
	if c.allWasWell() {
		checks := c.verify(ctx, gateway, off, &c.observed)
		if !slices.ContainsFunc(checks, func(k Check) bool { return k.passing && !k.OK }) {
			return checks
		}
	}
	return c.Verify(ctx, gateway, off...)
}
