package scaleway

import (
	"context"
	"fmt"
	"slices"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/outcome"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// RestoredVolume is a volume for a claim that is made from a snapshot. Like those of the storage driver, it has no
// tags, and is found by its name.
type RestoredVolume struct {
	Cloud                  *Cloud
	Name, Zone, SnapshotID string
	Size                   int64 // bytes
	IOPS                   int
}

// Unusable says why the volume cannot be made from its snapshot; empty if it can.
func (v RestoredVolume) Unusable(ctx context.Context) (string, error) {
	at := &block.GetSnapshotRequest{Zone: scw.Zone(v.Zone), SnapshotID: v.SnapshotID}
	s, err := v.Cloud.blocks.GetSnapshot(at, scw.WithContext(ctx))
	switch {
	case api.NotFound(err):
		return "its snapshot " + v.SnapshotID + " was deleted", nil
	case err != nil:
		return "", v.Cloud.CannotTell("could not read the snapshot "+v.SnapshotID, err)
	case s.Status == block.SnapshotStatusExporting:
		return "", outcome.Refuse("the snapshot "+v.SnapshotID+" is being exported", "", "run the command again after that")
	case s.Status != block.SnapshotStatusAvailable && s.Status != block.SnapshotStatusInUse:
		return fmt.Sprintf("its snapshot %s has the status %s", v.SnapshotID, s.Status), nil
	}
	return "", nil
}

// Exists says whether an earlier run has created the volume.
func (v RestoredVolume) Exists(ctx context.Context) (bool, error) {
	_, found, err := v.find(ctx)
	return found, err
}

// Is says whether the volume with an ID is this one: it was made from the snapshot, or has the name. A snapshot that
// was imported for it is gone by now.
func (v RestoredVolume) Is(ctx context.Context, zone, id string) (bool, error) {
	have, err := v.Cloud.in(scw.Zone(zone)).resources().ReadVolume(id)(ctx)
	if api.NotFound(err) {
		return false, nil
	}
	return err == nil && (orZero(have.ParentSnapshotID) == v.SnapshotID || have.Name == v.Name), err
}

func (v RestoredVolume) find(ctx context.Context) (*block.Volume, bool, error) {
	c := v.Cloud
	all, err := api.List(ctx, c.Caller, "volumes", func(p api.Page) (*block.ListVolumesResponse, error) {
		return c.blocks.ListVolumes(&block.ListVolumesRequest{Zone: scw.Zone(v.Zone), ProjectID: &c.Project, Name: &v.Name,
			Page: p.Number, PageSize: p.Size, OrderBy: block.ListVolumesRequestOrderByCreatedAtAsc}, p.With)
	}, func(r *block.ListVolumesResponse) ([]*block.Volume, uint64) { return r.Volumes, r.TotalCount })
	i := slices.IndexFunc(all, func(b *block.Volume) bool { return b.Name == v.Name && !api.Leaving(string(b.Status)) })
	if err != nil || i < 0 {
		return nil, false, err
	}
	return all[i], true, nil
}

// Ensure creates the volume unless it exists, and returns its ID when it is ready.
func (v RestoredVolume) Ensure(ctx context.Context) (string, error) {
	c := v.Cloud.in(scw.Zone(v.Zone))
	req := &block.CreateVolumeRequest{Zone: c.Zone, ProjectID: c.Project, Name: v.Name, PerfIops: new(uint32(v.IOPS)),
		FromSnapshot: &block.CreateVolumeRequestFromSnapshot{SnapshotID: v.SnapshotID, Size: new(scw.Size(v.Size))}}
	made, fresh, err := api.EnsureNew(ctx, c.Caller, resources.ForVolume, v.find,
		func(ctx context.Context) (*block.Volume, error) {
			return c.blocks.CreateVolume(req, scw.WithContext(ctx))
		})
	if err != nil {
		return "", c.Failed("could not create the volume "+v.Name, err)
	}
	ready := api.Wait{What: "the volume " + v.Name, To: "become available", Limit: resources.ForVolume, Fresh: fresh}
	_, err = api.Until(ctx, c.Caller, ready, c.resources().ReadVolume(made.ID), resources.VolumeVerdict)
	return made.ID, err
}
