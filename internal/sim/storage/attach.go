package storage

import (
	"context"
	"fmt"
	"slices"
	"strings"

	block "github.com/scaleway/scaleway-sdk-go/api/block/v1"
	servers "github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
	storage "k8s.io/api/storage/v1"

	"bastide/internal/sim/container"
)

// finalizer keeps an attachment until the volume is detached.
const finalizer = "external-attacher/csi-scaleway-com"

// With these keys, an attachment names its volume to the node.
const (
	volumeIDKey   = driver + "/volume-id"
	volumeNameKey = driver + "/volume-name"
)

// server is the server of a node on which the driver runs.
func (c *controller) server(node string) (zone, id string, ok bool) {
	o, ok := c.nodes.Get("", node)
	if !ok {
		return "", "", false
	}
	i := slices.IndexFunc(o.Spec.Drivers, func(d storage.CSINodeDriver) bool { return d.Name == driver })
	if i < 0 {
		return "", "", false
	}
	return strings.Cut(o.Spec.Drivers[i].NodeID, "/")
}

// attachment attaches a volume to a server, or detaches it.
func (c *controller) attachment(ctx context.Context, a *storage.VolumeAttachment) error {
	gone := a.DeletionTimestamp != nil
	if a.Spec.Attacher != driver || a.Spec.Source.PersistentVolumeName == nil || a.Status.Attached && !gone || gone && !slices.Contains(a.Finalizers, finalizer) {
		return nil
	}
	if !gone && !slices.Contains(a.Finalizers, finalizer) {
		_, err := c.api.Attachments().Merge(ctx, a.Name, map[string]any{"metadata": map[string]any{"finalizers": append(slices.Clone(a.Finalizers), finalizer)}})
		return err
	}
	v, ok := c.volumes.Get("", *a.Spec.Source.PersistentVolumeName)
	if !ok || v.Spec.CSI == nil {
		return fmt.Errorf("could not get PV %s", *a.Spec.Source.PersistentVolumeName)
	}
	zone, id := splitHandle(v.Spec.CSI.VolumeHandle)
	has, err := c.blocks.GetVolume(&block.GetVolumeRequest{Zone: scw.Zone(zone), VolumeID: id}, scw.WithContext(ctx))
	if err != nil && !(gone && container.NotFound(err)) {
		return fmt.Errorf("failed to get volume: %w", err)
	}
	if gone {
		if err := c.detach(ctx, has); err != nil {
			return err
		}
		left := slices.DeleteFunc(slices.Clone(a.Finalizers), func(f string) bool { return f == finalizer })
		_, err = c.api.Attachments().Merge(ctx, a.Name, map[string]any{"metadata": map[string]any{"finalizers": left}})
		return err
	}
	if err := c.attach(ctx, has, a.Spec.NodeName); err != nil {
		return err
	}
	_, err = c.api.Attachments().Merge(ctx, a.Name, map[string]any{"status": map[string]any{"attached": true, "attachmentMetadata": map[string]string{
		volumeIDKey: id, volumeNameKey: has.Name, driver + "/volume-zone": zone,
	}}}, "status")
	return err
}

// attach succeeds when the volume is at the node's server.
func (c *controller) attach(ctx context.Context, v *block.Volume, node string) error {
	_, server, ok := c.server(node)
	switch {
	case !ok:
		return fmt.Errorf("node %q has no NodeID annotation", node)
	case len(v.References) == 0:
		if _, err := c.servers.AttachServerVolume(&servers.AttachServerVolumeRequest{Zone: v.Zone, ServerID: server, VolumeID: v.ID,
			VolumeType: servers.AttachServerVolumeRequestVolumeTypeSbsVolume}, scw.WithContext(ctx)); err != nil {
			return fmt.Errorf("failed to attach volume to instance: %w", err)
		}
		return errLater
	case v.References[0].ProductResourceID != server:
		return fmt.Errorf("volume %s already attached to another node %s/%s", v.ID, v.Zone, v.References[0].ProductResourceID)
	case v.Status != block.VolumeStatusInUse || v.References[0].Status != block.ReferenceStatusAttached:
		return errLater
	}
	return nil
}

// detach succeeds when the volume is at no server, or does not exist.
func (c *controller) detach(ctx context.Context, v *block.Volume) error {
	if v == nil || len(v.References) == 0 && v.Status == block.VolumeStatusAvailable {
		return nil
	}
	if len(v.References) > 0 && v.References[0].Status == block.ReferenceStatusAttached {
		_, err := c.servers.DetachServerVolume(&servers.DetachServerVolumeRequest{Zone: v.Zone, ServerID: v.References[0].ProductResourceID, VolumeID: v.ID}, scw.WithContext(ctx))
		if err != nil && !container.NotFound(err) {
			return fmt.Errorf("failed to detach volume: %w", err)
		}
	}
	return errLater
}
