// Package etcd defragments etcd: one member at a time, the leader last, and then the alarm NOSPACE.
package etcd

import (
	"context"
	"fmt"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/quorum"
)

// Defragmented is what a run did, also if it failed.
type Defragmented struct {
	Members  []Member `json:"members"`
	Disarmed bool     `json:"disarmed"` // it cleared the alarm NOSPACE
}

// Member is one database before and after its defragmentation.
type Member struct {
	Node   string       `json:"node"`
	Before quorum.Space `json:"before"`
	After  quorum.Space `json:"after"`
}

// kindDefrag is the step for one member. No graph has it.
const kindDefrag blueprint.Kind = "etcd-defrag"

// Defrag gives the free pages of all databases back.
func Defrag(ctx context.Context, e operation.Env) (Defragmented, error) {
	return DefragOnly(ctx, e, nil)
}

// Choice says whether a run is worth it, and for which members.
type Choice func(etcd.Health) (nodes []string, worth bool)

// DefragOnly is Defrag for the members that a function chooses at each look; nil chooses all.
func DefragOnly(ctx context.Context, e operation.Env, choose Choice) (Defragmented, error) {
	var done Defragmented
	look := func(ctx context.Context) (*session.Survey, error) {
		return e.Survey(ctx, session.Request{Purpose: session.ForChecks})
	}
	err := operation.Run(ctx, e, e.User, look, func(ctx context.Context, v *session.Survey) (*operation.Proposal, error) {
		if err := e.Reachable(v); err != nil {
			return nil, err
		}
		d, err := v.Cluster.Etcd().Defragmentable(ctx)
		if err != nil {
			return nil, err
		}
		if choose != nil {
			nodes, worth := choose(d.Health)
			if !worth {
				return nil, nil
			}
			d.Members = slices.DeleteFunc(d.Members, func(n etcd.Node) bool { return !slices.Contains(nodes, n.Node) })
		}
		p, err := propose(v.Estate, v.Graph.Place, d)
		if err != nil {
			return nil, err
		}
		p.Show = func() { e.User.ShowPlan(v.Estate, p.Plan, nil) }
		p.Apply = func(ctx context.Context, report operation.Report) error {
			return done.apply(ctx, e, v.Cluster, d, p.Plan, report)
		}
		return p, nil
	})
	return done, err
}

// propose has the sizes only in its notes: they change all the time, and a changed step is asked for again.
func propose(e *estate.Estate, place blueprint.Place, d etcd.Defragmentation) (*operation.Proposal, error) {
	p := plan.Plan{Estate: e.Name, Place: place}
	add := func(kind blueprint.Kind, name, node string, cost plan.Disruption, reason string) {
		a := plan.Action{Step: blueprint.Step{ID: blueprint.ID(kind, name), Kind: kind, Name: name, Node: node},
			Op: plan.Update, Disruption: cost, Reason: reason}
		if len(p.Actions) > 0 {
			a.After = []string{p.Actions[len(p.Actions)-1].Step.ID}
		}
		p.Actions = append(p.Actions, a)
	}
	question := "Defragment etcd, one member at a time?"
	alone := len(d.Members) == 1 && len(d.Health.Members) <= 1
	if alone {
		question = "Defragment etcd? The Kubernetes API pauses meanwhile."
		p.Notes = append(p.Notes, "etcd has one member, so the Kubernetes API pauses until it is done; pods keep running")
	}
	for _, n := range d.Members {
		if err := operation.RefuseFrozen(e, n.Node); err != nil {
			return nil, err
		}
		reason := "its member answers nothing while it rewrites its database"
		if n.Leader && !alone {
			reason += "; it is the leader, and hands that over first"
		}
		add(kindDefrag, n.Node, n.Node, plan.Brief, reason)
		p.Notes = append(p.Notes, fmt.Sprintf("%s has %s", n.Node, n.Space()))
	}
	for _, n := range d.Skipped {
		p.Notes = append(p.Notes, n.Node+" is left out: "+n.State())
	}
	if d.Alarm {
		add(blueprint.KindEtcdAlarm, e.Name, "", plan.None, "the alarm NOSPACE is cleared if every member has room then")
	}
	return &operation.Proposal{Title: "defragment etcd of " + e.Name, Plan: p, Question: question}, nil
}

func (done *Defragmented) apply(
	ctx context.Context, e operation.Env, c *talos.Cluster, d etcd.Defragmentation, p plan.Plan, report operation.Report,
) error {
	before := map[string]quorum.Space{}
	for _, n := range d.Members {
		before[n.Node] = n.Space()
	}
	err := e.Each(ctx, p, report, func(ctx context.Context, a plan.Action) (err error) {
		say := func(text string) { e.Say(a.Step.ID, text) }
		e.MarkChanged()
		if a.Step.Kind == blueprint.KindEtcdAlarm {
			if done.Disarmed, err = c.Etcd().Disarm(ctx); err != nil {
				return err
			}
			return c.AfterAlarm(ctx, say)
		}
		after, err := c.Etcd().Defragment(ctx, a.Step.Node, say)
		if err == nil {
			done.Members = append(done.Members, Member{a.Step.Node, before[a.Step.Node], after})
		}
		return err
	})
	if err != nil {
		return err
	}
	left, err := c.Etcd().Full(ctx)
	for _, trouble := range left {
		e.Notice(trouble.String())
	}
	return err
}
