package twin

import (
	"context"
	"maps"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

// The kinds of supplies. A pod may start although such an object is absent: its image can be public, and a driver
// needs no CSIDriver object. So an absent supply counts only if workloads did not do without it before.
const (
	pullSecret    = "pull Secret"
	storageDriver = "storage driver"
)

// absentSupplies lists the pull Secrets of a pod, and the drivers of its bound claims, that the cluster lacks. The
// controller may be nil.
func (c *Cluster) absentSupplies(ctx context.Context, p *core.Pod, controller *kube.Object) (references, error) {
	var needed references
	for _, secret := range p.Spec.ImagePullSecrets {
		needed.add(pullSecret, secret.Name, nil)
	}
	for _, claim := range claimsOf(p, controller) {
		driver, err := c.driverOf(ctx, p.Namespace, claim)
		if err != nil {
			return nil, err
		}
		needed.add(storageDriver, driver, nil)
	}

	resources := map[string]kube.Resource{pullSecret: kube.Secrets.In(p.Namespace), storageDriver: kube.CSIDrivers}
	var absent references
	for _, r := range needed {
		if r.name == "" {
			continue
		}

		var o struct{ Metadata metav1.ObjectMeta }
		switch err := c.api.Get(ctx, resources[r.kind].Named(r.name), &o); {
		case apierrors.IsNotFound(err), o.Metadata.DeletionTimestamp != nil:
			absent = append(absent, r)
		case err != nil:
			return nil, err
		}
	}
	return absent, nil
}

// claimsOf names the claims of a pod, and those that a StatefulSet keeps while it is scaled to zero.
func claimsOf(p *core.Pod, controller *kube.Object) (names []string) {
	if controller != nil {
		names = slices.Sorted(maps.Values(claimTemplates(controller)))
	}
	for _, v := range p.Spec.Volumes {
		if claim := v.PersistentVolumeClaim; claim != nil && !slices.Contains(names, claim.ClaimName) {
			names = append(names, claim.ClaimName)
		}
	}
	return names
}

// driverOf names the driver of a claim's volume. It returns nothing unless the claim is bound to a CSI volume.
func (c *Cluster) driverOf(ctx context.Context, namespace, name string) (string, error) {
	var claim core.PersistentVolumeClaim
	err := c.api.Get(ctx, kube.PersistentVolumeClaims.In(namespace).Named(name), &claim)
	if err != nil || claim.Spec.VolumeName == "" {
		return "", ignoreGone(err)
	}

	var volume core.PersistentVolume
	err = c.api.Get(ctx, kube.PersistentVolumes.Named(claim.Spec.VolumeName), &volume)
	if err != nil || volume.Spec.CSI == nil {
		return "", ignoreGone(err)
	}
	return volume.Spec.CSI.Driver, nil
}

// lostSupplies says which supplies a workload lacks that no workload lacked in an earlier state.
func (w *status) lostSupplies(k key, earlier *State) string {
	var all []string
	for _, r := range w.absent {
		if !earlier.lacks(k.namespace, r) {
			all = append(all, "its "+r.kind+" "+r.name+" is missing")
		}
	}
	return strings.Join(all, "; ")
}

// lacks reports whether any workload does without a supply, so that a renamed one is not blamed for it.
func (s *State) lacks(namespace string, r reference) bool {
	for k, w := range s.workloads {
		sameScope := k.namespace == namespace || r.kind == storageDriver
		if sameScope && slices.Contains(w.absent, r) {
			return true
		}
	}
	return false
}
