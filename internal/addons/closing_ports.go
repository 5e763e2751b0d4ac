package addons

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/object"
	"bastide/internal/addons/ports"
	"bastide/internal/addons/profile"
	"bastide/internal/kube"
	"bastide/internal/plan"
)

// closing names the Services and pods whose ports a change of Cilium closes.
func (l *Layer) closing(ctx context.Context, api *kube.Client, cilium addOn, known plan.Known) ([]string, error) {
	i := slices.IndexFunc(cilium.objects, func(o *kube.Object) bool {
		return object.RefOf(o) == object.NewRef("v1", "ConfigMap", "kube-system", ports.ConfigName)
	})
	if i < 0 || !l.Estate.HasMetal() {
		return nil, nil
	}
	data, _, _ := unstructured.NestedStringMap(cilium.objects[i].Object, "data")
	have, err := ports.ReadAgents(ctx, api, l.Estate)
	if err != nil || have.Overridden != "" || !ports.Closes(have, ports.AgentsOf(l.Estate, data)) {
		return nil, err
	}
	claims, err := ports.ReadClaims(ctx, api)
	return ports.Metal{Estate: l.Estate, Public: profile.PublicAddresses(l.Estate, known)}.Closing(claims), err
}
