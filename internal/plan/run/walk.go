// Package run carries out a plan. Each step starts as soon as the steps that it needs are done,
// many at once. After the first failure, no new step starts. There is no saved state: to continue,
// plan again.
package run

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// Executor applies a step and returns the result. It must be safe to repeat, because an earlier run
// may have been killed at any point.
type Executor interface {
	Apply(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error)
}

// Func is an executor that is only a function.
type Func func(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error)

func (f Func) Apply(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
	return f(ctx, a, known)
}

// Layer observes and applies the steps of some kinds.
type Layer interface {
	Executor
	// Observe reads what exists. live has what earlier layers observed.
	Observe(ctx context.Context, g *blueprint.Graph, live plan.Live) (plan.Live, error)
}

// Phase is the state of a step.
type Phase string

const (
	Started  Phase = "started"
	Finished Phase = "finished"
	Broke    Phase = "failed"
	Skipped  Phase = "skipped" // an earlier step failed
	Waiting  Phase = "waiting" // it has started, and other steps go first
)

type Event struct {
	Step  blueprint.Step
	Op    plan.Op
	Phase Phase
	At    time.Time
	Took  time.Duration // for Finished and Broke
	Err   error         // for Broke
}

// Width is how many steps run at once. They mostly wait for Scaleway, so this protects the rate
// limit.
const Width = 24

// Walk carries out one plan.
type Walk struct {
	plan    plan.Plan
	known   *known
	results chan result
}

func New(p plan.Plan, live plan.Live) *Walk {
	w := &Walk{plan: p, known: &known{steps: map[string]plan.Observed{}}, results: make(chan result)}
	for id, o := range live.Steps {
		w.known.put(id, o)
	}
	return w
}

// Known is what exists, updated during the run. It is safe for concurrent use.
func (w *Walk) Known() plan.Known { return w.known }

// Run carries out the plan. It calls report from one goroutine. After the first failure it starts
// no new steps, waits for the running ones, and returns all failures. If a server of Elastic Metal
// is not delivered, only the steps that need it do not start.
func (w *Walk) Run(ctx context.Context, executors func(blueprint.Kind) Executor, report func(Event)) error {
	if err := Blocked(w.plan); err != nil {
		return err
	}
	q := newQueue(w.plan)
	var failures, consequences []error
	failed := false
	for {
		going := !failed && ctx.Err() == nil
		for going {
			a, ready := q.next()
			if !ready {
				break
			}
			if !q.begun[a.Step.ID] {
				q.begun[a.Step.ID] = true
				report(Event{Step: a.Step, Op: a.Op, Phase: Started, At: time.Now()})
			}
			go w.step(ctx, executors(a.Step.Kind), a)
		}
		if q.running == 0 && (!going || len(q.later) == 0) {
			break
		}
		r, ended := w.result(ctx, q)
		if !ended {
			continue
		}
		a, later := r.action, (*plan.Later)(nil)
		e := Event{Step: a.Step, Op: a.Op, At: time.Now(), Took: time.Since(r.started)}
		switch {
		case errors.As(r.err, &later):
			q.putOff(a, later)
			e.Phase, e.Took = Waiting, 0
		case errors.Is(r.err, plan.ErrNotBegun): // the step that failed may report later
			q.end(a, false)
			consequences = append(consequences, fmt.Errorf("%s: %w", a.Step.ID, r.err))
			e.Phase, e.Took = Skipped, 0
		case r.err != nil:
			q.end(a, false)
			failures = append(failures, fmt.Errorf("%s: %w", a.Step.ID, r.err))
			failed = failed || a.Step.Kind != blueprint.KindMetalServer // a delivery that fails says nothing of the rest
			e.Phase, e.Err = Broke, r.err
		default:
			q.end(a, true)
			w.known.put(a.Step.ID, r.seen)
			e.Phase = Finished
		}
		report(e)
	}
	for _, a := range q.rest() {
		report(Event{Step: a.Step, Op: a.Op, Phase: Skipped, At: time.Now()})
	}
	if len(failures) == 0 {
		failures = consequences
	}
	if rest := q.rest(); len(rest) > 0 && len(failures) == 0 && ctx.Err() == nil {
		return outcome.Fail(rest[0].Step.ID+" was not started", "it waits for a step that is not in the plan",
			"this is a fault of bastide; report it with the plan")
	}
	return verdict(ctx, failures)
}

type result struct {
	action  plan.Action
	started time.Time
	seen    plan.Observed
	err     error
}

// Blocked returns an error if a plan cannot be carried out.
func Blocked(p plan.Plan) error {
	if unknown := p.Having(plan.Unknown); len(unknown) > 0 {
		a := unknown[0]
		do := advice.Say("make sure that you can reach it, then run the command again")
		if a.Step.Turns.Role == estate.RoleWorker {
			do = do.And(advice.Sayf("if the node is dead, first run `%s`",
				advice.Bastide("node", "replace", advice.Env, a.Step.Node)))
		}
		return outcome.CannotTell("could not read the state of "+a.Step.ID, a.Reason, do)
	}
	var all []error
	said := map[blueprint.Layer]bool{} // the steps of a layer mostly have one cause, except add-ons
	for _, a := range p.Having(plan.Refuse) {
		layer := a.Step.Kind.Facts().Layer
		if said[layer] && a.Step.Kind != blueprint.KindAddOn {
			continue
		}
		said[layer] = true
		do := "correct the file or the resource"
		if len(a.Changes) == 0 { // the file is not the problem
			do = "repair or delete it in the Scaleway console, then run the command again"
			if a.Step.Kind.Facts().Data != "" {
				do = "correct the file, or repair it in the Scaleway console; it contains data, so do not delete it"
			}
		}
		all = append(all,
			outcome.Refuse(a.Step.ID+" cannot be changed to match the file", a.Reason, a.Remedy.Or(advice.Say(do))))
	}
	if len(all) == 1 {
		return all[0]
	}
	return errors.Join(all...)
}

// result waits until a step ends or postponed ones may try again.
func (w *Walk) result(ctx context.Context, q *queue) (result, bool) {
	var stopped <-chan struct{}
	if q.running == 0 { // otherwise the running steps report the end of ctx
		stopped = ctx.Done()
	}
	select {
	case r := <-w.results:
		return r, true
	case <-q.again:
		q.retry()
	case <-stopped:
	}
	return result{}, false
}

func (w *Walk) step(ctx context.Context, e Executor, a plan.Action) {
	r := result{action: a, started: time.Now()}
	ended := begin(ctx, a)
	r.seen, r.err = e.Apply(ctx, a, w.known)
	ended()
	w.results <- r
}

// verdict combines the failures into one error. If the user stopped the run, that is the error.
func verdict(ctx context.Context, failures []error) error {
	if errors.Is(context.Cause(ctx), context.Canceled) {
		return &outcome.Error{Code: outcome.Interrupted, What: "interrupted before the end",
			Why: "you pressed Ctrl-C, or it got a signal to stop",
			Do:  advice.Say("run the command again: it continues"), Err: context.Canceled}
	}
	var why *outcome.Error
	if ctx.Err() != nil && errors.As(context.Cause(ctx), &why) && !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return why // the steps only say that they were canceled
	}
	if ctx.Err() != nil {
		failures = append(failures, context.Cause(ctx))
	}
	if len(failures) == 1 {
		return failures[0]
	}
	return errors.Join(failures...)
}

type known struct {
	mu    sync.RWMutex
	steps map[string]plan.Observed
}

func (k *known) Get(id string) (plan.Observed, bool) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	o, ok := k.steps[id]
	return o, ok
}

func (k *known) put(id string, o plan.Observed) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.steps[id] = o
}
