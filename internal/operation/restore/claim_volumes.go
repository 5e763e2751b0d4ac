package restore

import (
	"cmp"
	"context"
	"slices"

	"golang.org/x/sync/semaphore"

	"bastide/internal/operation/backup/offsite"
	"bastide/internal/operation/backup/source"
	"bastide/internal/operation/restore/namespace"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

// claimVolumes creates volumes for claims, each from a local volume snapshot or from an off-site copy.
type claimVolumes struct {
	blockStorage
	copied    map[string]offsite.Source // by the ID of the volume snapshot in the restore point
	importing *semaphore.Weighted       // one import at a time, because they share this machine's bandwidth
}

func newClaimVolumes(storage blockStorage) *claimVolumes {
	return &claimVolumes{blockStorage: storage, copied: map[string]offsite.Source{}, importing: semaphore.NewWeighted(1)}
}

// choose finds the data for each claim, and returns it by the name of the claim.
func (v *claimVolumes) choose(
	ctx context.Context, backups *catalog, r source.Request, claims []store.PointVolume, zones []string,
) map[string]source.Claim {
	strict := r
	strict.Partial = false
	for _, claim := range claims {
		if claim.Volume != "" && !backups.Claim(strict, claim).State.Usable() {
			backups.addCopies(ctx)
		}
	}

	data := map[string]source.Claim{}
	for _, claim := range claims {
		d := backups.Claim(r, claim)
		if d.State == source.Copied {
			v.copied[d.Volume.SnapshotID] = backups.copyOf(d.Backup)
			d.Volume.Zone = zoneOfCopy(cmp.Or(claim.Zone, d.Volume.Zone), d.Backup.Point, zones)
		}
		data[claim.Claim] = d
	}
	return data
}

// zoneOfCopy returns the zone for a volume from an off-site copy. The volume keeps its zone if that is usable. The
// other zones of the restore point are spread over the usable ones, so that volumes which shared a zone share one
// again.
func zoneOfCopy(zone string, point store.Point, usable []string) string {
	if slices.Contains(usable, zone) {
		return zone
	}

	var unusable []string
	for _, v := range point.Volumes {
		if !slices.Contains(usable, v.Zone) && !slices.Contains(unusable, v.Zone) {
			unusable = append(unusable, v.Zone)
		}
	}

	position := max(0, slices.Index(unusable, zone))
	return usable[position%len(usable)]
}

func (v *claimVolumes) Unusable(ctx context.Context, from store.PointVolume) (string, error) {
	if _, copied := v.copied[from.SnapshotID]; copied {
		return offsite.Unimportable(from), nil
	}
	return v.blockStorage.Unusable(ctx, from)
}

func (v *claimVolumes) Create(ctx context.Context, wanted namespace.NewVolume) (string, error) {
	from, copied := v.copied[wanted.From.SnapshotID]
	if !copied {
		return v.blockStorage.Create(ctx, wanted)
	}

	if err := v.importing.Acquire(ctx, 1); err != nil {
		return "", err
	}
	defer v.importing.Release(1)

	original := wanted.From
	if err := v.importFor(ctx, from, &wanted); err != nil {
		return "", err
	}
	id, err := v.blockStorage.Create(ctx, wanted)
	if err != nil {
		return id, err
	}

	v.deleteImported(ctx, from.Copy.Point, original)
	return id, nil
}

// importFor imports a volume snapshot from an off-site copy, and makes it the source of the wanted volume. It does
// nothing if an earlier run has created that volume.
func (b blockStorage) importFor(ctx context.Context, from offsite.Source, wanted *namespace.NewVolume) error {
	exists, err := b.volume(*wanted).Exists(ctx)
	if err != nil {
		return err
	}
	if exists {
		return nil
	}

	wanted.From.SnapshotID, err = from.Import(ctx, wanted.From, wanted.From.Zone)
	return err
}

// deleteImported deletes the volume snapshots that were imported for a volume, and keeps the restore point's own.
func (b blockStorage) deleteImported(ctx context.Context, point store.Point, v store.PointVolume) {
	const warning = "the imported snapshots stay: "

	snapshots := scaleway.PointSnapshots{Cloud: b.cloud}
	all, err := snapshots.List(ctx)
	if err != nil {
		b.warn([]string{warning + err.Error()})
		return
	}

	imported := slices.DeleteFunc(all, func(it scaleway.Item) bool {
		ofVolume := it.Point().Equal(point.Taken) && v.VolumeID == it.PointVolume()
		return !ofVolume || v.SnapshotID == it.CloudID
	})
	if err := snapshots.Delete(ctx, imported); err != nil {
		b.warn([]string{warning + err.Error()})
	}
}
