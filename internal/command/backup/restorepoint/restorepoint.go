// Package restorepoint has the commands that take and delete a restore point.
package restorepoint

import (
	"cmp"
	"context"
	"fmt"

	"bastide/internal/backup/points"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/store/restores"
)

// Kind is that of the steps that change points. No graph has it.
const Kind blueprint.Kind = "restore-point"

// Create takes a point now. It returns a partial one together with an error.
func Create(ctx context.Context, e operation.Env) (p points.Point, err error) {
	const what = "no restore point was taken"
	if !e.Estate.TakesPoints() {
		return p, outcome.Refuse(what, "the file does not ask for points, so nothing would delete old ones",
			"set backup.enabled and backup.volumes to true in the file")
	}
	k, err := points.Open(ctx, e.Session)
	if err == nil {
		_, err = e.Bundle() // it may ask for a key, so not under the lock
	}
	if err != nil {
		return p, err
	}
	take := func(_ context.Context, there bool) (*operation.Proposal, error) {
		if !there {
			return nil, outcome.Refuse(what, "the estate's bucket "+k.Bucket().Name+" does not exist",
				advice.Sayf("run `%s`, which creates it", advice.Up()))
		}
		return propose(e, plan.Create, e.Estate.Name, func(ctx context.Context) (err error) {
			p, err = k.Take(ctx)
			return err
		}), nil
	}
	err = operation.Run(ctx, e, e.User, k.Bucket().Exists, take)
	if err == nil && p.State != points.Whole {
		found := p.Problem()
		err = outcome.Fail(found.What, found.Why, found.Advice)
	}
	return p, err
}

// Delete deletes a point with all its parts, after a question.
func Delete(ctx context.Context, e operation.Env, id string) error {
	k, err := points.Open(ctx, e.Session)
	if err != nil {
		return err
	}
	remove := func(ctx context.Context, all points.List) (*operation.Proposal, error) {
		p, unknown := all.Find(id)
		unfinished, err := restores.Read(ctx, k.Bucket())
		if err = cmp.Or(unknown, err); err != nil {
			return nil, err
		}
		if finish := unfinished.Needing(p.Point); finish != nil {
			return nil, outcome.Refuse("the restore point "+id+" stays", "an unfinished restore needs it",
				advice.Sayf("finish that restore with `%s`", finish))
		}
		proposal := propose(e, plan.Delete, id, func(ctx context.Context) error { return k.Remove(ctx, p) })
		proposal.Question = fmt.Sprintf("Permanently delete the %s restore point %s, with the data of %s?", p.State, id,
			p.Remains())
		proposal.Plan.Actions[0].Reason = "it is " + string(p.State) // if that changes, the user is asked again
		if p.State == points.Whole && len(all.In(points.Whole)) == 1 {
			proposal.Preface = "this is the last complete restore point of " + e.Estate.Name
		}
		return proposal, nil
	}
	return operation.Run(ctx, e, e.User, k.List, remove)
}

func propose(e operation.Env, op plan.Op, name string, do func(context.Context) error) *operation.Proposal {
	step := blueprint.Step{ID: blueprint.ID(Kind, name), Kind: Kind, Name: name}
	p := plan.Plan{Estate: e.Estate.Name, Actions: []plan.Action{{Step: step, Op: op, Disruption: plan.None}}}
	return &operation.Proposal{Title: fmt.Sprintf("%s a restore point of %s", op, e.Estate.Name), Plan: p,
		Apply: func(ctx context.Context, report operation.Report) error {
			return e.Each(ctx, p, report, func(ctx context.Context, _ plan.Action) error { return do(ctx) })
		}}
}
