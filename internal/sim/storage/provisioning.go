package storage

import (
	"context"
	"errors"
	"fmt"
	"slices"

	block "github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// StrictTopology is the flag with which the provisioner offers the driver only the zone of the pod.
const StrictTopology = "--strict-topology"

var errAccessMode = errors.New("volumeCapabilities not supported: a volume can be at only one node")

func onOneNode(modes []core.PersistentVolumeAccessMode) bool {
	return !slices.Contains(modes, core.ReadWriteMany) && !slices.Contains(modes, core.ReadOnlyMany)
}

// offeredZones returns the zone of the pod, and then the others in which the driver runs. Without a pod it returns the
// default zone, which is empty.
func (c *controller) offeredZones(ofPod string) []scw.Zone {
	zones := []scw.Zone{scw.Zone(ofPod)}
	strict := slices.Contains(c.SidecarArgs, StrictTopology) || slices.Contains(c.SidecarArgs, StrictTopology+"=true")
	if strict || ofPod == "" {
		return zones
	}

	for _, n := range c.nodes.All() {
		if zone, _, registered := c.server(n.Name); registered && !slices.Contains(zones, scw.Zone(zone)) {
			zones = append(zones, scw.Zone(zone))
		}
	}
	return zones
}

// ensureVolume looks for a volume in all zones, and then creates it in the first one that gives no error.
func (c *controller) ensureVolume(
	ctx context.Context, zones []scw.Zone, want block.CreateVolumeRequest,
) (_ *block.Volume, err error) {
	for _, zone := range zones {
		found, err := c.blocks.ListVolumes(&block.ListVolumesRequest{Zone: zone, Name: &want.Name},
			scw.WithContext(ctx), scw.WithAllPages())
		if err != nil {
			return nil, fmt.Errorf("failed to list volumes with provided name: %w", err)
		}

		switch i := slices.IndexFunc(found.Volumes, func(v *block.Volume) bool { return v.Name == want.Name }); {
		case i < 0:
		case found.Volumes[i].Size != want.FromEmpty.Size:
			return nil, fmt.Errorf("the volume %s exists with another size", want.Name)
		case found.Volumes[i].Status != block.VolumeStatusAvailable:
			return nil, errLater
		default:
			return found.Volumes[i], nil
		}
	}

	for _, want.Zone = range zones {
		if _, err = c.blocks.CreateVolume(&want, scw.WithContext(ctx)); err == nil {
			return nil, errLater
		}
	}
	return nil, fmt.Errorf("failed to create volume: %w", err)
}

// reported is an error, and the minute in which it got an event.
type reported struct {
	text   string
	minute int
}

// reportFailure gives a claim an event for each new error, and one in each minute that it lasts. It returns the error.
func (c *controller) reportFailure(ctx context.Context, claim *core.PersistentVolumeClaim, failure error) error {
	if failure == nil || errors.Is(failure, errLater) {
		return failure
	}

	now := metav1.Now()
	report := reported{failure.Error(), now.Minute()}
	if c.failures[claim.UID] == report {
		return failure
	}
	c.failures[claim.UID] = report

	_, err := c.api.Events(claim.Namespace).Create(ctx, &core.Event{
		ObjectMeta: metav1.ObjectMeta{Namespace: claim.Namespace, GenerateName: claim.Name + "."},
		InvolvedObject: core.ObjectReference{APIVersion: "v1", Kind: "PersistentVolumeClaim", Namespace: claim.Namespace,
			Name: claim.Name, UID: claim.UID},
		Type: core.EventTypeWarning, Reason: "ProvisioningFailed", Message: failure.Error(),
		FirstTimestamp: now, LastTimestamp: now, Count: 1, Source: core.EventSource{Component: driver},
	})
	return errors.Join(failure, err)
}
