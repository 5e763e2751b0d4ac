package restore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"bastide/internal/kube"
	"bastide/internal/operation/backup"
	"bastide/internal/operation/backup/source"
	"bastide/internal/operation/restore/namespace"
	"bastide/internal/operation/secrets"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

// namespaceSource finds the snapshot with the objects of a namespace.
type namespaceSource struct {
	Options
	cluster cluster
}

func (s *namespaceSource) check() error {
	if len(validation.IsDNS1123Label(s.Namespace)) > 0 {
		return outcome.Refuse("nothing was restored", fmt.Sprintf("%q is not the name of a namespace", s.Namespace),
			"give --namespace one name, of lower-case letters, digits and dashes")
	}
	return s.read(s.cluster.Estate)
}

// contentFor returns what a restore gives a cluster. It goes on with the choices of an unfinished one.
func (s *namespaceSource) contentFor(
	ctx context.Context, api *kube.Client, open restores.Entry,
) (*namespace.Content, error) {
	unfinished, err := namespace.Unfinished(ctx, api, s.Namespace)
	if err != nil {
		return nil, err
	}

	// A newer snapshot may have half of the namespace.
	if id := unfinished.Snapshot; id != "" && !s.named() {
		if file, _, is := strings.Cut(id, "@"); is {
			return nil, outcome.Refuse("the restore of "+s.Namespace+" from the file "+file+" is not finished", "",
				"name that file with --file again")
		}
		s.cluster.Notice("continuing the restore of " + s.Namespace + " from the snapshot " + id)
		s.ID = id
		if open.Replica {
			s.From = secrets.FromReplica
		}
	}

	c, err := s.content(ctx)
	if err == nil && s.ID == unfinished.Snapshot && s.Point == "" {
		err = c.UseVolumes(ctx, api, unfinished.Volumes, nil)
	}
	if err != nil {
		return nil, err
	}
	return c, c.UseVolumes(ctx, api, s.Volumes, s.Claims)
}

func (s *namespaceSource) content(ctx context.Context) (c *namespace.Content, err error) {
	s.cluster.Warn(newFieldsWarning(s.cluster.Estate, "built-in objects"))
	switch {
	case s.ID == namespace.NoSnapshot:
		return namespace.Bare(s.Namespace), nil
	case s.File != "":
		c, err = s.open(s.cluster.ReadFile(s.File, s.NoDigest))
	case s.Point != "" && s.ID == "":
		return s.ofPoint(ctx)
	case s.ID != "":
		c, err = s.open(s.cluster.Download(ctx, s.From, s.ID))
	default:
		return s.newest(ctx)
	}
	if c == nil && err == nil {
		err = outcome.Refuse("the snapshot "+cmp.Or(s.File, s.ID)+" has no namespace "+s.Namespace,
			"it did not exist then, or was being deleted",
			"if you do not name a snapshot, bastide uses the newest one that contains it")
	}
	return c, err
}

func (s *namespaceSource) ofPoint(ctx context.Context) (*namespace.Content, error) {
	backups, err := readCatalog(ctx, s.cluster.Env, s.wish())
	if err != nil {
		return nil, err
	}
	return s.objectsIn(ctx, backups)
}

func (s *namespaceSource) objectsIn(ctx context.Context, backups *catalog) (*namespace.Content, error) {
	id, place, err := backups.Objects(s.wish(), s.Namespace)
	if local, _ := backups.Points.Find(id); !local.HasEtcd() && backups.widen(ctx) {
		id, place, err = backups.Objects(s.wish(), s.Namespace)
	}
	if err != nil {
		return nil, err
	}
	if place == source.Copied {
		s.From = secrets.FromReplica
	}
	s.ID = id
	s.Point = id
	return s.content(ctx)
}

// newest opens one snapshot after the other. An unused namespace counts only if no snapshot has more of it.
func (s *namespaceSource) newest(ctx context.Context) (*namespace.Content, error) {
	all, err := s.cluster.List(ctx, s.From)
	if err != nil {
		return nil, err
	}
	if before := s.wish().Before; !before.IsZero() {
		all = slices.DeleteFunc(all, func(snap store.Snapshot) bool { return snap.Taken.After(before) })
	}
	if len(all) == 0 && len(s.Volumes) == 0 {
		return nil, outcome.Refuse("there is no snapshot to restore "+s.Namespace+" from", "",
			advice.Sayf("`%s` shows when snapshots were taken", advice.Bastide("etcd", "list", advice.Env)))
	}
	var unused *namespace.Content
	undo := ""
	for _, snap := range store.SearchOrder(all) {
		c, err := s.open(s.cluster.download(ctx, s.From, snap))
		switch {
		case backup.Damaged(err):
			s.cluster.Notice("skipping the damaged snapshot " + snap.ID)
		case err == nil && c != nil && c.HalfRestored():
			s.cluster.Notice("skipping the snapshot " + snap.ID + ", which was taken during a restore of " + s.Namespace)
		case err == nil && c != nil && snap.OfPoint() && snap.By == store.TakenBeforeRestore:
			undo = cmp.Or(undo, snap.ID)
			continue
		case err != nil, c != nil && !c.Unused():
			s.announceNewer(snap, all[len(all)-1])
			return c, err
		}
		unused = cmp.Or(unused, c)
	}
	if unused != nil {
		return unused, nil
	}
	if len(s.Volumes) > 0 {
		return namespace.Bare(s.Namespace), nil
	}
	return nil, s.notFound(len(all), undo)
}

// announceNewer names the newest snapshot if the search has passed over it because it is meant for rescues.
func (s *namespaceSource) announceNewer(chosen, newest store.Snapshot) {
	if newest.ForRescue() && !chosen.ForRescue() {
		s.cluster.Notice("skipping the newer snapshot " + newest.ID + ", because a restore took it, perhaps after the " +
			"damage; if objects are missing afterwards, run the command again with --snapshot " + newest.ID)
	}
}

func (s *namespaceSource) notFound(tried int, undo string) error {
	again := advice.Bastide("restore", advice.Env, "--namespace", s.Namespace)
	if undo != "" {
		return outcome.Refuse("the namespace "+s.Namespace+" is only in a state that a restore has replaced",
			"bastide uses such a snapshot only if you name it",
			advice.Sayf("if you want that state, run `%s`", again.With("--snapshot", undo, "--from", s.From)))
	}
	do := advice.Sayf("check the name; `%s` shows when snapshots were taken", advice.Bastide("etcd", "list", advice.Env))
	if s.cluster.Estate.Addons.Storage.KeepsDeletedFor() > 0 {
		do = do.And(advice.Sayf("`%s` lists the volumes of deleted claims, which need no snapshot",
			advice.Bastide("status", advice.Env)))
	}
	if s.cluster.Estate.Store.Replica != nil && s.From != secrets.FromReplica {
		do = do.And(advice.Sayf("`%s` searches the replica", again.With("--from", "replica")))
	}
	return outcome.Refuse("no snapshot has the namespace "+s.Namespace,
		fmt.Sprintf("snapshots that bastide tried: %d", tried), do)
}

// open takes the namespace out of a database that was just opened, and closes that.
func (s *namespaceSource) open(d *Data, err error) (*namespace.Content, error) {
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

// claims finds the data of each claim, up to the time of the objects. The snapshot of a point names that point.
func (s *namespaceSource) claims(
	ctx context.Context, v *session.Survey, r *namespace.Restore, volumes *claimVolumes,
) error {
	c := r.Content
	l, err := readLocator(ctx, s.cluster.Env, v, s.Namespace)
	if err != nil {
		return err
	}
	r.Locator = l.Locator
	if len(c.Claims()) == 0 || c.Snapshot == namespace.NoSnapshot {
		return nil
	}

	wish := s.wish()
	wish.Before = c.Taken
	backups, err := readCatalog(ctx, s.cluster.Env, wish)
	if err != nil {
		return err
	}
	if backups.IsUndo(s.ID) {
		wish.Point = s.ID
	}
	if r.Newest {
		wish.After = l.Now.Restored
	}
	r.Data = volumes.choose(ctx, backups, wish, c.Claims(), volumeZones(v.Estate))

	var inSnapshot []string
	for _, claim := range c.Claims() {
		inSnapshot = append(inSnapshot, claim.Volume)
	}
	l.compare(backups, inSnapshot)
	r.Locator = l.Locator
	if r.Newest {
		if err := c.UseNewest(ctx, r.API, &r.Locator); err != nil {
			return err
		}
	}

	return s.useLaterInstances(ctx, v, r)
}

// wantsNewest reports whether the user has left the choice of the data to bastide, in this run or in the one that it
// continues. open is the entry of that run, if any.
func (s *namespaceSource) wantsNewest(open restores.Entry) bool {
	return !s.named() || (open.Newest && s.Point == "" && s.ID == open.Snapshot)
}

// entry lets a later run continue with the same snapshot.
func (s *namespaceSource) entry(r namespace.Restore) restores.Entry {
	from := restores.Source{Snapshot: r.Content.Snapshot, Point: r.Point(), File: s.File, NoDigest: s.NoDigest,
		Replica: s.fromReplica(), Partial: s.Partial, Newest: r.Newest}
	if r.FromPoint {
		from.Point = s.Point
		from.Snapshot = ""
	}
	return restores.ForNamespace(s.Namespace, from)
}

// readRecord reads the unfinished restores. A file or the replica does without them: the bucket may be lost.
func (s *namespaceSource) readRecord(ctx context.Context) (restores.Record, error) {
	record, err := s.cluster.Restores(ctx)
	if err != nil && (s.File != "" || s.fromReplica()) {
		s.cluster.Warn([]string{"not checked: whether another restore of " + s.Namespace + " is unfinished: " + err.Error()})
		return restores.Record{}, nil
	}
	return record, err
}
