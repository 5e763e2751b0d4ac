package live

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"bastide/internal/backup"
	"bastide/internal/backup/loss"
	"bastide/internal/backup/source"
	"bastide/internal/command/restore"
	"bastide/internal/command/restore/namespace"
	"bastide/internal/kube"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/secrets"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

// namespaceSource finds the etcd snapshot that contains the objects of a namespace.
type namespaceSource struct {
	Options
	cluster restore.Snapshots
}

func (s *namespaceSource) check() error {
	if len(validation.IsDNS1123Label(s.Namespace)) > 0 {
		return outcome.Refuse("nothing was restored", fmt.Sprintf("%q is not the name of a namespace", s.Namespace),
			"give --namespace one name, of lower-case letters, digits and dashes")
	}
	return cmp.Or(namespace.CheckSelectors(s.Only), s.ReadForPart(s.cluster.Estate))
}

// contentFor returns the objects to restore. It continues with the choices of an unfinished restore.
func (s *namespaceSource) contentFor(
	ctx context.Context, api *kube.Client, open restores.Entry,
) (*namespace.Content, error) {
	unfinished, err := namespace.Unfinished(ctx, api, s.Namespace)
	if err != nil {
		return nil, err
	}

	// A run with another selection would end the unfinished restore too early, or bring back more than it should.
	if unfinished.Run != "" && len(s.Only) > 0 && !slices.Equal(s.Only, unfinished.Only) {
		return nil, outcome.Refuse("nothing was restored", "another restore of "+s.Namespace+" is unfinished",
			advice.Sayf("first finish it with `%s`", advice.Bastide("restore", advice.Env, "--namespace", s.Namespace)))
	}
	if len(unfinished.Only) > 0 {
		s.cluster.Notice("the unfinished restore of " + s.Namespace + " is only for " + strings.Join(unfinished.Only, ", "))
		s.Only = unfinished.Only
	}

	// A newer etcd snapshot might contain only half of the namespace.
	if id := unfinished.Snapshot; id != "" && !s.Named() {
		if file, _, isFile := strings.Cut(id, "@"); isFile {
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
	if err != nil {
		return nil, err
	}

	if s.ID == unfinished.Snapshot && s.Point == "" {
		if err := c.UseVolumes(ctx, api, unfinished.Volumes, nil); err != nil {
			return nil, err
		}
	}
	return c, c.UseVolumes(ctx, api, s.Volumes, s.Claims)
}

// content reads the namespace from the etcd snapshot that the flags name, or else from the newest that contains it.
func (s *namespaceSource) content(ctx context.Context) (c *namespace.Content, err error) {
	s.cluster.Warn(restore.NewFieldsWarning(s.cluster.Estate, "built-in objects"))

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
	if err != nil {
		return c, err
	}

	if c == nil {
		return nil, outcome.Refuse("the snapshot "+cmp.Or(s.File, s.ID)+" has no "+s.wanted(),
			"it did not exist then, or was being deleted",
			"if you do not name a snapshot, bastide uses the newest one that contains it")
	}
	return c, nil
}

func (s *namespaceSource) ofPoint(ctx context.Context) (*namespace.Content, error) {
	backups, err := restore.ReadCatalog(ctx, s.cluster.Env, s.Wish())
	if err != nil {
		return nil, err
	}
	return s.objectsIn(ctx, backups)
}

// objectsIn reads the namespace from the etcd snapshot of a restore point, and sets the options to that restore point.
func (s *namespaceSource) objectsIn(ctx context.Context, backups *restore.Catalog) (*namespace.Content, error) {
	id, place, err := backups.Objects(s.Wish(), s.Namespace)
	// Even after an error, an off-site copy might contain the objects.
	if local, _ := backups.Points.Find(id); !local.HasEtcd() && backups.AddCopies(ctx) {
		id, place, err = backups.Objects(s.Wish(), s.Namespace)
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

// newest searches the etcd snapshots for the namespace. It returns an unused namespace only if no snapshot contains
// more of it.
func (s *namespaceSource) newest(ctx context.Context) (*namespace.Content, error) {
	all, err := s.cluster.List(ctx, s.From)
	if err != nil {
		return nil, err
	}

	if before := s.Wish().Before; !before.IsZero() {
		all = slices.DeleteFunc(all, func(snap store.Snapshot) bool { return snap.Taken.After(before) })
	}
	if len(all) == 0 && len(s.Volumes) == 0 {
		return nil, outcome.Refuse("there is no snapshot to restore "+s.Namespace+" from", "",
			advice.Sayf("`%s` shows when snapshots were taken", advice.Bastide("etcd", "list", advice.Env)))
	}

	var unused *namespace.Content
	undo := ""
	for _, snap := range store.SearchOrder(all) {
		c, err := s.open(s.cluster.Fetch(ctx, s.From, snap))
		found := err == nil && c != nil
		switch {
		case backup.Damaged(err):
			s.cluster.Notice("skipping the damaged snapshot " + snap.ID)
		case found && c.HalfRestored():
			s.cluster.Notice("skipping the snapshot " + snap.ID + ", which was taken during a restore of " + s.Namespace)
		case found && snap.OfPoint() && snap.By == store.TakenBeforeRestore:
			undo = cmp.Or(undo, snap.ID)
			continue
		case err != nil, found && !c.Unused():
			s.announceNewer(snap, all[len(all)-1])
			return c, err
		}
		unused = cmp.Or(unused, c)
	}

	if unused != nil {
		if unused.HalfRestored() {
			s.cluster.Notice("no other snapshot contains the objects of " + s.Namespace +
				", so bastide uses the newest one that was taken during a restore; it might lack some objects")
		}
		return unused, nil
	}
	if len(s.Volumes) > 0 {
		return namespace.Bare(s.Namespace), nil
	}
	return nil, s.notFound(len(all), undo)
}

// announceNewer names the newest etcd snapshot if the search has skipped it because it is meant for rescues.
func (s *namespaceSource) announceNewer(chosen, newest store.Snapshot) {
	if newest.ForRescue() && !chosen.ForRescue() {
		s.cluster.Notice("skipping the newer snapshot " + newest.ID + ", because a restore took it, perhaps after the " +
			"damage; if objects are missing afterwards, run the command again with --snapshot " + newest.ID)
	}
}

// wanted names what an etcd snapshot has to contain.
func (s *namespaceSource) wanted() string {
	if len(s.Only) == 0 {
		return "namespace " + s.Namespace
	}
	return "namespace " + s.Namespace + " with " + strings.Join(s.Only, " and ")
}

// notFound returns the refusal for a failed search. undo is an undo point that contains the namespace, if there is one.
func (s *namespaceSource) notFound(tried int, undo string) error {
	again := advice.Bastide("restore", advice.Env, "--namespace", s.Namespace).WithList("--only", s.Only)
	if undo != "" {
		return outcome.Refuse("the "+s.wanted()+" is only in a state that a restore has replaced",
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

	return outcome.Refuse("no snapshot has the "+s.wanted(),
		fmt.Sprintf("snapshots that bastide tried: %d", tried), do)
}

// open reads the namespace from the result of a download or of ReadFile, and closes the data. It returns nil if the
// data does not contain the namespace.
func (s *namespaceSource) open(d *restore.Data, err error) (*namespace.Content, error) {
	defer d.Close()
	if err != nil {
		return nil, err
	}

	keys, err := backup.KeysOf(s.cluster.Session)
	if err != nil {
		return nil, err
	}
	c, err := namespace.Read(d.File(), keys, d.ID, s.Namespace)
	if err != nil {
		return nil, err
	}
	if c == nil {
		return nil, nil
	}

	c.Taken = d.Time
	if _, err = s.cluster.CheckKeys(d, keys); err != nil {
		return c, err
	}
	return c.Only(s.Only)
}

// claims finds the data of each claim, up to the time of the objects. Naming the etcd snapshot of an undo point also
// chooses that undo point.
func (s *namespaceSource) claims(
	ctx context.Context, v *session.Survey, r *namespace.Restore, volumes *restore.ClaimVolumes,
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

	wish := s.Wish()
	wish.Before = c.Taken
	backups, err := restore.ReadCatalog(ctx, s.cluster.Env, wish)
	if err != nil {
		return err
	}

	if backups.IsUndo(s.ID) {
		wish.Point = s.ID
	}
	if r.Newest {
		wish.After = l.Now.Restored
	}
	r.Data = volumes.Choose(ctx, backups, wish, c.Claims(), restore.VolumeZones(v.Estate))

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

// locator reads what a source.Locator needs for the claims of one namespace. A restore asks for them, so unlike in
// status they count as wanted.
type locator struct {
	source.Locator
	claims []core.PersistentVolumeClaim
}

// readLocator reads the claims and kept volumes of a namespace. The result lists no losses until compare is called.
func readLocator(ctx context.Context, e operation.Env, v *session.Survey, namespace string) (l *locator, err error) {
	reading := loss.Read(ctx, v)
	if reading.Unread != nil {
		return nil, outcome.CannotTell("could not read the claims and retained volumes of "+namespace, "",
			advice.Sayf("this needs a working cluster, so run `%s`", advice.Bastide("status", advice.Env))).
			Because(reading.Unread)
	}

	reading.Claims = slices.DeleteFunc(reading.Claims, func(c core.PersistentVolumeClaim) bool {
		return c.Namespace != namespace
	})

	ctx, cancel := context.WithTimeout(ctx, restore.OptionalReadTimeout) // a zone might not answer
	defer cancel()

	l = &locator{claims: reading.Claims}
	l.Kept = reading.Kept(ctx, v, namespace)
	if l.Now, err = reading.AllWanted(ctx, v); err != nil {
		e.Warn([]string{"not checked: whether Scaleway still has the volumes of " + namespace + ": " + err.Error()})
	}
	l.Now.Wants = func(s loss.Subject) bool { return s.Namespace == namespace }
	return l, nil
}

// compare finds the claims that lack data. The kept volumes in vouched count even if no restore point includes their
// claims.
func (l *locator) compare(backups *restore.Catalog, vouched []string) {
	l.Catalog = backups.Catalog
	l.Losses = loss.Find(l.Lineage(l.claims, vouched...), l.Now)
}
