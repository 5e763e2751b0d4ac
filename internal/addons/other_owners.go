package addons

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// Permission to write an object is no permission to delete it. One that Talos or an operator has created goes back to
// that owner when it leaves the file, whatever its annotations say.

// otherOwner says why an object stays with its owner. It is empty if it has none.
func otherOwner(have *kube.Object) string {
	owner := metav1.GetControllerOfNoCopy(have)
	switch {
	case kube.OfTalos(have):
		return "it is Talos's, and gets the version of Talos's manifests back, if they still have it"
	case owner != nil && !kube.AppliedOwners(have):
		return "it belongs to " + owner.Kind + " " + owner.Name + ", whose controller decides its values again"
	}
	return ""
}

// giveBack returns an object to its owner. Only Talos's version is known, so any other object keeps its values until
// its controller changes them.
func (r *rollout) giveBack(ctx context.Context, have *kube.Object) error {
	if !kube.OfTalos(have) || r.ReturnToTalos == nil || !appliedBefore(have) {
		return r.api.Disown(ctx, have, kube.Manager)
	}
	known, err := r.ReturnToTalos(ctx, r.api, have)
	switch {
	case err != nil:
		return err
	case !known:
		return r.api.Disown(ctx, have, kube.Manager)
	}
	_, err = r.api.Apply(ctx, object.RefOf(have).Object(), kube.Applying{}) // without the fields that only the file had
	return err
}
