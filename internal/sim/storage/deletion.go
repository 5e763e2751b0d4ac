package storage

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	block "github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/sim/container"
)

// deletionFinalizer keeps a deleted PersistentVolume until the provisioner has followed its reclaim policy.
const deletionFinalizer = "external-provisioner.volume.kubernetes.io/finalizer"

// reclaim follows the reclaim policy of a volume as external-provisioner 5.3.0 does, also if a user has written its
// PersistentVolume.
func (c *controller) reclaim(ctx context.Context, v *core.PersistentVolume) error {
	if v.Spec.CSI == nil || cmp.Or(v.Annotations[provisionedBy], v.Spec.CSI.Driver) != driver {
		return nil
	}

	terminating := v.DeletionTimestamp != nil
	switch {
	case v.Spec.PersistentVolumeReclaimPolicy != core.PersistentVolumeReclaimDelete:
		return c.setFinalizer(ctx, v, false)
	case v.Status.Phase == core.VolumeBound && !terminating:
		return c.setFinalizer(ctx, v, true)
	case v.Status.Phase != core.VolumeReleased, terminating && !slices.Contains(v.Finalizers, deletionFinalizer):
		return nil
	}

	if err := c.deleteVolume(ctx, v); err != nil {
		return err
	}
	if terminating {
		return c.setFinalizer(ctx, v, false)
	}
	return unlessNotFound(c.api.Volumes().Delete(ctx, v.Name))
}

func (c *controller) deleteVolume(ctx context.Context, v *core.PersistentVolume) error {
	for _, a := range c.attachments.All() {
		if name := a.Spec.Source.PersistentVolumeName; name != nil && *name == v.Name {
			return errLater
		}
	}

	zone, id := splitHandle(v.Spec.CSI.VolumeHandle)
	err := c.blocks.DeleteVolume(&block.DeleteVolumeRequest{Zone: scw.Zone(zone), VolumeID: id}, scw.WithContext(ctx))
	if err != nil && !container.NotFound(err) {
		return fmt.Errorf("failed to delete volume: %w", err)
	}
	return nil
}

func (c *controller) setFinalizer(ctx context.Context, v *core.PersistentVolume, wanted bool) error {
	if slices.Contains(v.Finalizers, deletionFinalizer) == wanted {
		return nil
	}

	v = v.DeepCopy()
	v.Finalizers = slices.DeleteFunc(v.Finalizers, func(f string) bool { return f == deletionFinalizer })
	if wanted {
		v.Finalizers = append(v.Finalizers, deletionFinalizer)
	}

	// The driver's role may patch, but not update.
	change := map[string]any{"metadata": finalizerPatch{v.ResourceVersion, v.Finalizers}}
	_, err := c.api.Volumes().Merge(ctx, v.Name, change)
	if apierrors.IsConflict(err) {
		return errLater
	}
	return unlessNotFound(err)
}

type finalizerPatch struct {
	ResourceVersion string   `json:"resourceVersion"`
	Finalizers      []string `json:"finalizers"`
}

func unlessNotFound(err error) error {
	if apierrors.IsNotFound(err) {
		return nil
	}
	return err
}
