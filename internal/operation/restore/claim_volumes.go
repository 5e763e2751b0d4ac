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

// claimVolumes makes volumes for claims, each from a local snapshot or from a copy.
type claimVolumes struct {
	blockStorage
	copied map[string]offsite.Source // by the ID of the point's snapshot
	line   *semaphore.Weighted       // imports share this machine's line
}

func newClaimVolumes(storage blockStorage) *claimVolumes {
	return &claimVolumes{blockStorage: storage, copied: map[string]offsite.Source{}, line: semaphore.NewWeighted(1)}
}

// choose finds the data of claims, by their names.
func (v *claimVolumes) choose(
	ctx context.Context, backups *catalog, r source.Request, claims []store.PointVolume, zones []string,
) map[string]source.Claim {
	data := map[string]source.Claim{}
	strict := r
	strict.Partial = false
	for _, of := range claims {
		if of.Volume != "" && !backups.Claim(strict, of).State.Usable() {
			backups.widen(ctx)
		}
	}
	for _, of := range claims {
		d := backups.Claim(r, of)
		if d.State == source.Copied {
			v.copied[d.Volume.SnapshotID] = backups.copyOf(d.Backup)
			d.Volume.Zone = zoneOfCopy(cmp.Or(of.Zone, d.Volume.Zone), d.Backup.Point, zones)
		}
		data[of.Claim] = d
	}
	return data
}

// zoneOfCopy returns the zone for a copied volume. It stays in its own if that is usable. The point's other zones are
// spread over the usable ones, so that volumes which shared a zone share one again.
func zoneOfCopy(zone string, of store.Point, usable []string) string {
	if slices.Contains(usable, zone) {
		return zone
	}

	var gone []string
	for _, v := range of.Volumes {
		if !slices.Contains(usable, v.Zone) && !slices.Contains(gone, v.Zone) {
			gone = append(gone, v.Zone)
		}
	}
	return usable[max(0, slices.Index(gone, zone))%len(usable)]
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
	if err := v.line.Acquire(ctx, 1); err != nil {
		return "", err
	}
	defer v.line.Release(1)

	original := wanted.From
	if err := v.importFor(ctx, from, &wanted); err != nil {
		return "", err
	}
	id, err := v.blockStorage.Create(ctx, wanted)
	if err == nil {
		v.deleteImported(ctx, from.Copy.Point, original)
	}
	return id, err
}

// importFor gives a volume a snapshot from a copy, unless an earlier run has created that volume.
func (b blockStorage) importFor(ctx context.Context, from offsite.Source, wanted *namespace.NewVolume) error {
	exists, err := b.volume(*wanted).Exists(ctx)
	if err == nil && !exists {
		wanted.From.SnapshotID, err = from.Import(ctx, wanted.From, wanted.From.Zone)
	}
	return err
}

// deleteImported deletes the snapshots that were imported for a volume, and spares the point's own.
func (b blockStorage) deleteImported(ctx context.Context, of store.Point, v store.PointVolume) {
	snapshots := scaleway.PointSnapshots{Cloud: b.cloud}
	all, err := snapshots.List(ctx)
	if err == nil {
		err = snapshots.Delete(ctx, slices.DeleteFunc(all, func(it scaleway.Item) bool {
			imported := it.Point().Equal(of.Taken) && v.VolumeID == it.PointVolume() && v.SnapshotID != it.CloudID
			return !imported
		}))
	}
	if err != nil {
		b.warn([]string{"the imported snapshots stay: " + err.Error()})
	}
}
