package storage

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	block "github.com/scaleway/scaleway-sdk-go/api/block/v1"
	servers "github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
	storage "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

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

// serverKey is the annotation in which an attachment remembers its server, in case its node goes first.
const serverKey = "csi.alpha.kubernetes.io/node-id"

// syncAttachment also writes a failure into the status. An attachment that was once attached goes on saying so.
func (c *controller) syncAttachment(ctx context.Context, a *storage.VolumeAttachment, compare bool) error {
	isOwn := a.Spec.Attacher == driver && a.Spec.Source.PersistentVolumeName != nil
	done := a.Status.Attached && a.Status.AttachError == nil && !compare
	field, told := "attachError", a.Status.AttachError
	if a.DeletionTimestamp != nil {
		done = !slices.Contains(a.Finalizers, finalizer)
		field, told = "detachError", a.Status.DetachError
	}
	if !isOwn || done {
		return nil
	}

	err := c.attachment(ctx, a)
	if err == nil || errors.Is(err, errLater) || (told != nil && told.Message == err.Error()) {
		return err
	}
	status := map[string]storage.VolumeError{field: {Time: metav1.Now(), Message: err.Error()}}
	_, untold := c.api.Attachments().Merge(ctx, a.Name, map[string]any{"status": status}, "status")
	return errors.Join(err, untold)
}

// attachment attaches a volume to a server, or detaches it.
func (c *controller) attachment(ctx context.Context, a *storage.VolumeAttachment) error {
	gone := a.DeletionTimestamp != nil
	server := a.Annotations[serverKey]
	if zone, id, registered := c.server(a.Spec.NodeName); registered {
		server = zone + "/" + id
	}
	if server == "" {
		return fmt.Errorf("CSINode %s does not contain driver %s", a.Spec.NodeName, driver)
	}

	if !gone && (!slices.Contains(a.Finalizers, finalizer) || a.Annotations[serverKey] != server) {
		marks := metav1.ObjectMeta{Annotations: map[string]string{serverKey: server},
			Finalizers: sets.List(sets.New(a.Finalizers...).Insert(finalizer))}
		_, err := c.api.Attachments().Merge(ctx, a.Name, map[string]any{"metadata": marks})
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
		if err := c.detach(ctx, has, server); err != nil {
			return err
		}
		left := slices.DeleteFunc(slices.Clone(a.Finalizers), func(f string) bool { return f == finalizer })
		_, err = c.api.Attachments().Merge(ctx, a.Name, map[string]any{"metadata": map[string]any{"finalizers": left}})
		return err
	}
	if !onOneNode(v.Spec.AccessModes) {
		return errAccessMode
	}
	if err := c.attach(ctx, has, a.Spec.NodeName); err != nil || (a.Status.Attached && a.Status.AttachError == nil) {
		return err
	}
	_, err = c.api.Attachments().Merge(ctx, a.Name, map[string]any{"status": map[string]any{"attached": true, "attachmentMetadata": map[string]string{
		volumeIDKey: id, volumeNameKey: has.Name, driver + "/volume-zone": zone,
	}, "attachError": nil}}, "status")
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

// detach succeeds when the volume is at no server, or does not exist. It takes the volume from whichever server has it,
// unless the attachment's own server is gone.
func (c *controller) detach(ctx context.Context, v *block.Volume, server string) error {
	if v == nil || len(v.References) == 0 && v.Status == block.VolumeStatusAvailable {
		return nil
	}
	if len(v.References) > 0 && v.References[0].Status == block.ReferenceStatusAttached {
		zone, id := splitHandle(server)
		own := &servers.GetServerRequest{Zone: scw.Zone(zone), ServerID: id}
		if _, err := c.servers.GetServer(own, scw.WithContext(ctx)); container.NotFound(err) {
			return nil
		} else if err != nil {
			return fmt.Errorf("failed to get the server of the attachment: %w", err)
		}

		_, err := c.servers.DetachServerVolume(&servers.DetachServerVolumeRequest{Zone: v.Zone, ServerID: v.References[0].ProductResourceID, VolumeID: v.ID}, scw.WithContext(ctx))
		if err != nil && !container.NotFound(err) {
			return fmt.Errorf("failed to detach volume: %w", err)
		}
	}
	return errLater
}
