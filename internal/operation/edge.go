package operation

import (
	"context"
	"net/netip"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/session"
)

// guardEdge wraps a layer so that the edge's DNS records point only to nodes that serve. A record waits for its new
// nodes, and a node is removed from the record before a new system is installed on it.
func (s Env) guardEdge(v *session.Survey, layer run.Executor) run.Func {
	return func(ctx context.Context, a plan.Action, known plan.Known) (seen plan.Observed, err error) {
		say := func(text string) { s.Say(a.Step.ID, text) }

		switch {
		case len(a.Step.EdgeNodes()) > 0:
			addresses := blueprint.PublicAddresses(v.Estate, func(step string) netip.Addr {
				o, _ := known.Get(step)
				return blueprint.AddressIn(o.Spec)
			})
			err = v.Cluster.Edge.ChangeRecord(ctx, a.Step, addresses, say, func() error {
				seen, err = layer.Apply(ctx, a, known)
				return err
			})
			return seen, err
		case a.Installs() && v.Cluster.Edge.Listed(a.Step.Node):
			away, err := v.Cluster.Edge.Leave(ctx, a.Step.Node, say)
			if err != nil {
				return seen, err
			}
			defer away.End()
		}

		return layer.Apply(ctx, a, known)
	}
}
