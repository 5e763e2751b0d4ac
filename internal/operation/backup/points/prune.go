package points

import (
	"context"
	"time"
)

// prune deletes the outdated points, except those that a stopped restore may need.
func (k *Keeper) prune(ctx context.Context, all List, c content) error {
	restores, err := k.bucket.Restores(ctx)
	if err != nil {
		return err
	}
	wanted := k.estate.Backup.Points
	for _, p := range all.Outdated(wanted.Retention()) {
		// Requested points must not shorten the time in which a deletion can be noticed.
		young := time.Since(p.Written) < time.Duration(wanted.Keep)*wanted.Period()
		if claim := all.lastCopyIn(p); claim != "" && young {
			k.notice("the restore point " + p.ID + " stays for now, because no later one has that volume of " + claim)
			continue
		}
		if restores.Needing(p.Point) != nil || c.needs(p) != "" {
			k.notice("the restore point " + p.ID + " stays, because an unfinished restore needs it")
			continue
		}
		copying, err := k.bucket.Copying(ctx, p.ID)
		if err != nil {
			return err
		}
		if copying {
			k.notice("the restore point " + p.ID + " stays for now, because a run is copying it to the replica")
			continue
		}
		if err := k.remove(ctx, p); err != nil {
			return err
		}
		k.notice("deleted the restore point " + p.ID + ", as backup.points says")
	}
	return nil
}
