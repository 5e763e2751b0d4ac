package addons

import (
	"context"
	"regexp"
	"slices"
	"strconv"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/plan"
)

// mounts reports whether a container of a workload uses a claim.
func mounts(workload *kube.Object, claim core.PersistentVolumeClaim) bool {
	pod, hasPods := podOf(workload)
	if !hasPods || object.RefOf(workload).Key().Namespace != claim.Namespace {
		return false
	}

	set := asStatefulSet(workload)
	template, ordinal := templateOf(claim.Name, workload)
	hasReplica := set.Spec.Ordinals == nil || ordinal >= int(set.Spec.Ordinals.Start)
	isTemplate := func(c core.PersistentVolumeClaim) bool { return c.Name == template }
	if hasReplica && slices.ContainsFunc(set.Spec.VolumeClaimTemplates, isTemplate) {
		return isMounted(pod.Spec, template)
	}

	return slices.ContainsFunc(pod.Spec.Volumes, func(v core.Volume) bool {
		return v.PersistentVolumeClaim != nil && v.PersistentVolumeClaim.ClaimName == claim.Name &&
			isMounted(pod.Spec, v.Name)
	})
}

func isMounted(pod core.PodSpec, volume string) bool {
	return slices.ContainsFunc(slices.Concat(pod.InitContainers, pod.Containers), func(c core.Container) bool {
		return slices.ContainsFunc(c.VolumeMounts, func(m core.VolumeMount) bool { return m.Name == volume }) ||
			slices.ContainsFunc(c.VolumeDevices, func(d core.VolumeDevice) bool { return d.Name == volume })
	})
}

// templateOf splits a claim's name as a StatefulSet composes it. The template is empty if the name does not fit.
func templateOf(claim string, set *kube.Object) (template string, ordinal int) {
	parts := regexp.MustCompile(`^(.+)-` + regexp.QuoteMeta(set.GetName()) + `-(\d+)$`).FindStringSubmatch(claim)
	if parts == nil {
		return "", 0
	}

	ordinal, _ = strconv.Atoi(parts[2]) // it has only digits
	return parts[1], ordinal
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
	return planUnused(ctx, api, step, object.RefOf(have), all, func(c core.PersistentVolumeClaim) bool {
		return mounts(have, c)
	})
}

// planUnused names the claims that have the data of a workload, and that no workload of the file uses.
func planUnused(
	ctx context.Context, api *kube.Client, step *plan.Observed, workload object.Ref, all []addOn,
	hasItsData func(core.PersistentVolumeClaim) bool,
) error {
	claims, err := api.List[core.PersistentVolumeClaim](ctx, kube.In(workload.Key().Namespace))
	if err != nil {
		return err
	}

	for _, c := range claims {
		stillUsed := slices.ContainsFunc(all, func(a addOn) bool {
			return slices.ContainsFunc(a.objects, func(o *kube.Object) bool { return mounts(o, c) })
		})
		claim := plan.Object{Kind: "PersistentVolumeClaim", Namespace: c.Namespace, Name: c.Name}
		if c.Spec.VolumeName != "" && hasItsData(c) && !stillUsed && !namesFate(step, claim) {
			step.Detail.Add(plan.Line{Op: plan.ObjectSeparated, Object: claim, Related: workload.String()})
		}
	}
	return nil
}

// namesFate reports whether a step already says what happens to the data of a claim.
func namesFate(step *plan.Observed, claim plan.Object) bool {
	return slices.ContainsFunc(step.Detail.Of(plan.ObjectRetained, plan.ObjectSeparated),
		func(l plan.Line) bool { return l.Object == claim })
}

// planSeparatedByChanges is planSeparated for the workloads of an add-on that change.
func planSeparatedByChanges(
	ctx context.Context, api *kube.Client, step *plan.Observed, a addOn, sights []seen, all []addOn,
) error {
	for i, o := range a.objects {
		if o.GetKind() == "StatefulSet" && !sights[i].exists { // it may have been deleted to change its claim templates
			hadIt := func(c core.PersistentVolumeClaim) bool {
				template, _ := templateOf(c.Name, o)
				return template != ""
			}
			if err := planUnused(ctx, api, step, object.RefOf(o), all, hadIt); err != nil {
				return err
			}
		}
		if len(sights[i].changes) == 0 || !slices.Contains(object.Workloads, o.GetKind()) {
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
