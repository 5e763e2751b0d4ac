package points

import (
	"context"
	"time"

	"bastide/internal/backup/loss"
	"bastide/internal/backup/retention"
	"bastide/internal/outcome"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

// prune deletes the outdated points, except those that a stopped restore may need, and the last with lost data.
func (k *Keeper) prune(ctx context.Context, all List, c content) error {
	if unread := all.DumpsUnread(); unread != nil {
		why, _ := outcome.Explain(unread)
		k.notice("old restore points are kept: " + why)
		return nil
	}

	unfinished, err := restores.Read(ctx, k.bucket)
	if err != nil {
		return err
	}

	old, youth := k.outdated(ctx, all)
	guard := loss.NewGuard(ctx, k.present, all.usable())
	for _, p := range old {
		if why := guard.Keeps(p.ID); why != "" {
			k.notice("the restore point " + p.ID + " is kept, because " + why)
			continue
		}
		// Requested points must not shorten the time in which a deletion can be noticed.
		young := time.Since(p.Written) < youth
		if claim := all.lastCopyIn(p); claim != "" && young {
			k.notice("the restore point " + p.ID + " is kept for now, because no later one includes that volume of " + claim)
			continue
		}
		if unfinished.Needing(p.Point) != nil || c.needs(p) != "" {
			k.notice("the restore point " + p.ID + " is kept, because an unfinished restore needs it")
			continue
		}
		copying, err := k.bucket.Copying(ctx, p.ID)
		if err != nil {
			return err
		}
		if copying {
			k.notice("the restore point " + p.ID + " is kept for now, because another run is copying it to the replica")
			continue
		}
		if err := k.Remove(ctx, p); err != nil {
			return err
		}
		k.notice("deleted the restore point " + p.ID + ", as backup.points says")
	}
	return nil
}

// outdated returns the points that both the file and the recorded retention give up, and the longer of the times that
// their newest points span.
func (k *Keeper) outdated(ctx context.Context, all List) (old List, youth time.Duration) {
	file := k.estate.Backup.Points.Retention()
	byFile := all.Outdated(file)
	if len(byFile) == 0 {
		return nil, 0
	}

	rules, err := k.recorded(ctx)
	if err != nil {
		k.notice("old restore points are kept: " + err.Error())
		return nil, 0
	}

	recorded := rules.Points.ForPoints()
	old, spared := retention.Split(byFile, all.Outdated(recorded), func(p Point) string { return p.ID })
	if len(spared) > 0 {
		k.notice(retention.KeptBeyond("backup.points", len(spared)))
	}
	return old, max(time.Duration(file.Keep)*file.Every, time.Duration(recorded.Keep)*recorded.Every)
}

// usable are the believed records, with the parts that exist.
func (l List) usable() (all []store.Point) {
	for _, p := range l {
		if !p.Unfinished && p.Damaged == "" && !p.invented {
			all = append(all, loss.Usable(p.Point, func(v store.PointVolume) bool { return p.Has(v.SnapshotID) },
				func(db store.PointDatabase) bool { return p.Has(db.BackupID) }))
		}
	}
	return all
}
