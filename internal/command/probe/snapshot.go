package probe

import (
	"context"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
)

// blankVolume is the volume of snapshotAlone.
func (b *variant) blankVolume() blueprint.Step {
	return b.extraStep("blank", func(name string) blueprint.Spec {
		return blueprint.Volume{Name: name, Zone: b.estate.Home(), Size: 5 * estate.GB, IOPS: 5000}
	})
}

// snapshotAlone takes a snapshot as a restore point does, and deletes its volume.
func snapshotAlone(ctx context.Context, l *lab) (answer, error) {
	b := l.public
	step := b.blankVolume()
	volume, err := b.Apply(ctx, step, l)
	if err != nil {
		return answer{}, err
	}
	zone := b.estate.Home()
	taken := []scaleway.VolumeSnapshot{{Name: step.Name, Zone: zone, VolumeID: volume.CloudID}}
	podFailure, err := b.backUpAsPod(ctx, l.file.TakesPoints(), func(c *scaleway.Cloud) error {
		taken[0].Failed = ""
		err := scaleway.PointSnapshots{Cloud: c}.Take(ctx, time.Now().UTC().Format(time.RFC3339), taken)
		if why := taken[0].Failed; err == nil && why != "" {
			return inconclusiveError("the volume was created, but " + why)
		}
		return err
	})
	if err != nil {
		return answer{}, err
	}
	item := scaleway.Item{Kind: step.Kind, Name: step.Name, CloudID: volume.CloudID, Zone: zone}
	if err := b.Cloud.Delete(ctx, scaleway.Removal{Item: item}); err != nil {
		return answer{}, err
	}
	if err := api.Sleep(ctx, l.Limits.Late); err != nil {
		return answer{}, err
	}
	why, err := scaleway.RestoredVolume{Cloud: b.Cloud, Zone: zone, SnapshotID: taken[0].ID}.Unusable(ctx)
	switch {
	case err != nil:
		return answer{}, err
	case why != "":
		return wrong("the volume was deleted, and %s", why)
	case podFailure != nil:
		return *podFailure, nil
	}
	return holds("the snapshot is still available after the deletion of its volume")
}
