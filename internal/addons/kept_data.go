package addons

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
)

// recordGenerated notes in the inventory which of its Secrets have values that the chart has made. An inventory without
// that record gets it only when no Secret is about to leave, because nothing tells about those.
func (r *rollout) recordGenerated() {
	if !IsApplication(r.Estate, r.name) {
		return
	}

	inFile := map[ref]*kube.Object{}
	for _, o := range r.everything() {
		inFile[refOf(o).key()] = o
	}

	earlier := keysOf(r.has.generated)
	all := []ref{}
	for _, secret := range r.has.objects {
		switch o := inFile[secret.key()]; {
		case secret.Kind != "Secret":
		case o == nil && r.has.generated == nil:
			return
		case o == nil && earlier[secret.key()], o != nil && r.isRandom(o):
			all = append(all, secret)
		}
	}
	r.has.generated = all
}

// mayBeGenerated reports whether a Secret can have a value that its chart has made.
func (i inventory) mayBeGenerated(have *kube.Object) bool {
	if i.generated != nil {
		return keysOf(i.generated)[refOf(have).key()]
	}

	ofChart := have.GetLabels()[managedBy] == "Helm" || have.GetLabels()["helm.sh/chart"] != ""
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
