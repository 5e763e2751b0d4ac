package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/runtime"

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
	if err := leaveOtherEstate(v, d, keys); err != nil {
		return fmt.Errorf("separating the snapshot %s from its old estate: %w", d.ID, err)
	}
	failure := refresh.Snapshot(d.file, keys, v.Estate, facts, d.moved)
	if failure == nil {
		return nil
	}
	if _, err := snapshot.Inspect(d.file); err != nil || d.moved {
		return fmt.Errorf("correcting the controllers in the snapshot %s: %w", d.ID, errors.Join(failure, err))
	}
	c.Notice("warning: the controllers have their old keys and servers until the add-ons are applied: " + failure.Error())
	return nil
}

// leaveOtherEstate treats a snapshot from another project or region as a rebuild does, such as that of --file.
func leaveOtherEstate(v *operation.Survey, d *Data, keys snapshot.Keys) (err error) {
	if d.moved {
		return nil
	}
	if d.moved, err = refresh.Moved(v.Estate, d.file, keys); err != nil || !d.moved {
		return err
	}
	move := relocation{newPlace: placeOf(v.Estate)}
	if move.staying, err = stayingNodes(d, keys, v.Inventory); err != nil {
		return err
	}
	volumes := swap{retains: d.point.ID == ""} // a copy has done that for the volumes that it lacks
	return keys.Rewrite(d.file, slices.Concat(volumes.folders(), move.folders()),
		func(o runtime.Object) bool { return volumes.edit(o) && move.edit(o) })
}
