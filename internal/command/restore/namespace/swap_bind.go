package namespace

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
)

// newClaim returns the old claim without what Kubernetes had assigned to it. It keeps the spec, because no later apply
// could change that.
func (x *exchange) newClaim() *core.PersistentVolumeClaim {
	old := x.note.Claim.DeepCopy()
	maps.DeleteFunc(old.Annotations, func(key, _ string) bool {
		return strings.HasPrefix(key, "pv.kubernetes.io/") || strings.HasPrefix(key, "volume.kubernetes.io/") ||
			key == "volume.beta.kubernetes.io/storage-provisioner"
	})
	old.Spec.VolumeName = x.target
	return &core.PersistentVolumeClaim{Spec: old.Spec, ObjectMeta: metav1.ObjectMeta{Name: x.Claim, Labels: old.Labels,
		Annotations: old.Annotations, OwnerReferences: old.OwnerReferences}}
}

// bind creates the claim, unless a controller was faster, and ends its swap.
func (s *SwapSurvey) bind(ctx context.Context, x *exchange) error {
	steps := []func(context.Context, *exchange) error{
		s.unbindOld, s.createClaim, s.awaitClaim, s.restoreMetadata, s.wakeStatefulSet, s.removeLostVolume,
	}
	for _, step := range steps {
		if err := step(ctx, x); err != nil {
			return err
		}
	}

	return s.editVolume(ctx, x.target, func(v *core.PersistentVolume) { reclaim.EndSwap(v, x.note) })
}

// unbindOld reserves the target again if it ended up bound to the old claim.
func (s *SwapSurvey) unbindOld(ctx context.Context, x *exchange) error {
	var live core.PersistentVolumeClaim
	if err := s.API.Get(ctx, s.claimURI(x.Claim), &live); unlessGone(err) != nil {
		return err
	}

	return s.editVolume(ctx, x.target, func(v *core.PersistentVolume) {
		if ref := v.Spec.ClaimRef; ref != nil && ref.UID == x.note.Claim.UID && ref.UID != live.UID {
			v.Spec.ClaimRef = reservation(s.Namespace, x.Claim)
		}
	})
}

// createClaim creates the new claim, unless it exists. It retries while a quota still counts the old claim, and returns
// the last refusal if that takes too long.
func (s *SwapSurvey) createClaim(ctx context.Context, x *exchange) (err error) {
	return pauses.Until(ctx, time.Minute, func(ctx context.Context) (bool, error) {
		err = s.API.Get(ctx, s.claimURI(x.Claim), &core.PersistentVolumeClaim{})
		if apierrors.IsNotFound(err) {
			err = s.API.Post(ctx, kube.PersistentVolumeClaims.In(s.Namespace).Path()+"?fieldManager="+creator, x.newClaim())
		}

		switch {
		case err == nil, apierrors.IsAlreadyExists(err):
			return true, nil
		case overQuota(err):
			return false, nil
		}
		return false, err
	}, func(time.Duration) error { return err })
}

func (s *SwapSurvey) awaitClaim(ctx context.Context, x *exchange) error {
	return awaitBound(ctx, s.API, reference("v1", "PersistentVolumeClaim", s.Namespace, x.Claim), x.target)
}

// restoreMetadata adds the old claim's labels and annotations to a claim that a controller has created. A claim that
// bastide has created gets its old field managers, without which the next server-side apply would end in conflicts.
func (s *SwapSurvey) restoreMetadata(ctx context.Context, x *exchange) error {
	wanted := x.newClaim()
	return edit(ctx, s.API, s.claimURI(x.Claim), func(c *core.PersistentVolumeClaim) {
		c.Labels = labels.Merge(wanted.Labels, c.Labels)
		c.Annotations = labels.Merge(wanted.Annotations, c.Annotations)
		c.Finalizers = slices.DeleteFunc(c.Finalizers, func(f string) bool { return f == swapFinalizer })

		own := slices.ContainsFunc(c.ManagedFields, func(f metav1.ManagedFieldsEntry) bool { return f.Manager == creator })
		if own && len(x.note.Claim.ManagedFields) > 0 {
			c.ManagedFields = x.note.Claim.ManagedFields
		}
	})
}

// wakeStatefulSet ends the back-off of a controller that could not create a pod while the claim was being deleted. It
// does not watch claims.
func (s *SwapSurvey) wakeStatefulSet(ctx context.Context, x *exchange) error {
	set, _ := s.have.templateOf(x.Claim)
	if set == "" {
		return nil
	}

	for _, value := range []*string{&x.Claim, nil} { // set an annotation, and remove it again
		change := map[string]metadataPatch{"metadata": {Annotations: map[string]*string{reclaim.SwapAnnotation: value}}}
		if err := s.API.PatchAs(ctx, manager, kube.StatefulSets.In(s.Namespace).Named(set), change); err != nil &&
			!kube.Refused(err) {
			return unlessGone(err)
		}
	}
	return nil
}

// removeLostVolume deletes a PersistentVolume without a volume. Its policy is Retain, so Scaleway gets no call.
func (s *SwapSurvey) removeLostVolume(ctx context.Context, x *exchange) error {
	if !x.lost {
		return nil
	}
	return s.API.Delete(ctx, kube.PersistentVolumes.Named(x.before))
}
