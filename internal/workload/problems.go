package workload

import (
	"context"
	"fmt"
	"slices"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"

	core "k8s.io/api/core/v1"
)

// StuckBudgets finds PodDisruptionBudgets that never let a pod go. They hold up every upgrade and every reboot.
func (dr *Drainer) StuckBudgets(ctx context.Context) ([]problem.Problem, error) {
	api, err := dr.Connect()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	state, err := dr.readBudgets(ctx, api)
	if err != nil {
		return nil, err
	}
	return dr.stuckBudgets(state), nil
}

func (dr *Drainer) stuckBudgets(state budgetState) (out []problem.Problem) {
	if len(dr.Nodes) == 1 && dr.Nodes[0].IsControlPlane() { // it reboots without a drain
		return nil
	}

	for _, b := range state.budgets {
		if !b.blocksDrain(len(dr.Candidates)) {
			continue
		}
		fix := advice.Sayf("%s", b.deletion())
		if i := slices.IndexFunc(state.pods, b.covers); i >= 0 {
			p := state.pods[i]
			if b.mayOpen(p, state.pods, dr.candidatesFor(p.Spec.NodeName)) {
				continue
			}
			fix = advice.Say(b.operatorSetting(p)).Or(fix)
		}
		why := fmt.Sprintf("it wants %d of %d pods healthy, so they never leave a node that reboots or is upgraded",
			b.Status.DesiredHealthy, b.Status.ExpectedPods)
		fix = advice.Sayf("%s\n           or keep it%s", fix, b.remedy())
		fix = fix.And(state.tenants.timeoutAdvice(b.Metadata.Namespace))
		out = append(out, problem.Problem{What: "the PodDisruptionBudget " + b.String(), Why: why, Advice: fix})
	}
	return out
}

// CordonedNodes finds nodes of the estate that take no new pods.
func (dr *Drainer) CordonedNodes(ctx context.Context) ([]problem.Problem, error) {
	api, err := dr.Connect()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	items, err := api.List[core.Node](ctx)
	if err != nil {
		return nil, err
	}
	var out []problem.Problem
	for _, item := range items {
		n := kube.NodeOf(item)
		if _, inFile := dr.node(n.Name); inFile && !n.Schedulable && !n.CordonedByTalos() {
			out = append(out, problem.Problem{
				What:   "node " + n.Name + " takes no new pods",
				Why:    Cordoner(n) + " cordoned it",
				Advice: advice.Sayf("to undo that: %s", uncordonCommand(n.Name)),
			})
		}
	}
	return out, nil
}
