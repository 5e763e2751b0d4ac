package addons

import (
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/workload/spread"
)

// Settle waits for the add-ons that came before the nodes, because they were ready while some
// nodes were still missing.
func (l *Layer) Settle(ctx context.Context, known plan.Known) error {
	if !slices.ContainsFunc(l.Estate.Profiles(), func(p estate.Profile) bool { return p.First }) {
		return nil
	}
	all, err := l.read(ctx, known)
	if err != nil {
		return err
	}
	api, err := l.API()
	if err != nil {
		return err
	}
	defer api.Close()
	for _, p := range l.Estate.Profiles() {
		i := slices.IndexFunc(all, func(a addOn) bool { return a.name == p.Name })
		if !p.First || i < 0 {
			continue
		}
		r := rollout{Layer: l, api: api, step: blueprint.ID(blueprint.KindAddOn, p.Name), addOn: all[i]}
		if err := r.await(ctx, all[i].objects); err != nil {
			return err
		}
	}
	return nil
}

// forSecondPods is how long AwaitSpread waits.
const forSecondPods = time.Minute

// AwaitSpread gives the pods that have waited for a node the time to start on it. It never fails for their sake,
// because a broken component must not block the repair of a node. The next plan shows such a component.
func (l *Layer) AwaitSpread(ctx context.Context) error {
	api, err := l.API()
	if err != nil {
		return err
	}
	defer api.Close()

	// The only errors are the end of the time and that of ctx.
	_ = wait.PollUntilContextTimeout(ctx, time.Second, forSecondPods, true, func(ctx context.Context) (bool, error) {
		starting, err := spread.Starting(ctx, api, l.Estate)
		return err == nil && !starting, nil
	})
	return ctx.Err()
}
