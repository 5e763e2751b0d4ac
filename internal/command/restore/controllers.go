package restore

import (
	"context"
	"errors"
	"fmt"

	"bastide/internal/backup"
	"bastide/internal/command/restore/reconcile"
	"bastide/internal/command/restore/refresh"
	"bastide/internal/operation"
	"bastide/internal/scaleway"
	"bastide/internal/talos/snapshot"
)

// Refresh corrects bastide's controllers in the etcd snapshot. If that fails, it only warns, provided that the snapshot
// is intact and from this project and region: it might be the only one, and the add-ons make the same changes later.
func (c cluster) Refresh(ctx context.Context, v *operation.Survey, d *Data) error {
	keys, err := backup.KeysOf(c.Session)
	if err != nil {
		return err
	}
	facts, err := v.AddOns.Facts(ctx, v.Now())
	if err != nil {
		return err
	}

	if err := separate(v.Estate, d, keys); err != nil {
		return fmt.Errorf("separating the snapshot %s from its old estate: %w", d.ID, err)
	}

	if err := c.fenceEarlierVolumes(ctx, v, d, keys); err != nil {
		return fmt.Errorf("looking for databases with earlier volumes in the snapshot %s: %w", d.ID, err)
	}

	if err := withholdLocalVolumes(v.Estate, d, keys); err != nil {
		return fmt.Errorf("keeping pods from the local volumes in the snapshot %s: %w", d.ID, err)
	}

	// The result names the workloads that stay down without these edits.
	if err := errors.Join(c.emptyExcludedClaims(ctx, v, d, keys), keepReleased(v, d, keys)); err != nil {
		c.Notice("warning: some pods might stay with a deleted volume or a dead worker: " + err.Error())
	}

	editErr := refresh.Snapshot(d.file, keys, v.Estate, facts, d.old.separated)
	if editErr == nil {
		editErr = nameNewServers(d, keys, v.Now())
	}
	if editErr == nil {
		return nil
	}

	if _, err := snapshot.Inspect(d.file); err != nil || d.old.separated {
		return fmt.Errorf("correcting the controllers in the snapshot %s: %w", d.ID, errors.Join(editErr, err))
	}
	c.Notice("warning: the controllers have their old keys and servers until the add-ons are applied: " + editErr.Error())
	return nil
}

// Reconcile corrects the attachments in the etcd snapshot, and starts to move volumes to their pods. It fails if it
// cannot list the volumes, because a stale attachment lets the storage driver detach a volume that a pod uses.
func (c cluster) Reconcile(ctx context.Context, v *operation.Survey, d *Data) (stop func(), err error) {
	r := reconcile.New(v.Survey, c.Notice)
	if !operation.Begins(v.Planned) {
		return r.Start(ctx), nil
	}

	keys, err := backup.KeysOf(c.Session)
	if err != nil {
		return nil, err
	}
	current, err := scaleway.Attachments{Cloud: v.Cloud, Inventory: v.Inventory}.Volumes(ctx)
	if err != nil {
		return nil, err
	}

	// An object that this bastide cannot decode must not stop the restore of what may be the only snapshot.
	if editErr := r.CorrectSnapshot(ctx, d.file, keys, current); editErr != nil {
		if _, err := snapshot.Inspect(d.file); err != nil {
			return nil, fmt.Errorf("correcting the volumes in the snapshot %s: %w", d.ID, errors.Join(editErr, err))
		}
		c.Notice("warning: the cluster starts with the snapshot's addresses and attachments: " + editErr.Error())
	}
	return r.Start(ctx), nil
}

func (c cluster) ReadBack(ctx context.Context, v *operation.Survey) (mismatchErr, err error) {
	return reconcile.New(v.Survey, c.Notice).ReadBack(ctx)
}
