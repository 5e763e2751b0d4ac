package talos

import (
	"context"
	"net/netip"
	"slices"
	"sync"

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

// apiBalancer decides when a control plane node is behind the API's load balancer.
type apiBalancer struct {
	reach    *reach.Client
	rotation Rotation // nil without a load balancer
	leftOut  sync.Map // names of the nodes that the last Observe kept out of it
}

// rotate keeps the load balancer away from a node while it changes: a starting API server accepts
// connections before it answers. A single API server stays.
func (b *apiBalancer) rotate(ctx context.Context, n estate.Node, before etcd.Health, in bool) error {
	if b.rotation == nil || n.Role != estate.RoleControlPlane || len(b.reach.ControlPlaneNodes()) == 1 ||
		!before.Bootstrapped() {
		return nil
	}
	b.leftOut.Delete(n.Name) // its change puts it back
	if in {
		b.reach.Note(n.Name, "back behind the load balancer")
	} else {
		b.reach.Note(n.Name, "taken out of the load balancer while it changes")
	}
	return b.rotation(ctx, b.reach.At().Nodes[n.Name], in)
}

// leaveOut keeps an unhealthy node out of the load balancer. The change that repairs it adds it
// again, or else putBack. One that has yet to join etcd is added after that.
func (b *apiBalancer) leaveOut(live *plan.Live, g *blueprint.Graph, cloud plan.Live, seen Seen) {
	b.leftOut.Clear()
	for id, o := range cloud.Steps {
		have, ok := o.Spec.(blueprint.LBBackend)
		step, planned := g.Step(id)
		if !ok || !planned || have.Port != blueprint.APIPort {
			continue
		}
		for _, s := range seen.sights {
			at := b.reach.At().Nodes[s.node.Name]
			if votes(seen.health, s.node.Name) && s.contact.State == reach.Ours && s.err == nil && !s.stage.Ready &&
				!slices.Contains(have.Servers, at) &&
				slices.Contains(step.Spec.(blueprint.LBBackend).Servers, at) {
				have.Servers = append(slices.Clone(have.Servers), at)
				b.leftOut.Store(s.node.Name, true)
			}
		}
		o.Spec = have
		live.Steps[id] = o
	}
}

// putBack adds those of the ready nodes to the load balancer that leaveOut has kept from the plan. Such a node may only
// have been booting, after the run that took it out was interrupted.
func (b *apiBalancer) putBack(ctx context.Context, ready []string) error {
	for _, n := range b.reach.ControlPlaneNodes() {
		_, leftOut := b.leftOut.Load(n.Name)
		if b.rotation == nil || !leftOut || !slices.Contains(ready, n.Name) {
			continue
		}

		if err := b.rotation(ctx, b.reach.At().Nodes[n.Name], true); err != nil {
			return outcome.Fail(n.Name+" is not back behind the load balancer", "",
				advice.Sayf("run `%s`", b.reach.UpOrUpgrade())).Because(err)
		}
	}
	return nil
}
