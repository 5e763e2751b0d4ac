package restore

import (
	"context"
	"errors"
	"fmt"

	"bastide/internal/operation"
	"bastide/internal/operation/backup"
	"bastide/internal/operation/restore/refresh"
	"bastide/internal/talos/snapshot"
)

// Refresh goes on without the correction if the snapshot is whole and of this place. It may be the only one, and the
// add-ons make the same changes later.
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
	failure := refresh.Snapshot(d.file, keys, v.Estate, facts, d.old.separated)
	if failure == nil {
		failure = nameNewServers(d, keys, v.Now())
	}
	if failure == nil {
		return nil
	}
	if _, err := snapshot.Inspect(d.file); err != nil || d.old.separated {
		return fmt.Errorf("correcting the controllers in the snapshot %s: %w", d.ID, errors.Join(failure, err))
	}
	c.Notice("warning: the controllers have their old keys and servers until the add-ons are applied: " + failure.Error())
	return nil
}
