package workload

import (
	"context"
	"slices"
	"strings"
	"time"

	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// PlacementCheck is the name with which a user lets a node be deleted although pods fit nowhere else.
const PlacementCheck = "placement"

// schedulerTime is how long a pod has to be unschedulable to count. The scheduler's backoff is at most ten seconds.
const schedulerTime = 30 * time.Second

// Scope is what a plan does to the set of nodes.
type Scope struct {
	Deleted   []string // nodes
	Returning []string // those of them that come back in the same zone, with the same type
	AddsNodes bool     // before it deletes any
}

// ScopeOf finds the nodes that a plan deletes and adds.
func (dr *Drainer) ScopeOf(p plan.Plan) (s Scope) {
	for _, a := range p.Having(plan.Delete) {
		if removed, is := a.Step.Spec.(blueprint.RemovedNode); is {
			s.Deleted = append(s.Deleted, removed.Node)
			if dr.returnsUnchanged(removed) {
				s.Returning = append(s.Returning, removed.Node)
			}
		}
	}

	s.AddsNodes = slices.ContainsFunc(p.Having(plan.Create), func(a plan.Action) bool {
		return a.Step.Kind == blueprint.KindMachine && !slices.Contains(s.Deleted, a.Step.Node)
	})
	return s
}

func (dr *Drainer) returnsUnchanged(removed blueprint.RemovedNode) bool {
	next, inFile := dr.node(removed.Node)
	return inFile && !slices.ContainsFunc(removed.Parts, func(part blueprint.RemovedPart) bool {
		switch old := part.Spec.(type) {
		case blueprint.Server:
			return old.Zone != next.Zone || !strings.EqualFold(old.Type, next.Type)
		case blueprint.MetalServer:
			return old.Zone != next.Zone || !strings.EqualFold(old.Type, next.Type)
		}
		return false
	})
}

// consent says which workloads the user has agreed to leave without a node.
type consent struct {
	Scope
	named  []string // by the plan, as NAMESPACE/NAME
	forced bool     // all, because PlacementCheck is skipped
}

// Expect tells the drainer, before the first step, which plan the user has confirmed and which checks are skipped.
func (dr *Drainer) Expect(p plan.Plan, skipped []string) {
	dr.consent = consent{Scope: dr.ScopeOf(p), forced: slices.Contains(skipped, PlacementCheck)}
	for _, a := range p.Having(plan.Delete) {
		dr.consent.named = append(dr.consent.named, a.Stranded...)
	}
}

// mark stores the consent in the note about a workload, for the drains of other nodes and for status. It replaces
// that of an interrupted run, whose plan may have been another.
func (c consent) mark(node string, m notedWorkload) notedWorkload {
	if slices.Contains(c.Deleted, node) {
		m.Planned = slices.Contains(c.named, m.path())
		m.Forced = c.forced
	}
	return m
}

// removal keeps a node from being deleted while its drain has left pods without a node, unless the user has agreed.
type removal struct {
	drainer *Drainer
	api     *kube.Client
	node    string
	placed  map[workload]int // the pods with a node before the drain, in the whole cluster
	emptied time.Time        // when the last pod had left
	since   time.Time        // when such pods were first seen; zero if there are none
}

// beginRemoval counts the pods before a drain. It returns nil if they cannot move yet, or get the same node back.
func (dr *Drainer) beginRemoval(ctx context.Context, api *kube.Client, k kube.Node) (*removal, error) {
	if !k.Ready || dr.Restoring || slices.Contains(dr.consent.Returning, k.Name) {
		return nil, nil
	}

	var pods []pod
	var unread error
	err := dr.Limits.Until(ctx, dr.Limits.Drain, func(ctx context.Context) (bool, error) {
		pods, unread = api.ListAs[pod](ctx, kube.Pods)
		if unread != nil {
			return false, nil
		}
		return true, nil
	}, func(time.Duration) error {
		return outcome.Fail(k.Name+" was not emptied: the Kubernetes API did not answer", "", dr.again()).Because(unread)
	})

	r := &removal{drainer: dr, api: api, node: k.Name, placed: map[workload]int{}}
	for _, p := range pods {
		if w, has := workloadOf(p); has && p.placed() && !p.stays() {
			r.placed[w]++
		}
	}
	if err != nil {
		return nil, err
	}

	return r, r.note(ctx, slices.DeleteFunc(pods, func(p pod) bool {
		return p.Spec.NodeName != k.Name || !p.placed() || reason.Ready(p.Pod) // the drain notes the ready ones
	}))
}

// noteDisplaced adds the workloads with a pending pod to the node's note. An evicted pod can preempt one on another
// node.
func (r *removal) noteDisplaced(ctx context.Context) error {
	pending, err := podsOn(ctx, r.api, "")
	if err != nil {
		return err
	}
	return r.note(ctx, pending)
}

// note adds the workloads of some pods to the node's note, with their counts from before the drain.
func (r *removal) note(ctx context.Context, pods []pod) error {
	notes, err := r.drainer.notes.read(ctx, r.api)
	if err != nil {
		return err
	}

	note := notes[r.node]
	all := slices.Clone(note.Workloads)
	for _, p := range pods {
		w, _ := workloadOf(p)
		if r.placed[w] == 0 {
			continue
		}

		i := slices.IndexFunc(all, func(m notedWorkload) bool { return m.workload == w })
		if i < 0 {
			i = len(all)
			all = append(all, notedWorkload{workload: w})
		}
		all[i].Placed = max(all[i].Placed, r.placed[w])
	}
	for i, m := range all {
		all[i] = r.drainer.consent.mark(r.node, m)
	}

	if !slices.Equal(all, note.Workloads) {
		if len(note.Workloads) == 0 {
			note.At = time.Now().UTC().Truncate(time.Second)
		}
		note.Workloads = all
		_ = r.drainer.notes.write(ctx, r.api, r.node, note) // this run knows the note even if the cluster refuses it
	}
	return nil
}

// awaitsScheduler reports whether a workload may still get an unschedulable pod for one that was not ready. No other
// wait covers the time until its controller and the scheduler have acted.
func (r *removal) awaitsScheduler(m notedWorkload, state placement) bool {
	return r != nil && state.short && m.Placed > m.Ready && time.Since(r.emptied) < schedulerTime
}

// overdue reports whether pods have been without a node for too long. New nodes get the whole time of the wait,
// because their drivers for volumes and devices start after they are Ready.
func (r *removal) overdue(unplaced []string) bool {
	switch {
	case len(unplaced) == 0:
		r.since = time.Time{}
		return false
	case r.since.IsZero():
		r.since = time.Now()
	}
	return !r.drainer.consent.AddsNodes && time.Since(r.since) >= schedulerTime
}

func (r *removal) refusal(unplaced []string) error {
	force := advice.Up("--skip-check", PlacementCheck)
	if _, replaced := r.drainer.node(r.node); replaced {
		force = advice.Bastide("node", "replace", advice.Env, r.node, "--skip-check", PlacementCheck)
	}
	return outcome.Fail(r.node+" is not deleted: some pods fit on no other node", strings.Join(unplaced, "\n"),
		advice.Sayf("undo your edit of the file, or make room for these pods, and %s; "+
			"to delete the node anyway, run `%s`", r.drainer.again(), force))
}
