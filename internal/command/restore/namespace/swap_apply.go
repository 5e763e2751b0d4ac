package namespace

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
)

const (
	// swapFinalizer keeps several old claims until all their pods have ended. No pod starts while its claim is deleted.
	swapFinalizer = "bastide/swap"
	forPods       = 15 * time.Minute
)

// Apply carries out a step of the plan. Each step can be repeated after an interruption.
func (s *SwapSurvey) Apply(ctx context.Context, a plan.Action) error {
	switch a.Step.Kind {
	case kindVolume:
		return s.reserve(ctx, s.exchange(a.Step.Name))
	case kindFence:
		return s.fences.apply(ctx, a.Step.Name)
	case kindPause:
		return s.database(a.Step.Name).Pause(ctx)
	case kindPrimary:
		return s.database(a.Step.Name).start(ctx)
	case kindPods:
		return s.removeOldClaims(ctx)
	}
	return s.bind(ctx, s.exchange(a.Step.Name))
}

func (s *SwapSurvey) editVolume(ctx context.Context, name string, change func(*core.PersistentVolume)) error {
	return edit(ctx, s.API, kube.PersistentVolumes.Named(name), change)
}

func (s *SwapSurvey) claimURI(name string) string {
	return kube.PersistentVolumeClaims.In(s.Namespace).Named(name)
}

// AbandonSwap ends a swap whose namespace is being deleted, which the swap's finalizers would block forever.
func AbandonSwap(ctx context.Context, api *kube.Client, namespace string, claims []string) error {
	s := &SwapSurvey{Swap: Swap{API: api, Namespace: namespace}}
	reserved, err := reservedIn(ctx, api, namespace) // the finalizers are removed even if this fails
	for _, v := range reserved {
		err = errors.Join(err, s.editVolume(ctx, v.Name, reclaim.Release))
	}

	for _, claim := range claims {
		err = errors.Join(err, s.setFinalizer(ctx, claim, false))
	}
	return err
}

// reserve makes the target the only volume that a new claim of that name can get.
func (s *SwapSurvey) reserve(ctx context.Context, x *exchange) error {
	note, err := json.Marshal(x.note)
	if err != nil {
		return err
	}

	// A claim that has the target keeps its binding, unless it is being deleted.
	leaving := x.old != nil && x.old.DeletionTimestamp != nil && x.old.Spec.VolumeName == x.target
	reserve := func(v *core.PersistentVolume) {
		reclaim.BeginSwap(v, note, x.before)

		v.Spec.AccessModes = x.note.Claim.Spec.AccessModes
		if class := x.note.Claim.Spec.StorageClassName; class != nil {
			v.Spec.StorageClassName = *class
		}
		v.Spec.VolumeAttributesClassName = attributesOf(x.note.Claim.Spec)

		// A held volume says Bound, although its claim is gone.
		held := reclaim.StateOf(x.like).Kept() && equality.Semantic.DeepEqual(v.Spec.ClaimRef, x.like.Spec.ClaimRef)
		if leaving || held || v.Status.Phase != core.VolumeBound {
			v.Spec.ClaimRef = reservation(s.Namespace, x.Claim)
		}
	}

	switch {
	case s.have.volume(x.target) != nil:
		err = s.editVolume(ctx, x.target, reserve)
	case s.existingVolume(x) != nil: // it is an orphan, or its PersistentVolume is deleted
		v := reclaim.Copy(*x.like, x.target)
		reserve(&v)
		err = s.API.Post(ctx, kube.PersistentVolumes.Path()+"?fieldManager="+manager, v)
	default:
		err = s.createVolume(ctx, x, reserve)
	}
	if err != nil {
		return err
	}

	if err := s.dismissDeleted(ctx, x); err != nil {
		return err
	}
	if err := awaitNoticed(ctx, s.API, x.target); err != nil {
		return err
	}

	for _, rival := range x.rivals {
		err = errors.Join(err, s.editVolume(ctx, rival.Name, reclaim.Release))
	}
	return err
}

func (s *SwapSurvey) createVolume(ctx context.Context, x *exchange, reserve func(*core.PersistentVolume)) error {
	wanted := s.newVolume(x)
	id, err := s.Volumes.Create(ctx, wanted)
	if err != nil {
		return err
	}

	v := volumeLike(*x.like, x.target, wanted, id)
	v.Spec.ClaimRef = reservation(s.Namespace, x.Claim)
	reserve(&v)
	return s.API.Post(ctx, kube.PersistentVolumes.Path()+"?fieldManager="+manager, v)
}

// removeOldClaims deletes the claims before their pods, because a new pod would otherwise hold the old claim.
func (s *SwapSurvey) removeOldClaims(ctx context.Context) error {
	old, err := s.oldClaims(ctx)
	if err != nil {
		return err
	}

	for _, c := range old {
		if err := s.protect(ctx, c, len(old) > 1); err != nil {
			return err
		}
	}

	if err := reclaim.Retain(ctx, s.API, s.otherDeletedClaims()); err != nil {
		return err
	}

	for _, c := range old {
		if c.DeletionTimestamp != nil {
			continue
		}
		if err := s.API.Delete(ctx, s.claimURI(c.Name)); err != nil {
			return err
		}
	}

	var waiting []string
	return pauses.Until(ctx, forPods, func(ctx context.Context) (done bool, err error) {
		waiting, err = s.stopPods(ctx)
		return err == nil && len(waiting) == 0, err
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("after %s, these have not ended: %s", after, some(waiting)), "",
			advice.Sayf("`%s` says why; then run the command again",
				advice.Kubectl("describe", "--namespace", s.Namespace, "pvc,pods")))
	})
}

// oldClaims reads the claims that still have to be deleted. A pending one might have taken its reserved volume since
// the plan.
func (s *SwapSurvey) oldClaims(ctx context.Context) ([]core.PersistentVolumeClaim, error) {
	all, err := s.API.List[core.PersistentVolumeClaim](ctx, kube.In(s.Namespace))
	if err != nil {
		return nil, err
	}

	return slices.DeleteFunc(all, func(c core.PersistentVolumeClaim) bool {
		return !slices.ContainsFunc(s.exchanges, func(x *exchange) bool {
			return x.old != nil && x.old.UID == c.UID && x.mustDelete(&c)
		})
	}), nil
}

// protect keeps the volume of an old claim from being deleted. If hold is set, it also adds the finalizer to the claim.
func (s *SwapSurvey) protect(ctx context.Context, c core.PersistentVolumeClaim, hold bool) error {
	if name := c.Spec.VolumeName; name != "" && name != s.exchange(c.Name).target {
		err := s.editVolume(ctx, name, func(v *core.PersistentVolume) {
			if v.Spec.ClaimRef != nil && v.Spec.ClaimRef.UID == c.UID {
				reclaim.Replace(v)
			}
		})
		if unlessGone(err) != nil {
			return err
		}
	}
	return s.setFinalizer(ctx, c.Name, hold || slices.Contains(c.Finalizers, swapFinalizer))
}

// unlessGone returns err, or nil if err means that the object does not exist.
func unlessGone(err error) error {
	if apierrors.IsNotFound(err) {
		return nil
	}
	return err
}

// setFinalizer adds or removes swapFinalizer. Kubernetes allows no new finalizer on a claim that is being deleted.
func (s *SwapSurvey) setFinalizer(ctx context.Context, claim string, on bool) error {
	return unlessGone(edit(ctx, s.API, s.claimURI(claim), func(c *core.PersistentVolumeClaim) {
		if !on {
			c.Finalizers = slices.DeleteFunc(c.Finalizers, func(f string) bool { return f == swapFinalizer })
		} else if c.DeletionTimestamp == nil && !slices.Contains(c.Finalizers, swapFinalizer) {
			c.Finalizers = append(c.Finalizers, swapFinalizer)
		}
	}))
}

// stopPods deletes the pods of the old claims, and releases the claims when no pod is left. It returns what it still
// waits for, and nothing once the claims are deleted. It lists the pods first, so none of them can use a new claim.
func (s *SwapSurvey) stopPods(ctx context.Context) (waiting []string, err error) {
	pods, err := s.API.List[core.Pod](ctx, kube.In(s.Namespace))
	if err != nil {
		return nil, err
	}

	old, err := s.oldClaims(ctx)
	if err != nil {
		return nil, err
	}

	for _, c := range old {
		for _, p := range podsUsing(pods, c.Name) {
			waiting = append(waiting, "the pod "+p.Name)
			err = errors.Join(err, s.stopPod(ctx, p))
		}
	}

	if len(waiting) > 0 {
		return waiting, err
	}

	for _, c := range old {
		waiting = append(waiting, "the claim "+c.Name)
		err = errors.Join(err, s.setFinalizer(ctx, c.Name, false))
	}
	return waiting, err
}

// stopPod deletes a pod, without waiting for the kubelet of a dead node. If that node is only cut off, its pod can
// write to just the old volume. That volume remains attached for about six minutes, so the pod of an undo waits as
// long.
func (s *SwapSurvey) stopPod(ctx context.Context, p core.Pod) error {
	var node core.Node
	err := s.API.Get(ctx, kube.Nodes.Named(p.Spec.NodeName), &node) // after an error, node has no conditions
	silent := kube.NodeOf(node).Silent

	switch {
	case silent, apierrors.IsNotFound(err):
		err = s.API.DeletePodNow(ctx, p.Namespace, p.Name, p.UID)
	case err == nil && p.DeletionTimestamp == nil:
		grace := cmp.Or(p.Spec.TerminationGracePeriodSeconds, new(int64(core.DefaultTerminationGracePeriodSeconds)))
		err = s.API.DeletePod(ctx, p.Namespace, p.Name, p.UID, *grace)
	}

	if apierrors.IsConflict(err) { // another pod has its name by now
		return nil
	}
	return unlessGone(err)
}
