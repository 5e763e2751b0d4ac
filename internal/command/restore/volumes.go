package restore

import (
	"cmp"
	"context"
	"slices"

	"golang.org/x/sync/semaphore"

	"bastide/internal/backup/offsite"
	"bastide/internal/backup/source"
	"bastide/internal/command/restore/namespace"
	"bastide/internal/estate"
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

// ClaimVolumes creates volumes for claims, each from a local volume snapshot or from an off-site copy.
type ClaimVolumes struct {
	blockStorage
	copied    map[string]offsite.Source // by the ID of the volume snapshot in the restore point
	importing *semaphore.Weighted       // one import at a time, because they share this machine's bandwidth
}

// NewClaimVolumes returns ClaimVolumes that know no off-site copy yet.
func NewClaimVolumes(cloud *scaleway.Cloud, warn func([]string)) *ClaimVolumes {
	return &ClaimVolumes{blockStorage: blockStorage{cloud: cloud, warn: warn}, copied: map[string]offsite.Source{},
		importing: semaphore.NewWeighted(1)}
}

// Choose finds the data for each claim, and returns it by the name of the claim.
func (v *ClaimVolumes) Choose(
	ctx context.Context, backups *Catalog, r source.Request, claims []store.PointVolume, zones []string,
) map[string]source.Claim {
	strict := r
	strict.Partial = false
	for _, claim := range claims {
		if claim.Volume != "" && !backups.Claim(strict, claim).State.Usable() {
			backups.AddCopies(ctx)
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

func (v *ClaimVolumes) Unusable(ctx context.Context, from store.PointVolume) (string, error) {
	if _, copied := v.copied[from.SnapshotID]; copied {
		return offsite.Unimportable(from), nil
	}
	return v.blockStorage.Unusable(ctx, from)
}

func (v *ClaimVolumes) Create(ctx context.Context, wanted namespace.NewVolume) (string, error) {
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
