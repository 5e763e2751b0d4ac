package dumps

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"bastide/internal/backup/catalog"
	"bastide/internal/backup/loss"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

// Entry completes the entry for the restore of a database. If an earlier restore has left that half done, the entry
// inherits its undo.
func (s State) Entry(entry restores.Entry) restores.Entry {
	name := entry.Database.Name
	entry.RememberPermissions(s.PermissionsBefore(entry.Database))
	if s.HalfRestored(name) {
		entry.TakeOverDatabase(s.Record.Database(name))
	}
	return entry
}

// Replace gives a database the content of a dump, and opens it to its users. It notes each step in the entry, which
// the caller removes. After ErrRejected the database stays closed, unless the entry accepts a partial result.
func (d Databases) Replace(ctx context.Context, entry *restores.Entry, dump Dump) (r Reading, err error) {
	s, err := d.State(ctx)
	if err != nil || s.On.ID == "" {
		return r, cmp.Or[error](err, errNoInstance)
	}
	live := d.into(s.On, dump, dump.Name)
	err = d.fill(ctx, s, live, entry, dump)
	if errors.Is(err, ErrRejected) && entry.Partial && entry.Reached(restores.Emptied) {
		entry.AcceptIncomplete(err.Error())
		err = live.Create(ctx)
	}
	if err != nil {
		return r, d.failed("could not restore the database "+dump.Name, err)
	}
	if err := d.endLoss(ctx, dump.PointDatabase, entry.Point); err != nil {
		return r, err
	}
	if err := d.noteSource(ctx, dump.Name, entry.Point); err != nil {
		return r, err
	}

	if err := restores.Advance(ctx, d.bucket, entry, (*restores.Entry).MarkReplaced); err != nil {
		return r, err
	}
	if r, err = d.Open(ctx, *entry); err != nil {
		return r, err
	}
	rejected := rejectFor(r.Missing)
	if rejected == nil || entry.Partial {
		return r, nil
	}

	unwritten := restores.Advance(ctx, d.bucket, entry, (*restores.Entry).RejectLoad)
	users := slices.Collect(maps.Keys(d.permissions(dump.Name, entry.PermissionsBefore())))
	return r, errors.Join(rejected, unwritten, permit(ctx, live, permitNothing, users...))
}

func (d Databases) fill(
	ctx context.Context, s State, live scaleway.DatabaseRestore, entry *restores.Entry, dump Dump,
) error {
	if earlier := s.Record.Database(dump.Name); earlier.Halfway() && !earlier.Replica {
		if err := d.into(s.On, Dump{PointDatabase: earlier.Database}, dump.Name).AwaitLoad(ctx); err != nil {
			return err
		}
	}
	if err := d.CheckFit(ctx, s.On, dump); err != nil {
		return err
	}
	if err := d.Usable(ctx, dump); err != nil {
		return err
	}

	if err := restores.Advance(ctx, d.bucket, entry, (*restores.Entry).BeginReplacing); err != nil {
		return err
	}
	if err := live.Empty(ctx); err != nil {
		return err
	}
	if err := restores.Advance(ctx, d.bucket, entry, (*restores.Entry).MarkEmptied); err != nil {
		return err
	}
	return d.load(ctx, live, dump)
}

// Open gives the users of a loaded database their rights, and reads it back.
func (d Databases) Open(ctx context.Context, entry restores.Entry) (r Reading, err error) {
	name := entry.Database.Name
	if entry.Reached(restores.Opened) {
		return d.Read(ctx, entry), ctx.Err()
	}
	on, err := d.backups().Instance(ctx)
	if err != nil {
		return r, err
	}
	want := d.rightsFor(entry.Database, entry.PermissionsBefore())
	live := scaleway.DatabaseRestore{Cloud: d.cloud, On: on, Name: name, Privileges: want.permissions}
	what := "could not give the users of " + name + " their rights"
	if err := live.Grant(ctx); err != nil {
		return r, d.cloud.Failed(what, err)
	}
	uncorrected := d.correctRights(ctx, name, want)
	r = d.Read(ctx, entry)
	// Nobody has agreed to a permission for users with custom rights, so it stays only if it gives them nothing new.
	tooWide := slices.DeleteFunc(want.custom, func(user string) bool {
		return r.Compared && !slices.Contains(r.gainers, user)
	})
	unrevoked := permit(ctx, live, permitNothing, tooWide...)
	if err := cmp.Or(ctx.Err(), unrevoked); err != nil {
		return r, d.cloud.Failed(what, err)
	}
	if len(tooWide) > 0 {
		r = d.Read(ctx, entry)
	}
	if uncorrected != nil && !errors.Is(uncorrected, errNoUser) && !entry.Partial {
		return r, outcome.Fail("the database "+name+" is loaded, but its users may have wider rights than at the point",
			"bastide could not log in: "+uncorrected.Error(),
			"run the command again when the database can be reached; to leave the rights as they are, add --partial")
	}
	return r, nil
}

// Finish opens a database that an earlier run has loaded, and removes its entry. It fails if the database lacks objects
// of the point, but leaves it open: applications may have dropped those, and written more.
func (d Databases) Finish(ctx context.Context, entry restores.Entry) (Reading, error) {
	r, err := d.Open(ctx, entry)
	if err != nil {
		return r, cmp.Or(ctx.Err(), Unfinished(entry, err))
	}

	acceptable := len(r.Missing) == 0 || entry.Reached(restores.Opened) || entry.Partial
	if err := restores.Remove(ctx, d.bucket, entry); err != nil || acceptable {
		return r, err
	}
	return r, outcome.Fail(entry.Name()+" differs from the point "+entry.Point, "it lacks "+catalog.Some(r.Missing),
		advice.Sayf("unless you have dropped those since, restore it again with `%s`", entry.Command()))
}

// Unfinished explains a failure of Replace or Open, with every way to go on.
func Unfinished(entry restores.Entry, failure error) error {
	why, cure := outcome.Explain(failure)
	do := advice.Run(entry.Resume(), "continues the restore").And(cure)
	if errors.Is(failure, ErrRejected) {
		other := entry
		other.Point = "ID"
		do = advice.Sayf("choose another restore point with `%s`", other.Command())
		if entry.Reached(restores.Emptied) {
			do = do.And(advice.Sayf("to open the database with the data that was loaded, run `%s`",
				entry.Resume().With("--partial")))
		}
	}
	what := "the restore of " + entry.Name() + " is not finished"
	if entry.Step() == restores.Emptied {
		what += ", and nobody can use it"
	} else if !entry.Reached(restores.Replaced) {
		what += ", and it may still be open with its earlier content"
	}
	if entry.Undo().Point != "" && entry.Reached(restores.Emptied) {
		do = do.And(advice.Sayf("to get its earlier content back, run `%s`", entry.UndoCommand()))
	}
	return outcome.Fail(what, why, do).Because(failure)
}

// endLoss keeps the loss for a dump of the empty successor, or brings it back, so that the last point with the data
// stays.
func (d Databases) endLoss(ctx context.Context, dump store.PointDatabase, point string) error {
	record := store.EmptyDatabases{Store: d.bucket}
	last, err := record.LostBefore(ctx, dump.Name, point)
	switch {
	case err != nil || last != "":
		return err
	case dump.LostAfter != "":
		return record.Add(ctx, dump.Name, dump.LostAfter)
	}
	return record.Remove(ctx, dump.Name)
}

// noteSource records the point that a database comes from, so that no advice leads to one that it has gone back over.
func (d Databases) noteSource(ctx context.Context, database, point string) error {
	note := loss.LastRestore{Point: point, At: time.Now()}
	return store.EmptyDatabases{Store: d.bucket}.NoteRestore(ctx, database, note.String())
}
