package scaleway

import (
	"context"
	"slices"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// The tags of a point's snapshot, besides that of the estate.
const (
	tagPoint  = "bastide:point="  // the ID of the point
	tagVolume = "bastide:volume=" // the ID of the volume
)

// Point is the time of the restore point to which a snapshot belongs; zero for everything else.
func (it Item) Point() time.Time {
	taken, _ := time.Parse(time.RFC3339, tagged(it.tags, tagPoint))
	return taken
}

// PointVolume is the ID of the volume of which a point's snapshot was taken.
func (it Item) PointVolume() string { return tagged(it.tags, tagVolume) }

// PointDatabase is the name of the database of which a point's dump was taken.
func (it Item) PointDatabase() string { return tagged(it.tags, markLogin) }

// PointSnapshots are the snapshots of volumes that belong to restore points.
func (inv *Inventory) PointSnapshots() []Item {
	return slices.DeleteFunc(slices.Clone(inv.Items), func(it Item) bool {
		return it.Kind != blueprint.KindClusterSnapshot || it.Point().IsZero()
	})
}

// PointParts also has the backups of databases, if the whole inventory was read.
func (inv *Inventory) PointParts() []Item {
	if inv.listings == nil || inv.listings.remains == nil {
		return inv.PointSnapshots()
	}
	return append(inv.PointSnapshots(), inv.listings.remains.databaseBackups...)
}

// points adds the snapshots of restore points. They are data of the same class as those of the storage driver.
func (r *reader) points() {
	all := slices.Concat(r.f.images, r.f.points)
	if r.f.remains != nil {
		all = r.f.remains.snapshots
	}
	r.inv.Items = append(r.inv.Items, r.ofPoints(all)...)
}

func (c *Cloud) ofPoints(all []*block.Snapshot) (out []Item) {
	for _, s := range all {
		it := Item{Kind: blueprint.KindClusterSnapshot, Name: s.Name, CloudID: s.ID, Zone: string(s.Zone),
			Status: string(s.Status), Settled: snapshotVerdict(s).Done, Created: orZero(s.CreatedAt), tags: s.Tags,
			Spec: snapshotSpec(s)}
		if c.marked(s.Tags) && !it.Point().IsZero() && !leaving(s) {
			out = append(out, it)
		}
	}
	return out
}

// PointSnapshots lists, takes and deletes the snapshots of volumes that belong to restore points.
type PointSnapshots struct{ Cloud *Cloud }

// List lists them in all zones of the region. Those that are ready are settled.
func (p PointSnapshots) List(ctx context.Context) ([]Item, error) {
	all, err := across(ctx, p.Cloud, p.Cloud.all(), (*resources.Client).ListBlockSnapshots)
	return p.Cloud.ofPoints(all), err
}

// Delete deletes snapshots at the same time. It waits for those that are still being created.
func (p PointSnapshots) Delete(ctx context.Context, all []Item) error {
	return api.Together(ctx, len(all), func(ctx context.Context, i int) error {
		if all[i].Kind == blueprint.KindPostgresSnapshot {
			return DatabaseBackups(p).delete(ctx, all[i])
		}
		return p.Cloud.Delete(ctx, Removal{Item: all[i]})
	})
}
