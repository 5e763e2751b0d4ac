package namespace

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/addons/object"
	"bastide/internal/backup/loss"
	"bastide/internal/backup/source"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// NoSnapshot is used instead of an ID if no etcd snapshot contains the namespace.
const NoSnapshot = "none"

// Bare returns the content of a namespace that no etcd snapshot contains.
func Bare(name string) *Content {
	c := contentOf([]*kube.Object{reference("v1", "Namespace", "", name)}, name)
	c.Snapshot = NoSnapshot
	return c
}

// NeededFor reports whether the namespace has to be restored before its claims can get named PersistentVolumes.
func NeededFor(ctx context.Context, api *kube.Client, name string) (bool, error) {
	live, err := findNamespace(ctx, api, name)
	if err != nil {
		return false, err
	}
	return live == nil || len(progressOf(live).Volumes) > 0, nil
}

// claimFor returns a claim that fits a PersistentVolume.
func claimFor(name string, v *core.PersistentVolume) *core.PersistentVolumeClaim {
	return &core.PersistentVolumeClaim{Name: name,
		Spec: core.PersistentVolumeClaimSpec{AccessModes: v.Spec.AccessModes, VolumeMode: v.Spec.VolumeMode,
			StorageClassName: &v.Spec.StorageClassName, VolumeAttributesClassName: v.Spec.VolumeAttributesClassName,
			Resources: core.VolumeResourceRequirements{Requests: v.Spec.Capacity}}}
}

// UseVolumes gives some PersistentVolumes of the cluster to the claims that they had, whatever the snapshot says. If
// claims are named, it refuses the volume of any other.
func (c *Content) UseVolumes(ctx context.Context, api *kube.Client, volumes, claims []string) error {
	c.named = slices.DeleteFunc(c.named, func(name string) bool { return slices.Contains(volumes, name) })
	c.named = append(c.named, volumes...)

	for _, name := range volumes {
		live, err := api.Find(ctx, reference("v1", "PersistentVolume", "", name))
		if err != nil {
			return unread("the PersistentVolume "+name, err)
		}

		ofNamespace := live != nil && object.Text(live, "spec", "claimRef", "namespace") == c.namespace.GetName()
		ofNamedClaim := ofNamespace && slices.Contains(claims, object.Text(live, "spec", "claimRef", "name"))
		if len(claims) > 0 && !ofNamedClaim {
			return outcome.Refuse(nothingChanged, "--volume "+name+" no longer exists, or belongs to none of these claims",
				advice.Sayf("`%s` shows each with its claim", advice.Kubectl("get", "persistentvolumes")))
		}
		if !ofNamespace {
			continue
		}

		if err := c.useVolume(live); err != nil {
			return err
		}
	}

	slices.SortStableFunc(c.objects, c.order.compare)
	return nil
}

// UseNewest gives each missing claim the kept volume with its newest data, if the snapshot names another.
func (c *Content) UseNewest(ctx context.Context, api *kube.Client, l *source.Locator) error {
	wishes := loss.Wishes{Workloads: slices.DeleteFunc(slices.Clone(c.objects), isClaim)}

	var volumes []string
	for _, stored := range c.Claims() {
		claim := loss.Subject{Namespace: stored.Namespace, Name: stored.Claim}
		newest := l.Kept.Find(claim, l.Newest(claim).Volume)
		_, exists := l.Now.Claims[claim]
		if newest == nil || exists {
			continue
		}
		if newest.Name == stored.Volume || slices.Contains(c.named, stored.Volume) {
			continue
		}

		// If no workload wanted the claim, status has never reported that its earlier volume was lost.
		own := l.Kept.Find(claim, stored.Volume)
		wanted := wishes.Wants(claim) || wishes.Paused(claim)
		unmissed := own != nil && newest.CreationTimestamp.Before(&own.CreationTimestamp) && !wanted
		needsSwap := newest.DeletionTimestamp != nil || newest.Annotations[reclaim.ReplacedAnnotation] != ""
		if !unmissed && !needsSwap && !l.Ambiguous(claim) {
			volumes = append(volumes, newest.Name)
		}
	}
	return c.UseVolumes(ctx, api, volumes, nil)
}

func (c *Content) hasClaim(name string) bool {
	return slices.ContainsFunc(c.objects, func(o *kube.Object) bool { return isClaim(o) && o.GetName() == name })
}

// useVolume gives a PersistentVolume to the claim that it had. If only a swap can do that, it leaves the claim out.
func (c *Content) useVolume(live *kube.Object) error {
	v := asVolume(live)
	claim := reference("v1", "PersistentVolumeClaim", c.namespace.GetName(), v.Spec.ClaimRef.Name)
	stored := slices.IndexFunc(c.objects, func(o *kube.Object) bool { return nameOf(o) == nameOf(claim) })
	if stored >= 0 {
		claim = c.objects[stored]
		c.objects = slices.Delete(c.objects, stored, stored+1)
	} else {
		c.labelForDatabase(claim)
	}

	if !waitsFor(v, claim) || v.Annotations[reclaim.ReplacedAnnotation] != "" {
		return nil
	}

	if volumeOf(claim) != v.Name {
		spec := claimFor(claim.GetName(), v).Spec
		spec.VolumeName = v.Name
		fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&spec)
		if err != nil {
			return err
		}
		claim.Object["spec"] = fields
	}

	c.volumes[v.Name] = live
	c.objects = append(c.objects, claim)
	return nil
}
