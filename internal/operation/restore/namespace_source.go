package restore

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation"

	"bastide/internal/operation/backup"
	"bastide/internal/operation/backup/points"
	"bastide/internal/operation/restore/namespace"
	"bastide/internal/operation/secrets"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store"
)

// namespaceSource chooses the snapshot and the point from which a namespace comes back.
type namespaceSource struct {
	Options
	cluster cluster
}

func (s namespaceSource) check() error {
	if len(validation.IsDNS1123Label(s.Namespace)) > 0 {
		return outcome.Refuse("nothing was restored", fmt.Sprintf("%q is not the name of a namespace", s.Namespace),
			"give --namespace one name, of lower-case letters, digits and dashes")
	}
	return s.Options.check(s.cluster.Estate)
}

func (s namespaceSource) content(ctx context.Context) (c *namespace.Content, err error) {
	switch {
	case s.File != "":
		c, err = s.read(s.cluster.ReadFile(s.File, s.NoDigest))
	case s.Point != "":
		return s.ofPoint(ctx)
	case s.ID != "":
		c, err = s.read(s.cluster.Download(ctx, s.From, s.ID))
	default:
		return s.newest(ctx)
	}
	if c == nil && err == nil {
		err = outcome.Refuse("the snapshot "+cmp.Or(s.File, s.ID)+" has no namespace "+s.Namespace,
			"it did not exist then, or was being deleted", "name no snapshot, and bastide takes the newest that has it")
	}
	return c, err
}

func (s namespaceSource) ofPoint(ctx context.Context) (*namespace.Content, error) {
	all, err := points.Read(ctx, s.cluster.Session)
	if err != nil {
		return nil, err
	}
	p, err := all.Named(s.Point)
	if err != nil {
		return nil, err
	}
	s.ID = p.ID
	s.Point = ""
	return s.content(ctx)
}

// newest opens one snapshot after the other. An unused namespace counts only if no snapshot has more of it.
func (s namespaceSource) newest(ctx context.Context) (*namespace.Content, error) {
	all, err := s.cluster.List(ctx, s.From)
	if err != nil {
		return nil, err
	}
	if before, _ := moment(s.At); !before.IsZero() { // check has read it
		all = slices.DeleteFunc(all, func(snap store.Snapshot) bool { return snap.Taken.After(before) })
	}
	if len(all) == 0 {
		return nil, outcome.Refuse("there is no snapshot to restore "+s.Namespace+" from", "",
			advice.Sayf("`%s` shows when snapshots were taken", advice.Bastide("etcd", "list", advice.Env)))
	}
	var unused *namespace.Content
	for _, snap := range slices.Backward(all) {
		c, err := s.read(s.cluster.download(ctx, s.From, snap))
		switch {
		case backup.Damaged(err):
			s.cluster.Notice("skipping the damaged snapshot " + snap.ID)
		case err == nil && c != nil && c.HalfRestored():
			s.cluster.Notice("skipping the snapshot " + snap.ID + ", which was taken during a restore of " + s.Namespace)
		case err != nil, c != nil && !c.Unused():
			return c, err
		}
		unused = cmp.Or(unused, c)
	}
	if unused != nil {
		return unused, nil
	}
	return nil, outcome.Refuse("no snapshot has the namespace "+s.Namespace,
		fmt.Sprintf("snapshots that bastide tried: %d", len(all)),
		advice.Sayf("check the name; `%s` shows when snapshots were taken", advice.Bastide("etcd", "list", advice.Env)))
}

// read takes the namespace out of a database that was just opened, and closes that.
func (s namespaceSource) read(d *Data, err error) (*namespace.Content, error) {
	defer d.close()
	if err != nil {
		return nil, err
	}
	keys, err := backup.KeysOf(s.cluster.Session)
	if err != nil {
		return nil, err
	}
	c, err := namespace.Read(d.file, keys, d.ID, s.Namespace)
	if c == nil {
		return nil, err
	}
	c.Taken = d.Time
	_, err = s.cluster.checkKeys(d, keys)
	return c, err
}

// point is the newest one up to the snapshot that knows a claim of the namespace; empty if there is none.
func (s namespaceSource) point(ctx context.Context, c *namespace.Content) (none store.Point, err error) {
	if !c.HasClaims() {
		return none, nil
	}
	all, err := points.Read(ctx, s.cluster.Session)
	for _, p := range slices.Backward(all) {
		switch {
		case p.Unfinished, p.Taken.After(c.Taken) && p.ID != c.Snapshot:
		case p.Damaged != "" && !s.Partial:
			return none, outcome.Refuse("the point "+p.ID+" is damaged, and nothing was changed", p.Damaged,
				"add --partial to take the volumes of an earlier point; without one, the claims begin empty")
		case c.InPoint(p.Point):
			return p.Point, nil
		}
	}
	return none, err
}

// entry lets a later run continue with the same snapshot.
func (s namespaceSource) entry(r namespace.Restore) store.PartRestore {
	return store.PartRestore{Namespace: s.Namespace, Stage: store.Replacing, Snapshot: r.Content.Snapshot,
		Point: r.Point.ID, File: s.File, NoDigest: s.NoDigest, Replica: s.From == secrets.FromReplica, Partial: s.Partial}
}
