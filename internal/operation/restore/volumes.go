package restore

import (
	"context"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/operation/restore/namespace"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/preflight"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

// blockStorage creates volumes from the volume snapshots of a restore point.
type blockStorage struct {
	cloud *scaleway.Cloud
	warn  func([]string)

	planned []preflight.Storage // the disks of new nodes, which need the same quota
}

func plannedVolumes(p plan.Plan) (all []preflight.Storage) {
	for _, a := range p.Having(plan.Create) {
		if v, ok := a.Step.Spec.(blueprint.Volume); ok {
			all = append(all, preflight.Storage{Zone: v.Zone, Size: v.Size, Volumes: 1})
		}
	}
	return all
}

func (b blockStorage) volume(v namespace.NewVolume) scaleway.RestoredVolume {
	return scaleway.RestoredVolume{Cloud: b.cloud, Name: v.Name, Zone: v.From.Zone, SnapshotID: v.From.SnapshotID,
		Size: v.Size, IOPS: v.From.IOPS}
}

func (b blockStorage) Unusable(ctx context.Context, from store.PointVolume) (string, error) {
	return b.volume(namespace.NewVolume{From: from}).Unusable(ctx)
}

func (b blockStorage) Create(ctx context.Context, v namespace.NewVolume) (string, error) {
	return b.volume(v).Ensure(ctx)
}

// missing returns the storage that the volumes need, without those that an earlier run has created.
func (b blockStorage) missing(ctx context.Context, all []namespace.NewVolume) (wanted []preflight.Storage, _ error) {
	for _, v := range all {
		exists, err := b.volume(v).Exists(ctx)
		if err != nil {
			return nil, err
		}
		if !exists {
			wanted = append(wanted, preflight.Storage{Zone: v.From.Zone, Size: estate.Size(v.Size), Volumes: 1})
		}
	}
	return wanted, nil
}

// Fit refuses volumes that would exceed a quota.
func (b blockStorage) Fit(ctx context.Context, all []namespace.NewVolume) error {
	wanted, err := b.missing(ctx, all)
	if err != nil {
		return err
	}

	found := preflight.StorageFits(ctx, b.cloud, "the restore creates", slices.Concat(b.planned, wanted)...)
	b.warn(found.Warnings(false))
	return found.Err()
}
