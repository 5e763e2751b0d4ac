package dumps

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"bastide/internal/backup/catalog"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

var errNoInstance = outcome.Fail("no dump was loaded", "the estate has no database instance",
	advice.Sayf("create it with `%s`, and run the command again", advice.Up()))

// Try loads a dump into a scratch database, compares that with the point, and deletes it. The caller has checked that
// there is room. A dump that fails gives ErrRejected.
func (d Databases) Try(ctx context.Context, dump Dump) (Reading, error) {
	r, err := d.tryThen(ctx, dump, nil)
	if err != nil || len(r.disowned) == 0 || dump.Read != nil { // the question names the new owner of a copy's tables
		return r, err
	}
	return r, fmt.Errorf("%w %s", errDisowned, catalog.Some(r.disowned))
}

// tryThen lets a function use the scratch database of a dump that has passed.
func (d Databases) tryThen(
	ctx context.Context, dump Dump, use func(scratch scaleway.DatabaseRestore) error,
) (r Reading, err error) {
	defer activity.Begin(ctx, "trying the dump of "+dump.Name+" in a scratch database")()
	if err := d.RemoveScratch(ctx); err != nil {
		return r, err
	}
	if err := d.Usable(ctx, dump); err != nil {
		return r, err
	}
	on, err := d.backups().Instance(ctx)
	if err != nil || on.ID == "" {
		return r, cmp.Or[error](err, errNoInstance)
	}
	if err := d.CheckFit(ctx, on, dump); err != nil {
		return r, err
	}
	name := scaleway.ScratchDatabase
	for n := 2; on.Databases[name] != nil || slices.Contains(d.inFile().Databases, name); n++ {
		name = fmt.Sprintf("%s_%d", scaleway.ScratchDatabase, n) // what the record does not name is not bastide's
	}
	scratch := d.into(on, dump, name)
	if err := d.bucket.SetScratch(ctx, store.ScratchDatabase{Name: name, BackupID: scratch.BackupID}); err != nil {
		return r, err
	}
	r, err = d.tryIn(ctx, scratch, dump)
	if err == nil && use != nil {
		err = use(scratch)
	}
	unremoved := d.removeScratch(ctx, scratch)
	return r, cmp.Or(ctx.Err(), errors.Join(err, unremoved))
}

func (d Databases) tryIn(ctx context.Context, scratch scaleway.DatabaseRestore, dump Dump) (r Reading, err error) {
	if err = scratch.Create(ctx); err == nil {
		err = d.load(ctx, scratch, dump)
	}
	if err == nil && dump.Read == nil {
		user := d.inspector(dump.Name)
		err = permit(ctx, scratch, d.permissions(dump.Name, nil)[user], user)
	}
	if err != nil {
		return r, d.failed("could not try the dump of "+dump.Name, err)
	}
	r, _ = d.compare(ctx, dump.PointDatabase, scratch.Name)
	if r.Tables == nil && dump.Catalog != "" {
		return r, outcome.Fail("bastide could not check "+r.Unchecked[0], "",
			advice.Sayf("`%s` shows whether the estate can be reached", advice.Bastide("status", advice.Env)))
	}
	return r, rejectFor(slices.Concat(r.Missing, r.Empty))
}

// ErrIncomplete is an ErrRejected of a dump that has loaded in part.
var ErrIncomplete = fmt.Errorf("%w: the result lacks", ErrRejected)

// errDisowned is an ErrRejected of a dump whose objects Scaleway gives to another role.
var errDisowned = fmt.Errorf("%w as it was: your users would no longer own", ErrRejected)

// rejectFor is nil if a loaded dump lacks nothing.
func rejectFor(lacks []string) error {
	if len(lacks) == 0 {
		return nil
	}
	return fmt.Errorf("%w %s", ErrIncomplete, catalog.Some(lacks))
}

// failed explains a failure of Scaleway. What helps against a bad dump depends on the command.
func (d Databases) failed(what string, err error) error {
	if err == nil || errors.Is(err, ErrRejected) {
		return err
	}
	return d.cloud.Failed(what, err)
}

// RemoveScratch deletes the scratch database that a stopped run has left, if there is one.
func (d Databases) RemoveScratch(ctx context.Context) error {
	record, err := restores.Read(ctx, d.bucket)
	left := record.Scratch
	if err != nil || left.Name == "" {
		return err
	}
	on, err := d.backups().Instance(ctx)
	if err != nil {
		return err
	}
	// Other keys can write the record, so it alone must not make bastide delete a database.
	own := scaleway.IsScratch(left.Name) && !slices.Contains(d.inFile().Databases, left.Name)
	if !own || on.Databases[left.Name] == nil {
		return d.bucket.SetScratch(ctx, store.ScratchDatabase{})
	}
	err = d.removeScratch(ctx, scaleway.DatabaseRestore{Cloud: d.cloud, On: on, Name: left.Name, BackupID: left.BackupID})
	if err == nil {
		d.session.Notice("deleted the scratch database " + left.Name + ", which an earlier run left")
	}
	return err
}

func (d Databases) removeScratch(ctx context.Context, scratch scaleway.DatabaseRestore) error {
	err := scratch.AwaitLoad(ctx)
	if err == nil {
		err = scratch.Delete(ctx)
	}
	if err != nil {
		return d.cloud.Failed("could not delete the scratch database "+scratch.Name, err)
	}
	return d.bucket.SetScratch(ctx, store.ScratchDatabase{})
}

// Usable gives ErrRejected if Scaleway has lost the backup of a dump. It waits for one that is busy.
func (d Databases) Usable(ctx context.Context, dump Dump) error {
	if dump.Read != nil {
		return nil
	}
	return d.into(scaleway.DatabaseInstance{}, dump, dump.Name).AwaitBackup(ctx)
}

// into describes the load of a dump into a database.
func (d Databases) into(on scaleway.DatabaseInstance, dump Dump, name string) scaleway.DatabaseRestore {
	r := scaleway.DatabaseRestore{Cloud: d.cloud, On: on, Name: name, Source: dump.Name}
	if dump.Read == nil {
		r.BackupID = dump.BackupID
	}
	return r
}

// load fills an empty database.
func (d Databases) load(ctx context.Context, to scaleway.DatabaseRestore, dump Dump) error {
	if dump.Read == nil {
		return to.Load(ctx)
	}
	return d.loadCopy(ctx, to, dump)
}

// permit gives some users one permission.
func permit(ctx context.Context, in scaleway.DatabaseRestore, permission string, users ...string) error {
	if len(users) == 0 {
		return nil
	}
	in.Privileges = map[string]string{}
	for _, user := range users {
		in.Privileges[user] = permission
	}
	return in.Grant(ctx)
}
