package namespace

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/poll"
)

const (
	// swapFinalizer keeps several old claims until all their pods have ended. No pod starts while its claim is deleted.
	swapFinalizer = "bastide/swap"
	retain        = core.PersistentVolumeReclaimRetain
	forPods       = 15 * time.Minute
)

// Apply carries out a step of the plan. Each can be repeated after a kill.
func (s *SwapSurvey) Apply(ctx context.Context, a plan.Action) error {
	switch a.Step.Kind {
	case kindVolume:
		return s.reserve(ctx, s.exchange(a.Step.Name))
	case kindPause:
		return s.database(a.Step.Name).Pause(ctx)
	case kindPrimary:
		return s.resumeDatabase(ctx, s.database(a.Step.Name))
	case kindPods:
		return s.removeOldClaims(ctx)
	}
	return s.bind(ctx, s.exchange(a.Step.Name))
}

func (s *SwapSurvey) editVolume(ctx context.Context, name string, change func(*core.PersistentVolume)) error {
	return edit(ctx, s.API, volumesURI+"/"+name, change)
}

func (s *SwapSurvey) claimURI(name string) string {
	return inNamespace(s.Namespace, claimsResource) + "/" + name
}

// keep saves a volume from the storage driver.
func keep(v *core.PersistentVolume) {
	metav1.SetMetaDataAnnotation(&v.ObjectMeta, replacedAnnotation, string(policyOf(v)))
	delete(v.Annotations, swapAnnotation)
	v.Spec.PersistentVolumeReclaimPolicy = retain
}

// release keeps a volume, and ends its reservation.
func release(v *core.PersistentVolume) {
	keep(v)
	v.Spec.ClaimRef.UID = cmp.Or(v.Spec.ClaimRef.UID, v.UID) // of no claim
}

// AbandonSwap ends a swap whose namespace was deleted. Its finalizers would keep that for ever.
func AbandonSwap(ctx context.Context, api *kube.Client, namespace string, claims []string) error {
	s := &SwapSurvey{Swap: Swap{API: api, Namespace: namespace}}
	reserved, err := reservedIn(ctx, api, namespace)
	for _, v := range reserved {
		err = errors.Join(err, s.editVolume(ctx, v.Name, release))
	}
	for _, claim := range claims {
		err = errors.Join(err, s.hold(ctx, claim, false))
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
		metav1.SetMetaDataAnnotation(&v.ObjectMeta, swapAnnotation, string(note))
		v.Annotations[replacesAnnotation] = x.before
		delete(v.Annotations, replacedAnnotation)
		delete(v.Annotations, "pv.kubernetes.io/bound-by-controller") // Kubernetes would take the reservation back
		v.Spec.PersistentVolumeReclaimPolicy = retain
		v.Spec.AccessModes = x.note.Claim.Spec.AccessModes
		v.Spec.StorageClassName = *cmp.Or(x.note.Claim.Spec.StorageClassName, &v.Spec.StorageClassName)
		v.Spec.VolumeAttributesClassName = attributesOf(x.note.Claim.Spec)
		reclaim.Unmark(v)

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
		v := copyOfVolume(*x.like, x.target)
		reserve(&v)
		err = s.API.Post(ctx, volumesURI+"?fieldManager="+manager, v)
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
		err = errors.Join(err, s.editVolume(ctx, rival.Name, release))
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
	return s.API.Post(ctx, volumesURI+"?fieldManager="+manager, v)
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
		if c.DeletionTimestamp == nil {
			if err := s.API.Delete(ctx, s.claimURI(c.Name)); err != nil {
				return err
			}
		}
	}
	var waiting []string
	return pauses.Until(ctx, forPods, func(ctx context.Context) (err error) {
		waiting, err = s.stopPods(ctx)
		return err
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("after %s, these have not ended: %s", after, some(waiting)), "",
			advice.Sayf("`%s` says why; then run the command again",
				advice.Kubectl("describe", "--namespace", s.Namespace, "pvc,pods")))
	})
}

// oldClaims reads those that still have to go. One that was pending may have taken its reserved volume meanwhile.
func (s *SwapSurvey) oldClaims(ctx context.Context) ([]core.PersistentVolumeClaim, error) {
	all, err := kube.List[core.PersistentVolumeClaim](ctx, s.API, inNamespace(s.Namespace, claimsResource), nil)
	return slices.DeleteFunc(all, func(c core.PersistentVolumeClaim) bool {
		return !slices.ContainsFunc(s.exchanges, func(x *exchange) bool {
			return x.old != nil && x.old.UID == c.UID && (c.Spec.VolumeName != x.target || c.DeletionTimestamp != nil)
		})
	}), err
}

// protect keeps the volume of an old claim, and with hold also the claim itself.
func (s *SwapSurvey) protect(ctx context.Context, c core.PersistentVolumeClaim, hold bool) error {
	if name := c.Spec.VolumeName; name != "" && name != s.exchange(c.Name).target {
		err := s.editVolume(ctx, name, func(v *core.PersistentVolume) {
			if v.Spec.ClaimRef != nil && v.Spec.ClaimRef.UID == c.UID {
				keep(v)
			}
		})
		if unlessGone(err) != nil {
			return err
		}
	}
	return s.hold(ctx, c.Name, hold || slices.Contains(c.Finalizers, swapFinalizer))
}

func unlessGone(err error) error {
	if apierrors.IsNotFound(err) {
		return nil
	}
	return err
}

// hold sets or removes the finalizer. Kubernetes lets a deleted claim get none.
func (s *SwapSurvey) hold(ctx context.Context, claim string, on bool) error {
	return unlessGone(edit(ctx, s.API, s.claimURI(claim), func(c *core.PersistentVolumeClaim) {
		if !on {
			c.Finalizers = slices.DeleteFunc(c.Finalizers, func(f string) bool { return f == swapFinalizer })
		} else if c.DeletionTimestamp == nil && !slices.Contains(c.Finalizers, swapFinalizer) {
			c.Finalizers = append(c.Finalizers, swapFinalizer)
		}
	}))
}

// stopPods deletes the pods of the old claims, and lets those go when no pod is left. It lists the pods first, so none
// of them can have a new claim.
func (s *SwapSurvey) stopPods(ctx context.Context) (waiting []string, err error) {
	pods, err := kube.List[core.Pod](ctx, s.API, inNamespace(s.Namespace, "pods"), nil)
	if err != nil {
		return nil, err
	}
	old, err := s.oldClaims(ctx)
	if err != nil || len(old) == 0 {
		return nil, cmp.Or(err, poll.ErrStop)
	}
	for _, c := range old {
		for _, p := range holding(pods, c.Name) {
			waiting = append(waiting, "the pod "+p.Name)
			err = errors.Join(err, s.stopPod(ctx, p))
		}
	}
	if len(waiting) > 0 {
		return waiting, err
	}
	for _, c := range old {
		waiting = append(waiting, "the claim "+c.Name)
		err = errors.Join(err, s.hold(ctx, c.Name, false))
	}
	return waiting, err
}

// stopPod does not wait for the kubelet of a dead node. If that node only is cut off, its pod has just the old volume.
// That stays attached for about six minutes, so the pod of an undo waits as long.
func (s *SwapSurvey) stopPod(ctx context.Context, p core.Pod) error {
	var node core.Node
	err := s.API.Get(ctx, "/api/v1/nodes/"+p.Spec.NodeName, &node)
	silent := slices.ContainsFunc(node.Status.Conditions, func(c core.NodeCondition) bool {
		return c.Type == core.NodeReady && c.Status == core.ConditionUnknown
	})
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

// newClaim is the old one without what Kubernetes had assigned to it. Its spec stays, because no later apply could
// change that.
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
	for _, step := range []func(context.Context, *exchange) error{s.unbindOld, s.createClaim, s.awaitClaim,
		s.restoreMetadata, s.wakeStatefulSet, s.removeLostVolume} {
		if err := step(ctx, x); err != nil {
			return err
		}
	}
	return s.editVolume(ctx, x.target, func(v *core.PersistentVolume) {
		delete(v.Annotations, swapAnnotation)
		if v.Status.Phase != core.VolumeReleased { // the claim can be deleted again, and the driver would follow at once
			v.Spec.PersistentVolumeReclaimPolicy = x.note.Policy
		}
	})
}

// unbindOld reserves the target again if the old claim had it in the end.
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

// createClaim waits while a quota still counts the old claim.
func (s *SwapSurvey) createClaim(ctx context.Context, x *exchange) (err error) {
	return pauses.Until(ctx, time.Minute, func(ctx context.Context) error {
		if err = s.API.Get(ctx, s.claimURI(x.Claim), &core.PersistentVolumeClaim{}); apierrors.IsNotFound(err) {
			err = s.API.Post(ctx, inNamespace(s.Namespace, claimsResource)+"?fieldManager="+creator, x.newClaim())
		}
		switch {
		case err == nil, apierrors.IsAlreadyExists(err):
			return poll.ErrStop
		case overQuota(err):
			return nil
		}
		return err
	}, func(time.Duration) error { return err })
}

func (s *SwapSurvey) awaitClaim(ctx context.Context, x *exchange) error {
	return awaitBound(ctx, s.API, reference("v1", "PersistentVolumeClaim", s.Namespace, x.Claim), x.target)
}

// restoreMetadata gives a claim that a controller has created what else the old one had. One that bastide has created
// gets its old field managers, without which the next server-side apply would end in conflicts.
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
	for _, value := range []*string{&x.Claim, nil} {
		change := map[string]metadataPatch{"metadata": {Annotations: map[string]*string{swapAnnotation: value}}}
		if err := s.API.PatchAs(ctx, manager, setsURI(s.Namespace)+"/"+set, change); err != nil && !kube.Refused(err) {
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
	return s.API.Delete(ctx, volumesURI+"/"+x.before)
}
