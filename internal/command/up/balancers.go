package up

import (
	"context"
	"slices"

	"bastide/internal/command/restore/reconcile"
	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// adoptBalancers lets a proposal that applies add-ons give their Services the load balancers that a restore has left.
func (u *up) adoptBalancers(p *operation.Proposal, v *operation.Survey) {
	appliesAddOn := slices.ContainsFunc(p.Plan.Actions, func(a plan.Action) bool {
		return a.Step.Kind == blueprint.KindAddOn && a.Op != plan.Keep
	})
	if !appliesAddOn || u.session == nil || operation.Begins(p.Plan) {
		return
	}

	steps := p.Apply
	p.Apply = func(ctx context.Context, report operation.Report) error {
		return reconcile.AdoptDuring(ctx, v.Survey, u.session.Notice, func() error { return steps(ctx, report) })
	}
}
