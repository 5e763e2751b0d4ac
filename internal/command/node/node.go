// Package node reboots, rolls back, resets, replaces and cordons single nodes.
package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/talos/reach"
)

// Action is what a user asks for one running node.
type Action struct {
	Verb, Question, Reason string
	Verdict                string // like Question, it is a format that gets the node's name

	// refuses what etcd would not survive
	Can func(c *talos.Cluster, ctx context.Context, node string) (plan.Stake, error)
	Do  func(c *talos.Cluster, ctx context.Context, node string, say func(text string)) error
}

// The actions.
var (
	Reboot = Action{
		Verb:     "reboot",
		Question: "Reboot %s?",
		Reason:   "you asked for a reboot",
		Verdict:  "%s has rebooted, and works again",
		Can:      (*talos.Cluster).CanReboot,
		Do:       (*talos.Cluster).Reboot,
	}
	Reset = Action{
		Verb:     "reset",
		Question: "Delete the data of %s and let it join again?",
		Reason:   "you asked for a reset: all data on the node is deleted, except its configuration",
		Verdict:  "%s was reset, and has joined the cluster again",
		Can:      (*talos.Cluster).CanReset,
		Do:       (*talos.Cluster).Reset,
	}
)

// Run shows the action as a plan, asks, and carries it out. drain is how long the node's pods may take to leave.
func (a Action) Run(ctx context.Context, e operation.Env, node string, drain time.Duration) error {
	look := func(ctx context.Context) (*session.Survey, error) {
		return e.Survey(ctx,
			session.Request{Command: e.Command() + " " + shell.Word(node), Limits: reach.Limits{Drain: drain}})
	}
	return operation.Run(ctx, e, e.User, look, func(ctx context.Context, v *session.Survey) (*operation.Proposal, error) {
		if err := cmp.Or(operation.RefuseFrozen(v.Estate, node), e.Reachable(v)); err != nil {
			return nil, err
		}
		if !v.Etcd.Has(diagnosis.Voting) && !slices.Contains(v.Etcd.In(diagnosis.Conditions...), node) {
			// Without etcd, Kubernetes can neither move a worker's pods nor report that the worker is back.
			d := diagnosis.Of(v.Etcd)
			return nil, outcome.Refuse(node+" is left alone", d.What, d.Advice.And(advice.Say("nothing was changed")))
		}
		stake, err := a.Can(v.Cluster, ctx, node)
		step := blueprint.Step{ID: blueprint.ID(blueprint.KindPower, node), Kind: blueprint.KindPower, Name: node, Node: node}
		p := plan.Plan{Estate: v.Estate.Name, Place: v.Graph.Place,
			Actions: []plan.Action{{Step: step, Op: plan.Update, Disruption: plan.Drain, Reason: a.Reason,
				Detail: stake.Detail, Losses: stake.Losses}}}
		return &operation.Proposal{Title: a.Verb + " " + node, Plan: p,
			Resume: e.Command() + " " + shell.Word(node) + operation.DrainFlag(drain), Question: fmt.Sprintf(a.Question, node),
			Show: func() { e.User.ShowPlan(v.Estate, p, nil) },
			Apply: func(ctx context.Context, report operation.Report) error {
				return e.Each(ctx, p, report, func(ctx context.Context, _ plan.Action) error {
					e.MarkChanged()
					return a.Do(v.Cluster, ctx, node, func(text string) { e.Say(step.ID, text) })
				})
			}}, err
	})
}
