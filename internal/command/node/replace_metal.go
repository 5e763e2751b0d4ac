package node

import (
	"context"
	"fmt"
	"slices"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

// skipDone leaves out the nodes on Elastic Metal whose removal an interrupted run has finished, and reports whether
// there were some. That run may have ordered the new server, and another order costs time and perhaps a fee.
func (r *replace) skipDone(v *session.Survey, notice func(string)) bool {
	before := len(r.nodes)
	r.nodes = slices.DeleteFunc(slices.Clone(r.nodes), func(node string) bool {
		step, metal := v.Graph.Step(blueprint.ID(blueprint.KindMetalServer, node))
		if !metal || v.Cluster == nil {
			return false
		}
		joined, sure := v.Cluster.Joined(node)
		server, ordered := v.Live.Steps[step.ID]
		if !ordered {
			return !joined && len(v.Inventory.Whole(node).Parts) == 0
		}
		if r.again || joined || !sure || server.Broken != "" {
			return false
		}
		notice("the server of " + node +
			" has not joined the cluster, so this run continues with it; to cancel it and order another one, add --again")
		return true
	})
	return len(r.nodes) < before
}

// describeOrders adds to the removals of Elastic Metal what comes in their place. It refuses a server that cannot
// be ordered.
func describeOrders(ctx context.Context, v *session.Survey, removal plan.Plan) error {
	for i, a := range removal.Actions {
		step, _ := v.Graph.ServerOf(a.Step.Node)
		want, metal := step.Spec.(blueprint.MetalServer)
		if !metal || a.Op != plan.Delete {
			continue
		}
		old := v.Live.Steps[step.ID]
		have, _ := old.Spec.(blueprint.MetalServer)
		offer, err := v.Cloud.Offers().Offer(ctx, want)
		if err != nil {
			return err
		}
		order := fmt.Sprintf("a new %s is ordered in %s: %s", want.Type, want.Zone, scaleway.Terms(offer))
		if want.Billing == blueprint.Monthly {
			order += "; each month that begins is due in full"
		}
		lines := []string{order}
		if want.Private || want.Bandwidth != "" {
			lines = append(lines, "the options that the file asks for are ordered again; `bastide cost` has their prices")
		}
		if have.Address.IsValid() {
			lines = append(lines,
				fmt.Sprintf("its public address %s changes: the estate's firewalls and DNS records follow, others do not",
					have.Address))
		}
		removal.Actions[i].Detail = slices.Concat(a.Detail, plan.Notes(lines...))
	}
	return nil
}
