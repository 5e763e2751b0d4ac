package addons

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// recordGenerated notes in the inventory which of its Secrets have values that the chart has made. An inventory without
// that record gets it only when no Secret is about to leave, because nothing tells about those.
func (r *rollout) recordGenerated() {
	if !IsApplication(r.Estate, r.name) {
		return
	}

	inFile := map[object.Ref]*kube.Object{}
	for _, o := range r.everything() {
		inFile[object.RefOf(o).Key()] = o
	}

	earlier := object.KeysOf(r.has.generated)
	all := []object.Ref{}
	for _, secret := range r.has.objects {
		switch o := inFile[secret.Key()]; {
		case secret.Kind != "Secret":
		case o == nil && r.has.generated == nil:
			return
		case o == nil && earlier[secret.Key()], o != nil && r.isRandom(o):
			all = append(all, secret)
		}
	}
	r.has.generated = all
}

// mayBeGenerated reports whether a Secret can have a value that its chart has made.
func (i inventory) mayBeGenerated(have *kube.Object) bool {
	if i.generated != nil {
		return object.KeysOf(i.generated)[object.RefOf(have).Key()]
	}

	ofChart := have.GetLabels()[object.ManagedBy] == "Helm" || have.GetLabels()["helm.sh/chart"] != ""
	return have.GetKind() == "Secret" && ofChart && have.GetAnnotations()[secretFields] == ""
}

// unlocksData says why a Secret stays, if it has a generated value and its namespace has a volume. After a rotation
// of the secrets bundle, nothing could make that value again.
func unlocksData(ctx context.Context, api *kube.Client, has inventory, have *kube.Object) (string, error) {
	if !has.mayBeGenerated(have) {
		return "", nil
	}

	volumes, err := api.List[core.PersistentVolume](ctx)
	if err != nil {
		return "", err
	}

	if slices.ContainsFunc(volumes, func(v core.PersistentVolume) bool {
		return v.Spec.ClaimRef != nil && v.Spec.ClaimRef.Namespace == have.GetNamespace()
	}) {
		return "a volume of its namespace may need the password that its chart has generated", nil
	}
	return "", nil
}
