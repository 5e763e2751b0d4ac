package node

import (
	"cmp"
	"context"
	"strings"
	"time"

	"bastide/internal/operation"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/talos/reach"
)

// RollbackOptions are the flags of node rollback.
type RollbackOptions struct {
	To    string        // the version of Talos that the node ran before, if bastide did not upgrade it
	Drain time.Duration // how long its pods may take to leave
}

type rollback struct {
	RollbackOptions
	env      operation.Env
	node     string
	sentence string
}

// Rollback boots the system that a node ran before its last upgrade. The sentence says what it runs then, and what
// later commands will do.
func Rollback(ctx context.Context, e operation.Env, node string, o RollbackOptions) (sentence string, err error) {
	if o.To != "" {
		o.To = "v" + strings.TrimPrefix(o.To, "v")
	}
	r := &rollback{RollbackOptions: o, env: e, node: node}
	look := func(ctx context.Context) (*session.Survey, error) {
		return e.Survey(ctx, session.Request{Command: r.resume(), Limits: reach.Limits{Drain: o.Drain}})
	}
	err = operation.Run(ctx, e, e.User, look, r.propose)
	return r.sentence, err
}

func (r *rollback) propose(ctx context.Context, v *session.Survey) (*operation.Proposal, error) {
	e := r.env
	if err := cmp.Or(operation.RefuseFrozen(v.Estate, r.node), e.Reachable(v)); err != nil {
		return nil, err
	}
	back, err := v.Cluster.PlanRollback(ctx, r.node, r.To)
	if err != nil {
		return nil, err
	}
	after := v.Cluster.AfterRollback(ctx, back)
	r.sentence = r.node + " runs Talos " + back.To + ", as before its last upgrade; " + strings.Join(after, "; ")
	if back.Works {
		return nil, nil
	}
	a := plan.Action{Step: blueprint.Step{ID: blueprint.ID(blueprint.KindTalos, r.node), Kind: blueprint.KindTalos,
		Name: r.node, Node: r.node},
		Op: plan.Update, Disruption: plan.Reboot, Reason: "you asked for the system before its last upgrade",
		Detail: plan.Notes(back.Detail...), Losses: back.Losses}
	question := "Reboot " + r.node + " into Talos " + back.To + "?"
	if back.Booted {
		a.Op = plan.Wait
		a.Disruption = plan.None
		a.Reason = "it runs its older system, and does not work or take pods yet"
		question = ""
	} else if back.From != back.To {
		a.Changes = []plan.Change{{Attribute: "version", Have: back.From, Want: back.To}}
	}
	p := plan.Plan{Estate: v.Estate.Name, Place: v.Graph.Place, Actions: []plan.Action{a}, Notes: after}
	return &operation.Proposal{Title: "rollback " + r.node, Plan: p, Question: question, Resume: r.resume(),
		Show: func() { e.User.ShowPlan(v.Estate, p, nil) },
		Apply: func(ctx context.Context, report operation.Report) error {
			return e.Each(ctx, p, report, func(ctx context.Context, _ plan.Action) error {
				e.MarkChanged()
				return v.Cluster.RollBack(ctx, back, func(text string) { e.Say(a.Step.ID, text) })
			})
		}}, nil
}

func (r *rollback) resume() string {
	command := r.env.Command() + " " + shell.Word(r.node) + operation.DrainFlag(r.Drain)
	if r.To != "" {
		command += " --to " + shell.Word(r.To)
	}
	return command
}
