package operation

import (
	"context"
	"slices"

	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/session"
)

// startsReleased reports whether a plan starts a worker that maintain has powered off. That worker may still be dead.
// So it starts first, and the next survey leaves it out if it does not answer.
func startsReleased(v *Survey) bool {
	if v.Cluster == nil || v.Request.Recovery != nil {
		return false
	}

	return slices.ContainsFunc(v.Planned.Having(plan.Update), func(a plan.Action) bool {
		node := v.Cluster.Vitals(a.Step.Node).Node
		return a.Step.Kind == blueprint.KindPower && node != nil && kube.Released(node)
	})
}

// starting lets the volumes leave a node that is out of service before its server starts. A restore does not wait,
// because it replaces the Kubernetes that has the taint.
func (s Env) starting(v *session.Survey, cloud run.Executor) run.Func {
	return func(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
		node := v.Cluster.Vitals(a.Step.Node).Node
		if node != nil && kube.OutOfService(node) && v.Request.Recovery == nil {
			say := func(text string) { s.Say(a.Step.ID, text) }
			if err := v.Cluster.Drainer.PrepareStart(ctx, a.Step.Node, say); err != nil {
				return plan.Observed{}, err
			}
		}
		return cloud.Apply(ctx, a, known)
	}
}
