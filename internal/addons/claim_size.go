package addons

import (
	"fmt"
	"slices"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// growClaims says how the claims of a StatefulSet get the size of its new templates. It is empty if none is larger.
func growClaims(o, have *kube.Object) (do advice.Advice) {
	next := typed[apps.StatefulSet](o)
	old := typed[apps.StatefulSet](have)
	var first int32
	if old.Spec.Ordinals != nil {
		first = old.Spec.Ordinals.Start
	}

	for _, template := range next.Spec.VolumeClaimTemplates {
		size := template.Spec.Resources.Requests.Storage()
		grows := slices.ContainsFunc(old.Spec.VolumeClaimTemplates, func(t core.PersistentVolumeClaim) bool {
			return t.Name == template.Name && t.Spec.Resources.Requests.Storage().Cmp(*size) < 0
		})
		if !grows || old.Spec.Replicas == nil {
			continue
		}

		patch := advice.Kubectl("patch", "pvc", "--namespace", old.Namespace)
		for i := range max(*old.Spec.Replicas, 1) {
			patch = patch.With(fmt.Sprintf("%s-%s-%d", template.Name, old.Name, first+i))
		}
		patch = patch.With("--patch", fmt.Sprintf(`{"spec":{"resources":{"requests":{"storage":%q}}}}`, size))
		do = do.And(advice.Sayf("to grow them too, run `%s`", patch))
	}
	return do
}

// keepClaimSize names the size of a claim that has grown beyond the file's. It is empty for all other objects.
func keepClaimSize(o, have *kube.Object) advice.Advice {
	if o.GetKind() != "PersistentVolumeClaim" || have == nil {
		return advice.Advice{}
	}

	present := typed[core.PersistentVolumeClaim](have).Spec.Resources.Requests.Storage()
	if typed[core.PersistentVolumeClaim](o).Spec.Resources.Requests.Storage().Cmp(*present) >= 0 {
		return advice.Advice{}
	}
	return advice.Say("a claim cannot shrink, so write its present size " + present.String() + " into the add-on")
}

// typed converts an object as far as it fits the type, which is enough for advice.
func typed[T apps.StatefulSet | core.PersistentVolumeClaim](o *kube.Object) *T {
	into := new(T)
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, into)
	return into
}
