package operation

import (
	"context"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/session"
	"bastide/internal/talos"
)

// rejoining extends the step that waits for the nodes, so that it also finishes the rejoining of nodes with new
// servers. The add-ons after that step might need their volumes.
func rejoining(v *session.Survey, cluster run.Executor) run.Func {
	return func(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
		seen, err := cluster.Apply(ctx, a, known)
		if err != nil {
			return seen, err
		}

		nodes, _ := seen.Spec.(blueprint.KubernetesNodes)
		if len(nodes.Rejoining) == 0 {
			return seen, nil
		}

		announce := func(ctx context.Context) error {
			if !manages(v.Live, estate.StorageName) {
				return nil
			}
			return v.AddOns.AnnounceServers(ctx, known)
		}
		if err := talos.FinishRejoining(ctx, v.Cluster, nodes.Rejoining, announce); err != nil {
			return plan.Observed{}, err
		}

		return cluster.Apply(ctx, a, known) // kubelets have restarted
	}
}
