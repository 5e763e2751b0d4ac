package storage

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	block "github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
	core "k8s.io/api/core/v1"
	storage "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Annotations with which Kubernetes and the provisioner talk.
const (
	provisioner   = "volume.kubernetes.io/storage-provisioner"
	selectedNode  = "volume.kubernetes.io/selected-node"
	provisionedBy = "pv.kubernetes.io/provisioned-by"
)

const smallest = 1_000_000_000 // bytes of a volume

// splitHandle reads ZONE/ID. A bare ID is in the client's default zone.
func splitHandle(handle string) (zone, id string) {
	if zone, id, has := strings.Cut(handle, "/"); has {
		return zone, id
	}
	return "", handle
}

// provision creates the volume of a claim, and its object in Kubernetes.
func (c *controller) provision(ctx context.Context, claim *core.PersistentVolumeClaim) error {
	if claim.Annotations[provisioner] != driver || claim.Spec.VolumeName != "" || claim.DeletionTimestamp != nil || claim.Spec.StorageClassName == nil {
		return nil
	}
	class, ok := c.classes.Get("", *claim.Spec.StorageClassName)
	if !ok {
		return nil
	}
	node, zone := claim.Annotations[selectedNode], ""
	if node == "" && class.VolumeBindingMode != nil && *class.VolumeBindingMode == storage.VolumeBindingWaitForFirstConsumer {
		return nil
	}
	if node != "" {
		if zone, _, ok = c.server(node); !ok {
			return fmt.Errorf("error generating accessibility requirements: no topology key found on CSINode %s", node)
		}
	}
	if !onOneNode(claim.Spec.AccessModes) {
		return errAccessMode
	}
	volume, encrypted, err := c.volume(ctx, claim, class, c.offeredZones(zone))
	if err != nil {
		return err
	}
	_, err = c.api.Volumes().Create(ctx, object(claim, class, volume, encrypted))
	if apierrors.IsAlreadyExists(err) {
		return nil
	}
	return err
}

// volume finds or creates a claim's volume at Scaleway by its name.
func (c *controller) volume(
	ctx context.Context, claim *core.PersistentVolumeClaim, class *storage.StorageClass, zones []scw.Zone,
) (v *block.Volume, encrypted bool, err error) {
	iops, encrypted, err := parameters(class.Parameters)
	if err != nil {
		return nil, false, fmt.Errorf("invalid parameters: %w", err)
	}
	size := claim.Spec.Resources.Requests.Storage().Value()
	if size < smallest {
		return nil, false, fmt.Errorf("capacityRange invalid: required size is less than the minimum size")
	}
	name := c.prefix + "pvc-" + string(claim.UID)
	v, err = c.ensureVolume(ctx, zones, block.CreateVolumeRequest{Name: name, PerfIops: iops,
		FromEmpty: &block.CreateVolumeRequestFromEmpty{Size: scw.Size(size)}})
	return v, encrypted, err
}

// parameters reads those of a StorageClass.
func parameters(all map[string]string) (iops *uint32, encrypted bool, err error) {
	for key, value := range all {
		switch strings.ToLower(key) {
		case "type":
			if value != "b_ssd" {
				return nil, false, fmt.Errorf("invalid value (%s) for parameter %s: unknown volume type", value, key)
			}
		case "encrypted":
			if encrypted, err = strconv.ParseBool(value); err != nil {
				return nil, false, fmt.Errorf("invalid bool value (%s) for parameter %s: %w", value, key, err)
			}
		case "iops":
			n, err := strconv.ParseUint(value, 10, 32)
			if err != nil {
				return nil, false, fmt.Errorf("invalid value (%s) for parameter %s: %w", value, key, err)
			}
			iops = new(uint32(n))
		default:
			if !strings.HasPrefix(key, "csi.storage.k8s.io/") { // those are the provisioner's
				return nil, false, fmt.Errorf("invalid parameter key %s", key)
			}
		}
	}
	return iops, encrypted, nil
}

// object is a volume as Kubernetes knows it.
func object(claim *core.PersistentVolumeClaim, class *storage.StorageClass, v *block.Volume, encrypted bool) *core.PersistentVolume {
	return &core.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: "pvc-" + string(claim.UID), Annotations: map[string]string{provisionedBy: driver},
			Finalizers: []string{deletionFinalizer}},
		Spec: core.PersistentVolumeSpec{
			Capacity:    core.ResourceList{core.ResourceStorage: *resource.NewQuantity(int64(v.Size), resource.BinarySI)},
			AccessModes: claim.Spec.AccessModes, VolumeMode: claim.Spec.VolumeMode, StorageClassName: class.Name, MountOptions: class.MountOptions,
			PersistentVolumeReclaimPolicy: *class.ReclaimPolicy,
			ClaimRef: &core.ObjectReference{APIVersion: "v1", Kind: "PersistentVolumeClaim", Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID,
				ResourceVersion: claim.ResourceVersion},
			PersistentVolumeSource: core.PersistentVolumeSource{CSI: &core.CSIPersistentVolumeSource{
				Driver: driver, VolumeHandle: string(v.Zone) + "/" + v.ID, FSType: "ext4", VolumeAttributes: map[string]string{"encrypted": strconv.FormatBool(encrypted)},
			}},
			NodeAffinity: &core.VolumeNodeAffinity{Required: &core.NodeSelector{NodeSelectorTerms: []core.NodeSelectorTerm{{
				MatchExpressions: []core.NodeSelectorRequirement{{Key: zoneKey, Operator: core.NodeSelectorOpIn, Values: []string{string(v.Zone)}}},
			}}}},
		},
	}
}

// resize gives a volume the size that its claim asks for. The kubelet's part, which makes
// the file system larger, is done at once.
func (c *controller) resize(ctx context.Context, claim *core.PersistentVolumeClaim) error {
	v, ok := c.volumes.Get("", claim.Spec.VolumeName)
	want := claim.Spec.Resources.Requests[core.ResourceStorage]
	if !ok || v.Annotations[provisionedBy] != driver || v.Spec.CSI == nil || claim.Status.Phase != core.ClaimBound || want.Cmp(claim.Status.Capacity[core.ResourceStorage]) <= 0 {
		return nil
	}
	zone, id := splitHandle(v.Spec.CSI.VolumeHandle)
	at := &block.GetVolumeRequest{Zone: scw.Zone(zone), VolumeID: id}
	has, err := c.blocks.GetVolume(at, scw.WithContext(ctx))
	if err != nil {
		return fmt.Errorf("failed to get volume: %w", err)
	}
	if has.Size < scw.Size(want.Value()) {
		if _, err = c.blocks.UpdateVolume(&block.UpdateVolumeRequest{Zone: at.Zone, VolumeID: id, Size: new(scw.Size(want.Value()))}, scw.WithContext(ctx)); err != nil {
			return fmt.Errorf("failed to update volume with new size: %w", err)
		}
		return errLater
	}
	if has.Status != block.VolumeStatusAvailable && has.Status != block.VolumeStatusInUse {
		return errLater
	}
	capacity := map[string]any{"capacity": core.ResourceList{core.ResourceStorage: want}}
	if _, err = c.api.Volumes().Merge(ctx, v.Name, map[string]any{"spec": capacity}); err == nil {
		_, err = c.api.Claims(claim.Namespace).Merge(ctx, claim.Name, map[string]any{"status": capacity}, "status")
	}
	return err
}
