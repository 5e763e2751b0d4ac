package twin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube/reason"
	"bastide/internal/ui"
	"bastide/internal/workload"
)

// parkingNode does not exist. Unschedulable pods are bound to it, so that they take no room that a trial frees.
const parkingNode = "parked.twin.invalid"

// Trial says which running pods are replaced to see whether their successors get a node.
type Trial struct {
	// Last allows all. Before another event, only doubtful pods are replaced, so that it finds the rest where they were.
	Last bool
	// Since is when the rules for placement last changed. The scheduler has judged younger pods already.
	Since time.Time
	// Before is the state before the event, if there was one.
	Before *State
}

// rescheduler asks the scheduler about one pod at a time, so that each has at least the room of its predecessor.
type rescheduler struct {
	*Cluster
	Trial
	state    *State
	replaced bool // at least one pod
}

// Reschedule notes in a state which workloads get no node for their next pod, or no ready pod. It returns what it
// could not judge.
func (c *Cluster) Reschedule(ctx context.Context, s *State, trial Trial) (unjudged []ui.NotChecked, _ error) {
	r := &rescheduler{Cluster: c, Trial: trial, state: s}
	idle := slices.DeleteFunc(s.keys(), func(k key) bool { return !s.workloads[k].idle(k) })
	running := slices.DeleteFunc(s.keys(), func(k key) bool { return s.workloads[k].idle(k) })

	for _, k := range slices.Concat(idle, running) { // replacements may spread pods into the room that idle ones need
		w := s.workloads[k]
		why, err := r.try(ctx, k, w)
		if errors.Is(err, errNoVerdict) {
			unjudged = append(unjudged, ui.NotChecked{What: "the next pod of " + k.String(),
				Why: cmp.Or(withoutPodName(reason.OfController(ctx, c.api, w.controller)), err.Error())})
		} else if err != nil {
			return nil, fmt.Errorf("trying the next pod of %s: %w", k, err)
		}
		w.restart.placement = cmp.Or(why, w.restart.placement)
	}
	if !r.replaced {
		return unjudged, nil
	}

	if err := errors.Join(r.parkPending(ctx), r.unpark(ctx)); err != nil {
		return nil, err
	}
	now, err := r.Settle(ctx, s)
	if err != nil {
		return nil, err
	}
	s.noteStalled(now)
	return append(unjudged, Comparison{Before: s, After: now}.Shrunk()...), nil
}

// noteStalled notes the workloads whose new pods have a node in a later state, and yet have not become ready.
func (s *State) noteStalled(later *State) {
	stalled := func(p core.Pod) bool {
		return p.Spec.NodeName != "" && !later.strands(p) && p.DeletionTimestamp == nil && !reason.Ready(p)
	}
	for k, w := range s.workloads {
		now := later.workloads[k]
		if now != nil && w.restart.placement == "" && now.lacksPods(w) && slices.ContainsFunc(now.pods, stalled) {
			w.restart.start = "its new pod does not become ready: " + now.cause
		}
	}
}

// try returns the reason why a new pod of a workload gets no node, or nothing if it gets one.
func (r *rescheduler) try(ctx context.Context, k key, w *status) (string, error) {
	next, has := w.nextPod(k)
	switch {
	case !has || w.controller == nil:
		return "", nil
	case r.Before != nil && w.lacksPods(r.Before.workloads[k]): // that is a finding already
		return "", nil
	case r.Before != nil && w.lostSupplies(k, r.Before) != "": // so is that
		return "", nil
	case k.kind == kindDaemonSet:
		return r.state.untoleratedTaint(w), nil
	case next.Spec.NodeName != "" && !r.state.nodes[next.Spec.NodeName].Ready:
		return "its nodeName is " + next.Spec.NodeName + ", which is gone or not Ready", nil
	case w.restart.admission != "" || w.restart.reference != "" || next.Spec.NodeName != "":
		return "", nil
	case next.Spec.SchedulerName != core.DefaultSchedulerName:
		if slices.ContainsFunc(w.pods, r.misplaced) {
			return "", fmt.Errorf("%w, because %s does not run on a twin", errNoVerdict, next.Spec.SchedulerName)
		}
		return "", nil
	case w.idle(k):
		return r.probe(ctx, k, next)
	}
	return r.replacePods(ctx, k, w)
}

// replacePods begins with the highest number, because a StatefulSet creates a pod only while the lower ones are ready.
func (r *rescheduler) replacePods(ctx context.Context, k key, w *status) (string, error) {
	pods := slices.SortedFunc(slices.Values(w.pods), func(a, b core.Pod) int {
		return cmp.Or(len(b.Name)-len(a.Name), cmp.Compare(b.Name, a.Name))
	})

	proven := map[string]bool{} // nodes that have taken a new pod of the same controller
	for _, old := range pods {
		owner := string(metav1.GetControllerOf(&old).UID)
		if !r.selects(old) || (proven[owner+old.Spec.NodeName] && k.kind != kindStatefulSet) {
			continue
		}

		successor, err := r.replace(ctx, old)
		if err != nil {
			return "", err
		}
		if successor.Spec.NodeName == "" { // put it back, because the real pod still runs
			return reason.NoNode(successor), r.bind(ctx, successor, old.Spec.NodeName)
		}
		proven[owner+successor.Spec.NodeName] = true
	}
	return "", nil
}

func (r *rescheduler) selects(p core.Pod) bool {
	if !reason.Ready(p) || r.state.strands(p) || p.CreationTimestamp.After(r.Since) {
		return false
	}
	return r.Last || dependsOnPods(p.Spec) || r.misplaced(p)
}

// misplaced reports whether the labels or taints of a pod's node no longer admit it.
func (r *rescheduler) misplaced(p core.Pod) bool {
	return p.Spec.NodeName != "" && !workload.Fits(p, r.state.nodes[p.Spec.NodeName])
}

// dependsOnPods reports whether a pod can lose the right to its node when other pods come or go.
func dependsOnPods(spec core.PodSpec) bool {
	a := spec.Affinity
	if a != nil && a.PodAffinity != nil && len(a.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution) > 0 {
		return true
	}
	return slices.ContainsFunc(spec.TopologySpreadConstraints, func(c core.TopologySpreadConstraint) bool {
		return c.WhenUnsatisfiable == core.DoNotSchedule
	})
}

// replace deletes a pod, and returns its successor once the scheduler has decided.
func (r *rescheduler) replace(ctx context.Context, old core.Pod) (core.Pod, error) {
	r.replaced = true
	if err := r.parkPending(ctx); err != nil {
		return core.Pod{}, err
	}
	siblings, err := r.siblingsOf(ctx, old)
	if err != nil {
		return core.Pod{}, err
	}
	existed := func(p core.Pod) bool {
		return slices.ContainsFunc(siblings, func(s core.Pod) bool { return s.UID == p.UID })
	}
	if !existed(old) { // it was preempted, and parkPending has judged its successor
		return old, nil
	}

	if err := r.deletePod(ctx, old); err != nil {
		return core.Pod{}, err
	}
	return awaitScheduler(ctx, func() ([]core.Pod, error) {
		now, err := r.siblingsOf(ctx, old)
		return slices.DeleteFunc(now, existed), err
	})
}

// parkPending takes the unschedulable pods out of the scheduler's queue. If the workload of one was whole before, the
// successor of another pod has preempted it.
func (r *rescheduler) parkPending(ctx context.Context) error {
	pending, err := r.podsOn(ctx, "")
	for _, p := range pending {
		if reason.NoNode(p) == "" {
			continue
		}

		k, _ := keyOf(p)
		placeholder := p.Spec.Priority != nil && *p.Spec.Priority < 0
		if w := r.state.workloads[k]; w != nil && w.ready >= w.wanted && !placeholder {
			judged, unread := r.awaitPod(ctx, p)
			w.restart.placement = cmp.Or(w.restart.placement, reason.NoNode(judged))
			err = errors.Join(err, unread)
		}
		err = errors.Join(err, r.bind(ctx, p, parkingNode))
	}
	return err
}

// unpark deletes the parked pods, so that their controllers create them again.
func (r *rescheduler) unpark(ctx context.Context) error {
	parked, err := r.podsOn(ctx, parkingNode)
	for _, p := range parked {
		err = errors.Join(err, r.deletePod(ctx, p))
	}
	return err
}
