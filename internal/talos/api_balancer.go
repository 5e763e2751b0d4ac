package talos

import (
	"context"
	"net/netip"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// Rotation removes a control plane node from the API's load balancer, or adds it.
type Rotation func(ctx context.Context, node netip.Addr, in bool) error

// rotate keeps the load balancer away from a node while it changes: a starting API server accepts
// connections before it answers. A single API server stays.
func (c *Cluster) rotate(ctx context.Context, n estate.Node, before EtcdHealth, in bool) error {
	if c.rotation == nil || n.Role != estate.RoleControlPlane || len(c.controlPlaneNodes()) == 1 || !before.Bootstrapped() {
		return nil
	}
	if in {
		c.note(n.Name, "back behind the load balancer")
	} else {
		c.note(n.Name, "taken out of the load balancer while it changes")
	}
	return c.rotation(ctx, c.at().Nodes[n.Name], in)
}

// handOver makes another member of etcd the leader before a node reboots or leaves. Otherwise writes
// wait until the others miss their leader. Both are safe either way.
func (c *Cluster) handOver(ctx context.Context, node string, h EtcdHealth) {
	if slices.ContainsFunc(h.Nodes, func(m EtcdNode) bool { return m.Node == node && m.Leader }) && len(h.Voters()) > 1 {
		_ = c.askVoter(ctx, node, func(s *session) error {
			_, err := s.machine.EtcdForfeitLeadership(ctx, &machine.EtcdForfeitLeadershipRequest{})
			return err
		})
	}
}

// leaveOut keeps an unhealthy node out of the load balancer. The change that repairs it adds it
// again. One that has yet to join etcd is added after that.
func (c *Cluster) leaveOut(live *plan.Live, g *blueprint.Graph, cloud plan.Live, seen Seen) {
	for id, o := range cloud.Steps {
		have, ok := o.Spec.(blueprint.LBBackend)
		step, planned := g.Step(id)
		if !ok || !planned || have.Port != blueprint.APIPort {
			continue
		}
		for _, s := range seen.sights {
			at := c.at().Nodes[s.node.Name]
			if votes(seen.health, s.node.Name) && s.contact.state == Ours && s.err == nil && !s.stage.ready && !slices.Contains(have.Servers, at) &&
				slices.Contains(step.Spec.(blueprint.LBBackend).Servers, at) {
				have.Servers = append(slices.Clone(have.Servers), at)
			}
		}
		o.Spec = have
		live.Steps[id] = o
	}
}
