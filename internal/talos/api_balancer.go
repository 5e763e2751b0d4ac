package talos

import (
	"context"
	"net/netip"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/reach"
)

// Rotation removes a control plane node from the API's load balancer, or adds it.
type Rotation func(ctx context.Context, node netip.Addr, in bool) error

// rotate keeps the load balancer away from a node while it changes: a starting API server accepts
// connections before it answers. A single API server stays.
func (c *Cluster) rotate(ctx context.Context, n estate.Node, before etcd.Health, in bool) error {
	if c.rotation == nil || n.Role != estate.RoleControlPlane || len(c.Reach.ControlPlaneNodes()) == 1 ||
		!before.Bootstrapped() {
		return nil
	}
	c.leftOut.Delete(n.Name) // its change puts it back
	if in {
		c.Reach.Note(n.Name, "back behind the load balancer")
	} else {
		c.Reach.Note(n.Name, "taken out of the load balancer while it changes")
	}
	return c.rotation(ctx, c.Reach.At().Nodes[n.Name], in)
}

// leaveOut keeps an unhealthy node out of the load balancer. The change that repairs it adds it
// again, or else putBack. One that has yet to join etcd is added after that.
func (c *Cluster) leaveOut(live *plan.Live, g *blueprint.Graph, cloud plan.Live, seen Seen) {
	c.leftOut.Clear()
	for id, o := range cloud.Steps {
		have, ok := o.Spec.(blueprint.LBBackend)
		step, planned := g.Step(id)
		if !ok || !planned || have.Port != blueprint.APIPort {
			continue
		}
		for _, s := range seen.sights {
			at := c.Reach.At().Nodes[s.node.Name]
			if votes(seen.health, s.node.Name) && s.contact.State == reach.Ours && s.err == nil && !s.stage.Ready &&
				!slices.Contains(have.Servers, at) &&
				slices.Contains(step.Spec.(blueprint.LBBackend).Servers, at) {
				have.Servers = append(slices.Clone(have.Servers), at)
				c.leftOut.Store(s.node.Name, true)
			}
		}
		o.Spec = have
		live.Steps[id] = o
	}
}

// putBack adds those of the ready nodes to the load balancer that leaveOut has kept from the plan. Such a node may only
// have been booting, after the run that took it out was interrupted.
func (c *Cluster) putBack(ctx context.Context, ready []string) error {
	for _, n := range c.Reach.ControlPlaneNodes() {
		_, leftOut := c.leftOut.Load(n.Name)
		if c.rotation == nil || !leftOut || !slices.Contains(ready, n.Name) {
			continue
		}

		if err := c.rotation(ctx, c.Reach.At().Nodes[n.Name], true); err != nil {
			return outcome.Fail(n.Name+" is not back behind the load balancer", "",
				advice.Sayf("run `%s`", c.Reach.UpOrUpgrade())).Because(err)
		}
	}
	return nil
}
