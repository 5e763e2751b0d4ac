package addons

import (
	"context"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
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
