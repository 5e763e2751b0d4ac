package resources

import (
	"context"

	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// ListVolumes lists the volumes of Block Storage, filtered by tags.
func (c *Client) ListVolumes(ctx context.Context, tags []string) ([]*block.Volume, error) {
	return api.List(ctx, c.Caller, "volumes", func(p api.Page) (*block.ListVolumesResponse, error) {
		return c.blocks.ListVolumes(&block.ListVolumesRequest{Zone: c.Zone, ProjectID: &c.Project, Tags: tags,
			Page: p.Number, PageSize: p.Size,
			OrderBy: block.ListVolumesRequestOrderByCreatedAtAsc}, p.With)
	}, func(r *block.ListVolumesResponse) ([]*block.Volume, uint64) { return r.Volumes, r.TotalCount })
}

// ReadVolume returns a function that reads a volume.
func (c *Client) ReadVolume(id string) func(context.Context) (*block.Volume, error) {
	return func(ctx context.Context) (*block.Volume, error) {
		return c.blocks.GetVolume(&block.GetVolumeRequest{Zone: c.Zone, VolumeID: id}, scw.WithContext(ctx))
	}
}

// VolumeFree waits until a server can have the volume: one that is still being
// made is refused, and so is one that a deleted server has not let go of yet.
func (c *Client) VolumeFree(ctx context.Context, name, id string) error {
	_, err := api.Until(ctx, c.Caller, api.Wait{What: name, To: "become free for a server", Limit: ForVolume},
		c.ReadVolume(id),
		func(v *block.Volume) api.Verdict {
			j := VolumeVerdict(v)
			if v.Status == block.VolumeStatusInUse {
				j.Done = false
				j.Status = "in use by the server " + ServerOf(v)
			}
			return j
		})
	return err
}

// VolumeVerdict judges the status of a volume.
func VolumeVerdict(v *block.Volume) api.Verdict {
	return Verdict(v.Status, block.VolumeStatusAvailable, block.VolumeStatusInUse, block.VolumeStatusSnapshotting)
}

// ServerOf is the server that a volume is attached to.
func ServerOf(v *block.Volume) string {
	for _, ref := range v.References {
		if ref != nil && ref.ProductResourceType == "instance_server" {
			return ref.ProductResourceID
		}
	}
	return ""
}
