package addons

import (
	"context"
	"slices"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// AnnounceServers tells an installed storage driver which servers the nodes have now. A new node needs that
// before it joins: the driver's pod mounts its entry as a subPath, which Kubernetes never updates.
func (l *Layer) AnnounceServers(ctx context.Context, known plan.Known) error {
	all, err := l.read(ctx, known)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all, func(a addOn) bool { return a.name == estate.StorageName })
	if i < 0 {
		return nil
	}
	api, err := l.API()
	if err != nil {
		return err
	}
	defer api.Close()
	r := rollout{Layer: l, api: api, step: blueprint.ID(blueprint.KindAddOn, estate.StorageName), addOn: all[i]}
	return r.apply(ctx, slices.DeleteFunc(r.objects, func(o *kube.Object) bool { return o.GetName() != profile.ServerList }))
}
