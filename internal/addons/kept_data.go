package addons

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
	"bastide/internal/plan"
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

	volumes, err := kube.List[core.PersistentVolume](ctx, api, "/api/v1/persistentvolumes", nil)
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

// mounts reports whether the pods of a workload use a claim.
func mounts(workload *kube.Object, claim core.PersistentVolumeClaim) bool {
	pod, hasPods := podOf(workload)
	if !hasPods || refOf(workload).key().Namespace != claim.Namespace {
		return false
	}

	return len(claimsWithPods(workload, []string{claim.Name})) > 0 ||
		slices.ContainsFunc(pod.Spec.Volumes, func(v core.Volume) bool {
			return v.PersistentVolumeClaim != nil && v.PersistentVolumeClaim.ClaimName == claim.Name
		})
}

// planDeletion names the claims that go with an object, and those that stay without it.
func (g *volumeGuard) planDeletion(ctx context.Context, step *plan.Observed, have *kube.Object, all []addOn) error {
	if err := g.planOwned(ctx, step, have); err != nil {
		return err
	}
	return planSeparated(ctx, g.api, step, have, all)
}

// planSeparated names the claims with data that a workload uses now, and that no workload of the file uses.
func planSeparated(ctx context.Context, api *kube.Client, step *plan.Observed, have *kube.Object, all []addOn) error {
	pod, _ := podOf(have)
	isClaim := func(v core.Volume) bool { return v.PersistentVolumeClaim != nil }
	if !claimsVolume(have) && !slices.ContainsFunc(pod.Spec.Volumes, isClaim) {
		return nil
	}

	claims, err := kube.List[core.PersistentVolumeClaim](ctx, api,
		"/api/v1/namespaces/"+have.GetNamespace()+"/persistentvolumeclaims", nil)
	if err != nil {
		return err
	}

	for _, c := range claims {
		stillUsed := slices.ContainsFunc(all, func(a addOn) bool {
			return slices.ContainsFunc(a.objects, func(o *kube.Object) bool { return mounts(o, c) })
		})
		claim := ref{"v1", "PersistentVolumeClaim", c.Namespace, c.Name}.planned(plan.ObjectSeparated)
		if c.Spec.VolumeName != "" && mounts(have, c) && !stillUsed && !namesFate(step, claim.Name) {
			step.AddObject(claim.Name+": keeps the data of "+refOf(have).String()+", but no workload of the file uses it",
				claim)
		}
	}
	return nil
}

// namesFate reports whether a step already says what happens to the data of a claim.
func namesFate(step *plan.Observed, claim string) bool {
	for _, o := range step.Objects {
		if o.Name == claim && (o.Op == plan.ObjectRetained || o.Op == plan.ObjectSeparated) {
			return true
		}
	}
	return false
}

// planSeparatedByChanges is planSeparated for the workloads of an add-on that change.
func planSeparatedByChanges(
	ctx context.Context, api *kube.Client, step *plan.Observed, a addOn, sights []seen, all []addOn,
) error {
	for i, o := range a.objects {
		if len(sights[i].changes) == 0 || !slices.Contains(workloads, o.GetKind()) {
			continue
		}

		have, err := api.Find(ctx, o)
		if have != nil {
			err = planSeparated(ctx, api, step, have, all)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
