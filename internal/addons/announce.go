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
	return l.announce(ctx, known, estate.StorageName, profile.ServerList)
}

// AnnounceKubelets updates the list of what the kubelets' certificates may name.
func (l *Layer) AnnounceKubelets(ctx context.Context, known plan.Known) error {
	return l.announce(ctx, known, estate.KubeletCertificatesName, profile.KubeletList)
}

// announce applies one object of an add-on.
func (l *Layer) announce(ctx context.Context, known plan.Known, name, object string) error {
	all, err := l.read(ctx, known)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all, func(a addOn) bool { return a.name == name })
	if i < 0 {
		return nil
	}
	api, err := l.API()
	if err != nil {
		return err
	}
	defer api.Close()
	r := rollout{Layer: l, api: api, step: blueprint.ID(blueprint.KindAddOn, name), addOn: all[i]}
	return r.apply(ctx, slices.DeleteFunc(r.objects, func(o *kube.Object) bool { return o.GetName() != object }))
}
