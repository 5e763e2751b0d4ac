package preflight

import (
	"context"

	"bastide/internal/estate"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/offers"
)

// Storage is what a command adds to Block Storage in one zone.
type Storage struct {
	Zone               string
	Size               estate.Size // of all new volumes, and of what others grow by
	Volumes, Snapshots int
}

// StorageFits returns the quotas that the account would exceed with more storage in the zones of the file. who is the
// subject and verb of the messages, such as "the restore creates".
func StorageFits(ctx context.Context, c *scaleway.Cloud, who string, wanted ...Storage) List {
	all := demands{}
	for _, s := range wanted {
		all.addStorage(s, who, unusedStorage)
	}
	a, err := Input{Cloud: c}.readAccount(ctx, all, false)
	if err != nil {
		return From(err).causedBy(problem.QuotaTooSmall)
	}
	return a.compare(all).causedBy(problem.QuotaTooSmall)
}

const unusedStorage = "delete volumes and snapshots that you do not use"

const smallerDisks = "delete volumes that you do not use, or lower a count or the size of a new disk in the file"

func (all demands) addStorage(s Storage, who, less string) {
	all.addMany(demand{kind: storage, noun: "GB of volumes", names: offers.StorageQuota, who: who, less: less},
		s.Zone, gigabytes(s.Size))
	all.addMany(demand{kind: volumes, noun: volumes, names: offers.VolumeQuota, who: who, less: less, vague: true},
		s.Zone, s.Volumes)
	all.addMany(demand{kind: snapshots, noun: snapshots, names: offers.SnapshotQuota, who: who, less: less,
		vague: true}, s.Zone, s.Snapshots)
}

func gigabytes(size estate.Size) int { return int((size + estate.GB - 1) / estate.GB) }

// storage is what the plan's new and growing volumes add. Snapshots and the cluster's later volumes do not count.
func (in Input) storage() (out []Storage) {
	for _, a := range in.Plan.Actions {
		v, is := a.Step.Spec.(blueprint.Volume)
		old, exists := in.Live.Steps[a.Step.ID].Spec.(blueprint.Volume)
		switch {
		case is && a.Op == plan.Create:
			out = append(out, Storage{Zone: v.Zone, Size: v.Size, Volumes: 1})
		case exists && a.Op == plan.Update && v.Size > old.Size:
			out = append(out, Storage{Zone: v.Zone, Size: v.Size - old.Size})
		}
	}
	return out
}
