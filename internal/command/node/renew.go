package node

import (
	"context"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/talos/reach"
)

// Renewal has the two halves of Replace for one worker. It asks no question, and applies nothing else of the file.
type Renewal struct {
	env  operation.Env
	node string
	all  *replace
}

// Renew makes no call.
func Renew(e operation.Env, node string) (Renewal, error) {
	c, err := operation.NewConverger(e, "replace")
	if err != nil {
		return Renewal{}, err
	}

	c.Broken = &session.BrokenApplications{}
	return Renewal{e, node, &replace{Converger: c, nodes: []string{node}}}, nil
}

// Look reads the estate. A node of the autoscaler stays in it as long as it has its address.
func (r Renewal) Look(ctx context.Context) (*operation.Survey, error) {
	v, err := r.env.Survey(ctx, session.Request{Amend: r.all.addRemovals, Limits: reach.Defaults(), Broken: r.all.Broken,
		Extra: func(inv *scaleway.Inventory, n estate.Node) bool {
			server, parts := inv.Node(n.Name)
			return server != "" || (parts && n.Name == r.node)
		}})
	return &operation.Survey{Survey: v}, err
}

// Remove deletes the node with its disks, unless something keeps it from being created again.
func (r Renewal) Remove(v *operation.Survey) *operation.Proposal {
	removal := v.Plan().Scaling(nil, []string{r.node})
	return &operation.Proposal{Title: "remove " + r.node, Plan: removal, More: true,
		Check: func(ctx context.Context) error {
			after := r.all.replaced(v.Survey)
			if err := refuseDuringUpgrade(after, r.all.nodes); err != nil {
				return err
			}
			after = r.joining(after)
			if err := run.Blocked(after); err != nil {
				return err
			}
			return r.env.Preflight(ctx, v, after)
		},
		Apply: func(ctx context.Context, report operation.Report) error { return r.env.Apply(ctx, v, removal, report) }}
}

// Create does what is left until the node works, and is back in the records of the edge.
func (r Renewal) Create(v *operation.Survey) *operation.Proposal {
	p := r.joining(v.Plan())
	return &operation.Proposal{Title: "create " + r.node + " again", Plan: p, OtherWork: true,
		Check: func(ctx context.Context) error { return r.env.Preflight(ctx, v, p) },
		Apply: func(ctx context.Context, report operation.Report) error {
			if err := r.env.Apply(ctx, v, p, report); err != nil {
				return err
			}
			return r.env.Announce(ctx, v.Survey)
		}}
}

// joining is the node's part of a plan. The rest that it needs, such as the gateway, has to be there.
func (r Renewal) joining(whole plan.Plan) plan.Plan {
	shared := []blueprint.Kind{blueprint.KindImageObject, blueprint.KindSnapshot, blueprint.KindKubernetesNodes,
		blueprint.KindDNSRecord}
	return whole.Scaling([]string{r.node}, nil).Only(func(a plan.Action) bool {
		return a.Step.Node == r.node || slices.Contains(shared, a.Step.Kind)
	})
}
