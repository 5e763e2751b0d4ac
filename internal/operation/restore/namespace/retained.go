package namespace

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
)

// boundPolicyAnnotation has the reclaim policy that a reserved volume gets when it is bound. The driver would delete it
// if it got Delete while its phase is still Released.
const boundPolicyAnnotation = "bastide/policy-when-bound"

func asVolume(o *kube.Object) *core.PersistentVolume {
	v := &core.PersistentVolume{}
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, v) // the API server has checked it
	return v
}

// waitsFor says that a PersistentVolume can go to a missing claim, and that no other claim has it.
func waitsFor(v *core.PersistentVolume, claim *kube.Object) bool {
	ref := v.Spec.ClaimRef
	free := ref == nil || (ref.Namespace == claim.GetNamespace() && ref.Name == claim.GetName())
	return v.DeletionTimestamp == nil && free && reclaim.Recoverable(v)
}

// considerRetained decides whether a claim gets its old volume, which the cluster still has.
func (s *Survey) considerRetained(ctx context.Context, c *claim, v *core.PersistentVolume) error {
	inPoint := s.Data[c.GetName()].State.Usable()
	if inPoint && s.Lost != nil && !slices.Contains(s.Content.named, v.Name) {
		if lost, err := s.Lost(ctx, HandleOf(v)); lost || err != nil {
			return err
		}
	}

	leftOnPurpose := v.Annotations[replacedAnnotation] != "" || (s.FromPoint && inPoint)
	c.retained = waitsFor(v, c.Object) && !leftOnPurpose
	return nil
}

// reserveRetained looks at the volume again, because another claim can have taken it since the plan.
func (s *Survey) reserveRetained(ctx context.Context, c claim) error {
	waits := false
	err := edit(ctx, s.API, volumesURI+"/"+c.old.Name, func(v *core.PersistentVolume) {
		if waits = waitsFor(v, c.Object); !waits {
			return
		}

		if policy := reclaim.PolicyInUse(v); policy != retain {
			metav1.SetMetaDataAnnotation(&v.ObjectMeta, boundPolicyAnnotation, string(policy))
		}
		reclaim.Unmark(v)
		delete(v.Annotations, replacesAnnotation) // that was of an earlier restore
		v.Spec.PersistentVolumeReclaimPolicy = retain
		v.Spec.ClaimRef = reservation(s.name(), c.GetName())
	})

	if unlessGone(err) == nil && !waits {
		return outcome.Fail("the claim "+c.GetName()+" cannot get its retained volume "+c.old.Name,
			"that was deleted, changed or given to another claim meanwhile", "run the command again for a new plan")
	}
	return err
}

// finishClaim waits until a claim has its volume, and gives that its own reclaim policy again.
func (s *Survey) finishClaim(ctx context.Context, c claim, created *kube.Object) error {
	if err := awaitBound(ctx, s.API, created, s.volumeName(c)); err != nil || !c.retained {
		return err
	}

	return edit(ctx, s.API, volumesURI+"/"+c.old.Name, func(v *core.PersistentVolume) {
		if policy := v.Annotations[boundPolicyAnnotation]; policy != "" && v.Status.Phase == core.VolumeBound {
			v.Spec.PersistentVolumeReclaimPolicy = core.PersistentVolumeReclaimPolicy(policy)
		}
		delete(v.Annotations, boundPolicyAnnotation)
	})
}
