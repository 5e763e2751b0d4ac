package destroy

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/objects"
	"bastide/internal/store"
)

// clearPointCopies deletes the replica's copies of restore points.
func clearPointCopies(ctx context.Context, replica *store.Store) error {
	copies := store.PointCopies{Store: replica}
	all, err := copies.List(ctx)
	if err != nil && !objects.Is(err, "NoSuchBucket") {
		return err
	}
	for _, c := range all {
		if err := copies.Remove(ctx, c.ID); err != nil {
			return err
		}
	}
	return nil
}

// whyFolderStays is empty if the estate's folder in the replica may go. It stays whole or not at all, because a copy
// needs its snapshot of etcd and the secrets bundle. Another estate can take the folder's name once the bucket is gone.
func (s *Destroyer) whyFolderStays(ctx context.Context, d *Teardown) (string, error) {
	replica, err := s.ReplicaStore()
	if err != nil {
		return "", err
	}
	all, err := store.PointCopies{Store: replica}.List(ctx)
	if err != nil && !objects.Is(err, "NoSuchBucket") {
		return "", err
	}
	origin := ""
	needed := []blueprint.Data{blueprint.DataStore}
	for _, c := range all {
		origin = cmp.Or(c.Origin, origin)
		if c.Unfinished || c.Damaged != "" || len(c.Volumes) > 0 {
			needed = append(needed, blueprint.DataVolumes)
		}
		if len(c.Databases) > 0 {
			needed = append(needed, blueprint.DataPostgres)
		}
	}
	slices.Sort(needed)
	option := d.DeleteWith(slices.Compact(slices.Clone(needed))...)
	switch {
	case origin != "" && !strings.HasPrefix(origin, s.Estate.Scaleway.Project+"/"+s.Estate.Scaleway.Region):
		return "the estate in " + origin + " has made its newest copy", nil
	case len(all) > 0 && s.old != nil && !s.old.copied:
		return "the rebuilt estate has no whole copy yet; after its first, " + option + " deletes the folder", nil
	case slices.ContainsFunc(needed, func(class blueprint.Data) bool { return !slices.Contains(d.data, class) }):
		return "its copies have more data than you have named; " + option + " deletes it", nil
	}
	return "", nil
}
