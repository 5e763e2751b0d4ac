package restore

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"bastide/internal/operation/backup/dumps"
	"bastide/internal/operation/backup/points"
	"bastide/internal/operation/secrets"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store"
)

// pointDatabases are the databases in the restore of a point. Each has an entry of its own in the record, which
// outlives the cluster's if that database fails.
type pointDatabases struct {
	prover
	options  Options
	bucket   *store.Store
	point    points.Point
	all      []dumps.Dump
	progress *store.PointRestore

	state        dumps.State      // of the last check
	failures     map[string]error // of this run, by database
	acceptsEmpty bool             // a database whose dump fails is opened
}

// use takes the databases of a point. Each dump is read like the given one.
func (d *pointDatabases) use(p points.Point, like dumps.Dump) {
	d.point = p
	for _, db := range p.Databases {
		d.all = append(d.all, dumps.Dump{PointDatabase: db, Read: like.Read})
	}
}

// replaced is the point, with only those databases that have something to lose.
func (d *pointDatabases) replaced() points.Replaced {
	r := points.Replaced{Point: d.point.Point, Etcd: true}
	r.Databases = nil
	for _, db := range d.wanted() {
		if d.state.HasContent(db.Name) {
			r.Databases = append(r.Databases, db.PointDatabase)
		}
	}
	return r
}

// wanted leaves out those that the user does without.
func (d *pointDatabases) wanted() []dumps.Dump {
	return slices.DeleteFunc(slices.Clone(d.all), d.skipped)
}

func (d *pointDatabases) skipped(db dumps.Dump) bool {
	return slices.Contains(strings.Split(d.progress.Skipped, ","), db.Name)
}

func (d *pointDatabases) read(ctx context.Context) (err error) {
	d.state, err = d.keeper.Databases().State(ctx)
	return err
}

// check does not hold up a restore that has reset the control plane: a database that fails then is left behind.
func (d *pointDatabases) check(ctx context.Context) error {
	if len(d.wanted()) == 0 || d.progress.Loaded {
		return nil
	}
	if err := d.read(ctx); err != nil {
		if d.options.skipsUnread() || d.progress.Tried && d.state.Record.Stage == store.Replacing {
			return ctx.Err()
		}
		why, do := outcome.Explain(err)
		return outcome.CannotTell("nothing was restored", why,
			do.And(advice.Say("to restore the rest while the databases cannot be read, add --partial --no-trial")))
	}
	with := d.options.safeguards()
	with.Trial = with.Trial && !d.progress.Tried && d.options.Rebuild == ""
	saved := d.progress.Saved && d.state.Record.Stage == store.Replacing
	with.Undo = with.Undo && !saved && d.options.Rebuild == ""
	return d.keeper.Databases().Check(ctx, d.state, d.wanted(), with)
}

// skipsUnread needs both flags, because --partial alone may be meant for a volume, and the failure may pass.
func (o Options) skipsUnread() bool { return o.Partial && o.NoTrial }

var withoutDatabase = advice.Say("to restore the rest, and leave that database as it is, add --partial")

func (d *pointDatabases) describe() (lines []string) {
	for _, db := range d.wanted() {
		switch {
		case d.progress.Loaded:
			continue
		case d.options.NoTrial:
			lines = append(lines, "The dump of "+db.Name+" is not tried first")
		case d.options.Partial && !d.progress.Tried:
			lines = append(lines, "The database "+db.Name+" stays as it is if its dump fails the trial")
		}
		lines = append(lines, d.keeper.Databases().Describe(d.state, db)...)
	}
	return lines
}

// try skips the trial of a dump that replaces nothing.
func (d *pointDatabases) try(ctx context.Context) (skipped []string, err error) {
	if len(d.all) == 0 || d.options.Rebuild != "" {
		return nil, nil
	}
	if err := d.check(ctx); err != nil { // the run may have created the instance since
		return nil, err
	}
	unread := d.read(ctx)
	for _, db := range d.all {
		err := cmp.Or(unread, d.keeper.Databases().Usable(ctx, db))
		if err == nil && !d.options.NoTrial && d.state.HasContent(db.Name) {
			err = d.prover.try(ctx, db, d.point.ID)
		}
		switch {
		case err == nil:
		case unread != nil && d.options.skipsUnread(), d.options.Partial && errors.Is(err, dumps.ErrRejected):
			d.env.Notice("the database " + db.Name + " stays as it is: " + err.Error())
			skipped = append(skipped, db.Name)
		default:
			return nil, cmp.Or(ctx.Err(), trialFailed(db, d.point.ID, err, withoutDatabase))
		}
	}
	return skipped, ctx.Err()
}

// load replaces the databases. One that fails keeps its entry, and does not keep the cluster down. If the cluster runs
// already, only those are loaded to which no application can have written.
func (d *pointDatabases) load(ctx context.Context, undo points.Point, running bool) error {
	if len(d.wanted()) == 0 {
		return nil
	}
	unread := d.read(ctx)
	if unread != nil && !d.state.Record.OfPoint() { // without the record, nothing would keep a database closed
		return unread
	}
	for _, db := range d.wanted() {
		entry := d.state.Record.Database(db.Name)
		own := entry.Run == d.progress.Run
		if own && entry.Opened || running && (!own || entry.Stage != store.Replaced && d.state.HasContent(db.Name)) {
			continue
		}
		if !own {
			entry = d.newEntry(db, undo)
		}
		entry.Partial = d.acceptsEmpty
		failure := unread
		if failure == nil {
			failure = d.replace(ctx, &entry, db)
		}
		if err := d.note(ctx, entry, failure); err != nil {
			return err
		}
	}
	return nil
}

func (d *pointDatabases) note(ctx context.Context, entry store.PartRestore, failure error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if failure != nil {
		d.failures[entry.Database.Name] = failure
		why, _ := outcome.Explain(failure)
		d.env.Notice("the restore goes on, although " + entry.Name() + " has failed: " + why)
	}
	entry.Partial = false
	entry.Opened = failure == nil
	return d.bucket.SetPart(ctx, entry)
}

func (d *pointDatabases) newEntry(db dumps.Dump, undo points.Point) store.PartRestore {
	entry := store.PartRestore{Database: db.PointDatabase, Point: d.point.ID, Run: d.progress.Run,
		Replica: d.options.From == secrets.FromReplica, Rebuild: d.options.Rebuild}
	if undo.Database(db.Name).Name != "" {
		entry.Undo = undo.ID
	}
	return d.state.Entry(entry)
}

func (d *pointDatabases) replace(ctx context.Context, entry *store.PartRestore, db dumps.Dump) (err error) {
	if entry.Stage == store.Replaced {
		_, err = d.keeper.Databases().Open(ctx, *entry)
	} else {
		_, err = d.keeper.Databases().Replace(ctx, entry, db)
	}
	return err
}

// readBack adds each database to the result. It returns the failures of those that are not restored.
func (d *pointDatabases) readBack(ctx context.Context, undo points.Point, r *PointRestored) (failed error) {
	if len(d.all) == 0 {
		return nil
	}
	record, err := d.bucket.Restores(ctx)
	if err != nil {
		return outcome.Unproven(err)
	}
	for _, db := range d.all {
		entry := record.Database(db.Name)
		switch {
		case d.skipped(db) && !entry.Emptied:
			r.Warnings = append(r.Warnings, "the database "+db.Name+" was not restored, and is as it was")
		case entry.Stage != "" && !entry.Opened:
			failed = errors.Join(failed, dumps.Unfinished(entry, cmp.Or(d.failures[db.Name], errEarlierFailure)))
		case entry.Run != d.progress.Run:
			r.Unchecked = append(r.Unchecked, "from which point "+db.Name+" is, because another run has loaded it")
			r.Readings = append(r.Readings, d.keeper.Databases().Read(ctx, store.PartRestore{Database: db.PointDatabase}))
		default:
			r.addDatabase(d.keeper.Databases().Read(ctx, entry), entry)
			if entry.Undo != "" && entry.Undo != undo.ID {
				r.Warnings = append(r.Warnings, advice.Sayf("the earlier content of %s has an undo of its own: %s", db.Name,
					dumps.UndoCommand(entry)).Text)
			}
		}
	}
	return failed
}

var errEarlierFailure = errors.New("an earlier run failed at it")

func (r *PointRestored) addDatabase(reading dumps.Reading, entry store.PartRestore) {
	r.Readings = append(r.Readings, reading)
	if entry.Incomplete != "" {
		r.Duties = append(r.Duties, "the database "+reading.Database+" could not be loaded, and is empty or incomplete")
	} else if len(reading.Missing) == 0 {
		r.Databases++
	}
}
