package restore

import (
	"context"
	"maps"
	"slices"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/backup"
	"bastide/internal/backup/loss"
	"bastide/internal/backup/source"
	"bastide/internal/kube/reclaim"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

// UnclaimedVolume is a volume that was in use after an etcd snapshot was taken, but belongs to no claim in it.
type UnclaimedVolume struct {
	ID   string `json:"id"` // at Scaleway
	Name string `json:"name"`
	Zone string `json:"zone"`

	size    int64
	created time.Time
}

// Advice says how to get its data back.
func (u UnclaimedVolume) Advice() string {
	facts := words.GB(u.size) + ", created " + outcome.Time(u.created)
	return advice.Sayf("no claim in the snapshot has it (%s), but it was used later, so it may contain newer data; "+
		"in the restored cluster, `%s` gives it to a claim", facts, loss.ClaimUnclaimed(u.ID)).Text
}

// unclaimedIn finds the unclaimed volumes by comparing an etcd snapshot with Scaleway. began is the start of the
// restore, which detaches such volumes.
func (c cluster) unclaimedIn(
	ctx context.Context, v *operation.Survey, d *Data, began time.Time,
) (all []UnclaimedVolume, _ error) {
	current, err := scaleway.Attachments{Cloud: v.Cloud, Inventory: v.Inventory}.Volumes(ctx)
	if err != nil {
		return nil, err
	}
	if len(current) == 0 {
		return nil, nil
	}
	stored, err := c.storedVolumes(d)
	if err != nil {
		return nil, err
	}

	for _, id := range slices.Sorted(maps.Keys(current)) {
		volume := current[id]
		attached := volume.Node != "" || volume.Detached.After(began)
		usedLater := attached || !volume.Created.Before(d.Time) || volume.Detached.After(d.Time)

		unknown := stored[id] == nil && usedLater
		rebound := stored[id] != nil && stored[id].Status.Phase != core.VolumeBound && attached
		unclaimed := unknown || rebound
		if volume.OfDriver && unclaimed {
			all = append(all, UnclaimedVolume{ID: id, Name: volume.Name, Zone: volume.Zone, size: volume.Size,
				created: volume.Created})
		}
	}
	return all, nil
}

// unclaimedRows returns a row for each unclaimed volume. It is used when no running cluster can name their claims.
func (c cluster) unclaimedRows(ctx context.Context, v *operation.Survey, d *Data) (rows []Change, _ error) {
	all, err := c.unclaimedIn(ctx, v, d, time.Now())
	if err != nil {
		return nil, err
	}

	for _, u := range all {
		rows = append(rows, unusedVolumeRow(u.ID, u.Advice()))
	}
	return rows, nil
}

// unclaimedAfter returns the unclaimed volumes after a restore of etcd alone. The result for a restore point lists its
// old volumes itself.
func (r *restore) unclaimedAfter(ctx context.Context, began time.Time) []UnclaimedVolume {
	if r.point.stores != nil {
		return nil
	}

	all, err := r.target.Unclaimed(ctx, r.Last, r.source, began)
	if err != nil {
		r.User.Notice(advice.Sayf("not checked: whether a volume is newer than the snapshot: %s; `%s` lists unused volumes",
			err.Error(), advice.Bastide("doctor", advice.Env)).Text)
	}

	choseRollback := !r.rescues() && r.etcd != replacedEarlier
	if len(all) > 0 && !choseRollback {
		if err := noteUnclaimed(ctx, r.Last, all); err != nil {
			r.User.Notice("warning: status will not remind you of the volumes without a claim: " + err.Error())
		}
	}
	return all
}

// noteUnclaimed lets status report the volumes until the user restores them or accepts the loss.
func noteUnclaimed(ctx context.Context, v *operation.Survey, all []UnclaimedVolume) error {
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()

	var ids []string
	for _, u := range all {
		ids = append(ids, u.ID)
	}
	return loss.NoteUnclaimed(ctx, api, ids)
}

// Unclaimed returns the unclaimed volumes, except those that the restored cluster has given to a claim by now. If it
// cannot read the cluster, it returns all of them with the error.
func (c cluster) Unclaimed(
	ctx context.Context, v *operation.Survey, d *Data, began time.Time,
) ([]UnclaimedVolume, error) {
	all, err := c.unclaimedIn(ctx, v, d, began)
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, nil
	}

	handles, err := boundVolumes(ctx, v)
	if err != nil {
		return all, err
	}

	for _, handle := range handles {
		all = slices.DeleteFunc(all, func(u UnclaimedVolume) bool { return u.ID == handle.ID() })
	}
	return all, nil
}

// storedVolumes returns the Block Storage PersistentVolumes in an etcd snapshot, by their IDs at Scaleway.
func (c cluster) storedVolumes(d *Data) (map[string]*core.PersistentVolume, error) {
	keys, err := backup.KeysOf(c.Session)
	if err != nil {
		return nil, err
	}

	objects, err := typedObjects(d.file, keys, isVolumeOrClaim)
	// Like typedObjects, this returns the readable volumes together with the error.
	byID := map[string]*core.PersistentVolume{}
	for _, o := range objects {
		if v, ok := o.(*core.PersistentVolume); ok && reclaim.OfDriver(v) {
			byID[reclaim.HandleOf(v).ID()] = v
		}
	}
	return byID, err
}

// skippedVolumes returns a row for each kept volume with writes that the restored cluster lacks. None of them expires
// afterwards: it either loses its PersistentVolume, or pendingDeletions cancels its expiry.
func (c cluster) skippedVolumes(ctx context.Context, v *operation.Survey, d *Data) (rows []Change, _ error) {
	reading := loss.Read(ctx, v.Survey)
	l := source.Locator{Kept: reading.Kept(ctx, v.Survey, "")}
	if len(l.Kept) == 0 {
		return nil, reading.Unread
	}

	stored, err := c.storedVolumes(d)
	if err != nil {
		return nil, err
	}

	for _, kept := range l.Kept {
		if !reclaim.OfDriver(&kept) {
			continue
		}

		claim := loss.ClaimOf(kept)
		id := reclaim.HandleOf(&kept).ID()
		swapped := slices.ContainsFunc(d.point.Volumes, func(p store.PointVolume) bool { return p.VolumeID == id })
		usedAgain := stored[id] != nil && stored[id].Status.Phase == core.VolumeBound && !swapped
		newer := stored[id] == nil || l.Skipped(claim, d.Time, "").Find(claim, kept.Name) != nil
		if usedAgain || !newer {
			continue
		}

		note := advice.Sayf("it may contain newer data than the backup; after the restore, `%s` gives it to that claim",
			advice.Bastide("restore", advice.Env, "--namespace", claim.Namespace, "--claim", claim.Name, "--volume", id))
		rows = append(rows, unusedVolumeRow(kept.Name, note.Text))
	}
	return rows, nil
}

func unusedVolumeRow(name, note string) Change {
	return Change{What: "volume " + name, Afterwards: "kept, unused", Note: note}
}
