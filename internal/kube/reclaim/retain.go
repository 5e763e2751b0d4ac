package reclaim

import (
	"context"
	"fmt"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// Retain gives volumes the reclaim policy Retain, unless they have it.
func Retain(ctx context.Context, api *kube.Client, bindings []Binding) error {
	for _, b := range bindings {
		if Retains(&b.Volume) {
			continue
		}

		change := core.PersistentVolume{Spec: core.PersistentVolumeSpec{ClaimRef: b.Volume.Spec.ClaimRef}}
		SetRetain(&change)
		change.Spec.ClaimRef = nil // a restore may have reserved the volume since it was read

		if err := api.Patch(ctx, volumesURI+"/"+b.Volume.Name, change); err != nil && !apierrors.IsNotFound(err) {
			return fmt.Errorf("the volume of the claim %s could not be retained: %w", b, err)
		}
	}
	return nil
}

// ListTerminating lists the deleted claims that pods still hold. It makes one call if there is none.
func ListTerminating(ctx context.Context, api *kube.Client) ([]Binding, error) {
	return list(ctx, api, func(c core.PersistentVolumeClaim) bool { return c.DeletionTimestamp != nil })
}

// RetainTerminating retains the volumes of all terminating claims, and returns those claims.
func RetainTerminating(ctx context.Context, api *kube.Client) ([]Binding, error) {
	all, err := ListTerminating(ctx, api)
	if err != nil {
		return nil, err
	}
	return all, Retain(ctx, api, all)
}

// RetainCommand returns the command with which a user retains the volume.
func (b Binding) RetainCommand() advice.Command {
	return advice.Kubectl("patch", "persistentvolume", b.Volume.Name,
		"--patch", `{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}`)
}

// RestoreCommand returns the command that creates the claim again with this volume.
func (b Binding) RestoreCommand() advice.Command {
	return advice.Bastide("restore", advice.Env, "--namespace", b.Claim.Namespace, "--claim", b.Claim.Name,
		"--volume", b.Volume.Name)
}

// Warning tells the user that a terminating claim goes now, and how to get it back.
func (b Binding) Warning() string {
	return advice.Sayf("the claim %s was deleted, and goes when its pods end; its volume is retained, "+
		"and `%s` gives it back", b.String(), b.RestoreCommand()).Text
}
