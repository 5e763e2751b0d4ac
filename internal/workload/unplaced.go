package workload

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/outcome/words"
	"bastide/internal/workload/spread"
)

// Unplaced is a workload that has had pods without a node since a drain.
type Unplaced struct {
	problem.Problem
	Name     string // NAMESPACE/NAME
	Expected bool   // the plan has named it, or it is a placeholder or a tenant's
}

// Unplaced lists such workloads. It only reads.
func (dr *Drainer) Unplaced(ctx context.Context) ([]Unplaced, error) {
	api, err := dr.Connect()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	return dr.unplaced(ctx, api)
}

func (dr *Drainer) unplaced(ctx context.Context, api *kube.Client) (all []Unplaced, _ error) {
	notes, err := storedNotes(ctx, api)
	if err != nil || len(notes) == 0 {
		return nil, err
	}
	counts := newCensus(api)
	if err := counts.readNodes(ctx); err != nil {
		return nil, err
	}
	tenants, err := dr.ReadTenants(ctx, api)
	if err != nil {
		return nil, err
	}

	for _, node := range slices.Sorted(maps.Keys(notes)) {
		_, inFile := dr.node(node)
		for _, m := range notes[node].Workloads {
			state, err := counts.placement(ctx, m, "")
			if err != nil {
				return nil, err
			}
			if state.unplaced == 0 || (m.Pinned > 0 && counts.withheld(ctx, m.workload, "") >= state.unplaced) {
				continue // no new node helps a pod whose local volume is lost
			}

			expected := (m.planned() && !inFile) || state.expendable || tenants.Limited(m.Namespace)
			if i := slices.IndexFunc(all, func(u Unplaced) bool { return u.Subject == m.String() }); i >= 0 {
				all[i].Expected = all[i].Expected && expected
				continue
			}
			all = append(all, Unplaced{Name: m.path(), Expected: expected, Problem: state.problem(m.workload, node)})
		}
	}
	return all, nil
}

// awaitScheduler gives the pods of earlier drains some time to find new nodes, so that the result does not name them.
func (dr *Drainer) awaitScheduler(ctx context.Context, api *kube.Client) error {
	return dr.Limits.Until(ctx, min(schedulerTime, dr.Limits.Drain), func(ctx context.Context) (bool, error) {
		if left, _ := dr.unplaced(ctx, api); len(left) > 0 { // the result reads them again, and reports an error
			return false, nil
		}
		return true, nil
	}, func(time.Duration) error { return nil })
}

// placement says whether as many pods of a workload have a node as before a drain.
type placement struct {
	short    bool   // fewer have one
	unplaced int    // if so: the pods that no node takes
	why      string // usually the scheduler's reason

	expendable bool // they have a negative priority, as the placeholders of an autoscaler do
}

// placement does not count the pods on the node that is leaving, if one is named.
func (s *census) placement(ctx context.Context, m notedWorkload, leaving string) (state placement, _ error) {
	pods, err := s.podsOf(ctx, m.workload)
	runsElsewhere := func(p core.Pod) bool { return reason.Ready(p) && p.Spec.NodeName != leaving }
	placed := 0
	for _, p := range pods {
		node := p.Spec.NodeName
		_, exists := s.nodes[node]
		switch {
		case (pod{p}).awaitsDeletion(leaving, s.known):
		case node == "" && spread.HasOwnRule(p.Namespace, p.Spec) && slices.ContainsFunc(pods, runsElsewhere):
			// It waits for a second node, or for the plan that shrinks the estate to remove its rule.
		case (pod{p}).unschedulable():
			state.unplaced++
			state.why = reason.NoNode(p)
			state.expendable = p.Spec.Priority != nil && *p.Spec.Priority < 0
		case !(pod{p}).placed(), node == leaving:
		case exists:
			placed++
		case (pod{p}).namesNode():
			state.unplaced++
			state.why = "its nodeName is " + node
		}
	}

	if err != nil || placed >= max(m.Ready, m.Placed) {
		return placement{}, err
	}
	state.short = true
	return state, nil
}

func (p placement) sentence(w workload) string {
	return fmt.Sprintf("%s has %s without a node", w, words.Count(p.unplaced, "pod"))
}

func (p placement) problem(w workload, drained string) problem.Problem {
	return problem.Problem{Cause: problem.WorkloadUnplaced, Subject: w.String(),
		What: p.sentence(w) + " after the drain of " + drained, Why: p.why,
		Advice: advice.Sayf("add a suitable node to the file and run `%s`, or scale the workload down", advice.Up())}
}
