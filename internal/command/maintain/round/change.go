package round

import (
	"context"

	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/talos/reach"
)

// Look returns the round's survey until the round holds the lock. Then it makes a new one, with more patience.
func (r *Round) Look(ctx context.Context) (*session.Survey, error) {
	if r.Held() == nil {
		return r.Status.Survey, nil
	}
	return r.Survey(ctx, session.Request{Limits: reach.Defaults(), Purpose: session.ForChecks})
}

// Propose is one change that disrupts nothing. Its step needs to be in no graph.
func (r *Round) Propose(kind blueprint.Kind, name, what string, do func(context.Context) error) *operation.Proposal {
	step := blueprint.Step{ID: blueprint.ID(kind, name), Kind: kind, Name: name}
	action := plan.Action{Step: step, Op: plan.Update, Disruption: plan.None, Reason: what}
	p := plan.Plan{Estate: r.Estate.Name, Actions: []plan.Action{action}}
	return &operation.Proposal{Title: what, Plan: p, Apply: func(ctx context.Context, report operation.Report) error {
		return r.Each(ctx, p, report, func(ctx context.Context, _ plan.Action) error { return do(ctx) })
	}}
}
