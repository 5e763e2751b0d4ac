package namespace

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
)

func asVolume(o *kube.Object) *core.PersistentVolume {
	v := &core.PersistentVolume{}
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, v) // the API server has checked it
	return v
}

// waitsFor reports whether a PersistentVolume can be given to a missing claim, and belongs to no other claim.
func waitsFor(v *core.PersistentVolume, claim *kube.Object) bool {
	ref := v.Spec.ClaimRef
	free := ref == nil || (ref.Namespace == claim.GetNamespace() && ref.Name == claim.GetName())
	return v.DeletionTimestamp == nil && free && reclaim.Recoverable(v)
}

func noDisk(volume string) string {
	return "no node offers the local volume " + volume + ", because its disk or its node is gone"
}

// considerRetained decides whether a claim gets its old volume, which the cluster still has.
func (s *Survey) considerRetained(ctx context.Context, c *claim, v *core.PersistentVolume) error {
	inPoint := s.Data[c.GetName()].State.Usable()
	named := slices.Contains(s.Content.named, v.Name)
	if s.DiskGone != nil && v.Spec.Local != nil {
		// A node that does not answer may come back with the data, so its volume stays with the claim.
		gone, _ := s.DiskGone(ctx, v.Name)
		if gone && named {
			return outcome.Refuse(nothingChanged, noDisk(v.Name), "leave out --volume, and the claim begins empty")
		}
		// After a loss, `up` offers an empty volume under the same name.
		offeredAgain := v.UID != c.old.UID && v.Spec.ClaimRef == nil
		if gone || (offeredAgain && !named) {
			return nil
		}
	}
	if s.Lost != nil && !named {
		lost, err := s.Lost(ctx, string(reclaim.HandleOf(v)))
		if err != nil {
			return err
		}
		if lost {
			return nil
		}
	}

	leftOnPurpose := v.Annotations[reclaim.ReplacedAnnotation] != "" || (s.FromPoint && inPoint)
	c.retained = waitsFor(v, c.Object) && !leftOnPurpose
	return nil
}

// reserveRetained reserves a retained volume for its claim. It checks the volume again, because another claim might
// have taken it since the plan.
func (s *Survey) reserveRetained(ctx context.Context, c claim) error {
	available := false
	err := edit(ctx, s.API, kube.PersistentVolumes.Named(c.old.Name), func(v *core.PersistentVolume) {
		if available = waitsFor(v, c.Object); available {
			reclaim.Reserve(v, reservation(s.name(), c.GetName()))
		}
	})

	if unlessGone(err) == nil && !available {
		return outcome.Fail("the claim "+c.GetName()+" cannot get its retained volume "+c.old.Name,
			"that was deleted, changed or given to another claim meanwhile", "run the command again for a new plan")
	}
	return err
}

// finishClaim waits until a claim is bound, and then gives a retained volume its own reclaim policy back.
func (s *Survey) finishClaim(ctx context.Context, c claim, created *kube.Object) error {
	if err := awaitBound(ctx, s.API, created, s.volumeName(c)); err != nil {
		return err
	}
	if !c.retained {
		return nil
	}

	return edit(ctx, s.API, kube.PersistentVolumes.Named(c.old.Name), reclaim.EndReservation)
}
