package restore

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"bastide/internal/backup"
	"bastide/internal/operation"
	"bastide/internal/scaleway"
	"bastide/internal/store"
	"bastide/internal/talos/snapshot"
)

// earlierVolumes returns the claims of archiving databases to which a restore of etcd alone gives a volume that they
// have left since. It asks only Scaleway, so that a rescue and a continued run get the same answer: no server has that
// volume, and one that the snapshot does not use has been in use.
func (c cluster) earlierVolumes(
	ctx context.Context, v *operation.Survey, d *Data, keys snapshot.Keys,
) ([]store.PointVolume, error) {
	if d.point.ID != "" {
		return nil, nil
	}

	// A snapshot that cannot be read completely is still restored, and the table above the prompt reports that.
	then, _ := c.volumesIn(d)
	var claims []store.PointVolume
	for _, claim := range slices.Sorted(maps.Keys(then)) {
		namespace, name, _ := strings.Cut(claim, "/")
		claims = append(claims, store.PointVolume{Namespace: namespace, Claim: name})
	}
	// This fails only if the whole file is unreadable, and then volumesIn has failed too.
	if archiving, _ := describeFences(d.file, keys, claims); len(archiving) == 0 {
		return nil, nil
	}

	successors, err := c.unclaimedIn(ctx, v, d, time.Now())
	if err != nil || len(successors) == 0 {
		return nil, err
	}
	current, err := scaleway.Attachments{Cloud: v.Cloud, Inventory: v.Inventory}.Volumes(ctx)
	if err != nil {
		return nil, err
	}

	return slices.DeleteFunc(claims, func(claim store.PointVolume) bool {
		volume, exists := current[path.Base(then[claim.Namespace+"/"+claim.Claim])]
		return !exists || volume.Server != ""
	}), nil
}

// announceEarlierVolumes notes the databases that fenceEarlierVolumes will fence, for the prompt.
func (c cluster) announceEarlierVolumes(ctx context.Context, v *operation.Survey, d *Data) error {
	keys, err := backup.KeysOf(c.Session)
	if err != nil {
		return err
	}

	claims, err := c.earlierVolumes(ctx, v, d, keys)
	if err != nil || len(claims) == 0 {
		return err
	}
	d.fences, err = describeFences(d.file, keys, claims)
	return err
}

// fenceEarlierVolumes fences those databases in the etcd snapshot. Their manifests might name the archive of the later
// volumes, which the earlier ones would overwrite.
func (c cluster) fenceEarlierVolumes(ctx context.Context, v *operation.Survey, d *Data, keys snapshot.Keys) error {
	claims, err := c.earlierVolumes(ctx, v, d, keys)
	if err != nil {
		return err
	}
	return prepareDatabases(d.file, keys, claims, c.Notice)
}
