package run

import (
	"slices"
	"time"

	"bastide/internal/plan"
)

// queue holds the actions that are still to be done.
type queue struct {
	pending []plan.Action
	done    map[string]bool
	begun   map[string]bool   // reported as started
	lanes   map[plan.Lane]int // how many actions run in each
	running int
	later   []plan.Action    // postponed until another action has ended
	again   <-chan time.Time // or until this fires
}

func newQueue(p plan.Plan) *queue {
	q := &queue{done: map[string]bool{}, begun: map[string]bool{}, lanes: map[plan.Lane]int{}}
	for _, a := range p.Actions {
		if a.Op == plan.Keep {
			q.done[a.Step.ID] = true
		} else {
			q.pending = append(q.pending, a)
		}
	}
	return q
}

// next removes and returns an action that can start now.
func (q *queue) next() (plan.Action, bool) {
	i := slices.IndexFunc(q.pending, q.ready)
	if i < 0 || q.running == Width {
		return plan.Action{}, false
	}
	a := q.pending[i]
	q.pending = slices.Delete(q.pending, i, i+1)
	q.running++
	q.lanes[a.Lane]++
	return a, true
}

func (q *queue) ready(a plan.Action) bool {
	open := func(step string) bool { return !q.done[step] }
	return (a.Lane == plan.Lane{} || q.lanes[a.Lane] < a.Lane.Width) && !slices.ContainsFunc(a.Step.Needs, open) && !slices.ContainsFunc(a.After, open)
}

func (q *queue) end(a plan.Action, done bool) {
	q.running--
	q.lanes[a.Lane]--
	q.done[a.Step.ID] = done
	q.resume()
}

// putOff takes an action back whose turn has not come.
func (q *queue) putOff(a plan.Action, why *plan.Later) {
	q.running--
	q.lanes[a.Lane]--
	if why.Lane != (plan.Lane{}) && why.Lane != a.Lane {
		a.Lane = why.Lane
		q.pending = append(q.pending, a)
		return
	}
	q.later = append(q.later, a)
	q.again = time.After(why.Again)
}

// resume lets postponed actions try again.
func (q *queue) resume() {
	q.pending = append(q.later, q.pending...)
	q.later, q.again = nil, nil
}

// retry resumes those postponed actions whose lane has room. The others go on waiting for the action that runs there,
// because two slow ones would otherwise take turns for ever, ahead of the one that they wait for.
func (q *queue) retry() {
	blocked := slices.DeleteFunc(slices.Clone(q.later), q.ready)
	q.later = slices.DeleteFunc(q.later, func(a plan.Action) bool { return !q.ready(a) })
	q.resume()
	q.later = blocked
}

// rest are the actions that were never done.
func (q *queue) rest() []plan.Action { return append(q.later, q.pending...) }
