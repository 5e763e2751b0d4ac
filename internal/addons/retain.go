package addons

import (
	"cmp"
	"context"

	apps "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/sets"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// volumeGuard finds the claims that Kubernetes deletes in consequence of a change of an add-on. The plan names them,
// and the rollout retains their volumes before that change. It reads the claims once, when it first needs them.
type volumeGuard struct {
	api     *kube.Client
	storage *reclaim.Storage
}

func (g *volumeGuard) read(ctx context.Context) (err error) {
	if g.storage == nil {
		g.storage, err = reclaim.Read(ctx, g.api)
	}
	return err
}

// ownedBy returns the claims that go when an object of the cluster is deleted.
func (g *volumeGuard) ownedBy(ctx context.Context, have *kube.Object) ([]reclaim.Binding, error) {
	if err := g.read(ctx); err != nil {
		return nil, err
	}
	return g.storage.OwnedBy(ctx, have), nil
}

// terminating returns the deleted claims whose pods may end if some objects change. Any object can make a Kubernetes
// operator restart a pod, so the whole namespace counts.
func (g *volumeGuard) terminating(ctx context.Context, objects []object.Ref) ([]reclaim.Binding, error) {
	if err := g.read(ctx); err != nil {
		return nil, err
	}

	namespaces := sets.New[string]()
	for _, r := range objects {
		namespaces.Insert(cmp.Or(r.Namespace, metav1.NamespaceDefault))
	}
	return g.storage.TerminatingIn(namespaces), nil
}

// scaledAway returns the claims that go if an object of the file is a StatefulSet with fewer replicas. A dry run gives
// their number, because an autoscaler may own that field.
func (g *volumeGuard) scaledAway(
	ctx context.Context, o, have *kube.Object, last footprints,
) ([]reclaim.Binding, error) {
	deletesClaims := reclaim.DeletesOnScaleDown(asStatefulSet(o)) || reclaim.DeletesOnScaleDown(asStatefulSet(have))
	if have == nil || !deletesClaims {
		return nil, nil
	}

	next, _, err := toApply(ctx, g.api, o, have)
	if err == nil && !g.api.Reader() {
		next, err = applyWhole(ctx, g.api, next, kube.Applying{Try: true, Force: overrides(have)})
	}
	if final(err) { // the change itself is refused too, with its remedy
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if err := g.read(ctx); err != nil {
		return nil, err
	}

	hand, err := kube.ReadHandFields(have, o, last[footprintKey(o)])
	if err != nil {
		return nil, err
	}

	set := asStatefulSet(next)
	if asStatefulSet(hand.WithoutWithdrawn(have)).Spec.Replicas == nil { // a dry run would keep them
		set.Spec.Replicas = new(int32(1))
	}
	set.Namespace = have.GetNamespace()
	set.Spec.Replicas = cmp.Or(set.Spec.Replicas, asStatefulSet(have).Spec.Replicas)
	return g.storage.ScaledAway(set), nil
}

// asStatefulSet converts an object, and returns an empty StatefulSet for nil and for other kinds.
func asStatefulSet(o *kube.Object) *apps.StatefulSet {
	set := &apps.StatefulSet{}
	if o != nil && o.GetKind() == "StatefulSet" {
		_ = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, set) // the API server names a wrong field
	}
	return set
}

// retainOwned retains the volumes of the claims that an object owns, before that is deleted.
func (g *volumeGuard) retainOwned(ctx context.Context, have *kube.Object) error {
	claims, err := g.ownedBy(ctx, have)
	if err != nil {
		return err
	}
	return reclaim.Retain(ctx, g.api, claims)
}

// prepareScaleDown retains the volumes of the replicas that an object removes, before that is applied. A run that
// prunes nothing leaves such an object as it is.
func (r *rollout) prepareScaleDown(ctx context.Context, o, have *kube.Object) (apply bool, err error) {
	claims, err := r.guard().scaledAway(ctx, o, have, r.has.footprints)
	if err != nil || (len(claims) > 0 && !r.prunes(r.name)) {
		return false, err
	}
	return true, reclaim.Retain(ctx, r.api, claims)
}

// retainTerminating retains the volumes of deleted claims, before the rollout can end their pods.
func (r *rollout) retainTerminating(ctx context.Context) error {
	return r.Insist(ctx, inventoryOf(r.name), "was not applied", forAnswer, func(ctx context.Context) error {
		claims, err := r.guard().terminating(ctx, r.has.objects)
		if err != nil {
			return err
		}
		return reclaim.Retain(ctx, r.api, claims)
	})
}

// guard returns a volumeGuard that has not read the claims yet.
func (r *rollout) guard() *volumeGuard { return &volumeGuard{api: r.api} }

// planOwned names the claims that go with an object in the plan of its add-on.
func (g *volumeGuard) planOwned(ctx context.Context, step *plan.Observed, have *kube.Object) error {
	claims, err := g.ownedBy(ctx, have)
	addRetained(step, claims, "goes with its owner "+object.RefOf(have).String())
	return err
}

// planChanges names the claims that go when the changed objects of an add-on are applied. After an error, some
// may be missing.
func (g *volumeGuard) planChanges(
	ctx context.Context, step *plan.Observed, a addOn, sights []seen, last footprints,
) (unread error) {
	for i, o := range a.objects {
		if len(sights[i].changes) == 0 || (o.GetKind() != "StatefulSet" && o.GetKind() != "Job") {
			continue
		}

		have, err := g.api.Find(ctx, o)
		if err != nil {
			unread = cmp.Or(unread, err)
			continue
		}

		claims, err := g.scaledAway(ctx, o, have, last)
		unread = cmp.Or(unread, err)
		addRetained(step, claims, plan.GoesWithReplica)
		if have != nil && sights[i].changes[0].Op == plan.ObjectReplaced {
			err := g.planOwned(ctx, step, have)
			unread = cmp.Or(unread, err)
		}
	}
	return unread
}

// planTerminating names the deleted claims beside each add-on that changes.
func (g *volumeGuard) planTerminating(ctx context.Context, steps map[string]plan.Observed, known inventories) error {
	for name, has := range known {
		step := steps[blueprint.ID(blueprint.KindAddOn, name)]
		if len(step.Detail) == 0 || has.withArgoCD() {
			continue
		}

		claims, err := g.terminating(ctx, has.objects)
		if err != nil {
			return err
		}
		addRetained(&step, claims, "was deleted, and goes if its pods end")
		steps[step.Step] = step
	}
	return nil
}

// unreadClaimWarnings says that the plan may not name all claims that go with a change. The change itself is safe,
// because the rollout reads them again.
func unreadClaimWarnings(change string, err error) []string {
	if err == nil {
		return nil
	}
	return []string{"could not find out which claims go with " + change + " (their volumes would be retained): " +
		kube.Why(err)}
}

func addRetained(step *plan.Observed, claims []reclaim.Binding, fate string) {
	for _, b := range claims {
		claim := plan.Object{Kind: "PersistentVolumeClaim", Namespace: b.Claim.Namespace, Name: b.Claim.Name}
		step.Detail.Add(plan.Line{Op: plan.ObjectRetained, Object: claim, Why: fate, Related: b.Volume.Name})
	}
}
