package restore

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"bastide/internal/operation/backup/dumps"
	"bastide/internal/operation/backup/points"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

// pointDatabases are the databases in the restore of a point. Each has an entry of its own in the record, which
// outlives the cluster's if that database fails.
type pointDatabases struct {
	prover
	options Options
	bucket  *store.Store
	point   points.Point
	all     []dumps.Dump
	entry   *restores.Entry // of the cluster

	state        dumps.State      // of the last check
	misfits      map[string]error // likewise, by database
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
	return slices.Contains(d.entry.Skipped(), db.Name)
}

func (d *pointDatabases) read(ctx context.Context) (err error) {
	d.state, err = d.keeper.Databases().State(ctx)
	return err
}

// check does not hold up a restore that has reset the control plane: a database that fails then is left behind.
func (d *pointDatabases) check(ctx context.Context) error {
	noneLeft := len(d.all) == 0 || (d.entry.Tried() && len(d.wanted()) == 0)
	if noneLeft || d.entry.Reached(restores.Loaded) {
		return nil
	}
	if err := d.read(ctx); err != nil {
		if d.options.skipsUnread() || (d.entry.Tried() && d.state.Record.Cluster.Halfway()) {
			return ctx.Err()
		}
		why, do := outcome.Explain(err)
		return outcome.CannotTell("nothing was restored", why,
			do.And(advice.Say("to restore the rest while the databases cannot be read, add --partial --no-trial")))
	}
	with := d.options.safeguards()
	with.Trial = with.Trial && !d.entry.Tried() && d.options.Rebuild == ""
	saved := d.entry.UndoSettled() && d.state.Record.Cluster.Halfway()
	with.Undo = with.Undo && !saved && d.options.Rebuild == ""

	fitting, err := d.fitting(ctx)
	if err != nil {
		return err
	}
	return d.keeper.Databases().Check(ctx, d.state, fitting, with)
}

// fitting returns the dumps that fit the estate. With --partial the others are left out, until the trial has ended.
func (d *pointDatabases) fitting(ctx context.Context) (all []dumps.Dump, _ error) {
	d.misfits = map[string]error{}
	if d.entry.Tried() && d.state.Record.Cluster.Halfway() { // the load asks again, and fails for that database alone
		return d.wanted(), nil
	}

	for _, db := range d.all {
		if d.entry.Tried() && d.skipped(db) {
			continue
		}

		switch err := d.keeper.Databases().CheckFit(ctx, d.state.On, db); {
		case err == nil:
			all = append(all, db)
		case !errors.Is(err, dumps.ErrMisfit), d.entry.Tried():
			return nil, err
		case d.options.Partial:
			d.misfits[db.Name] = err
		default:
			why, do := outcome.Explain(err)
			return nil, outcome.Refuse("nothing was restored", why, do.And(withoutDatabase))
		}
	}
	return all, nil
}

// skipsUnread needs both flags, because --partial alone may be meant for a volume, and the failure may pass.
func (o Options) skipsUnread() bool { return o.Partial && o.NoTrial }

var withoutDatabase = advice.Say("to restore the rest, and leave that database as it is, add --partial")

func (d *pointDatabases) describe() (lines []string) {
	for _, db := range d.wanted() {
		switch {
		case d.entry.Reached(restores.Loaded):
			continue
		case d.misfits[db.Name] != nil:
			why, do := outcome.Explain(d.misfits[db.Name])
			lines = append(lines, "The database "+db.Name+" is left out, because "+why+". To restore it too, "+do.Text)
			continue
		case d.options.NoTrial:
			lines = append(lines, "The dump of "+db.Name+" is not tested first")
		case d.options.Partial && !d.entry.Tried():
			lines = append(lines, "The database "+db.Name+" is left unchanged if its dump fails the test")
		}
		lines = append(lines, d.keeper.Databases().Describe(d.state, db)...)
	}
	return lines
}

// try skips the trial of a dump that replaces nothing.
func (d *pointDatabases) try(ctx context.Context) (skipped []string, err error) {
	if len(d.all) == 0 || d.options.Rebuild != "" {
		return slices.Sorted(maps.Keys(d.misfits)), nil
	}
	if err := d.check(ctx); err != nil { // the run may have created the instance since
		return nil, err
	}
	unread := d.read(ctx)
	for _, db := range d.all {
		err := cmp.Or(unread, d.misfits[db.Name])
		if err == nil {
			err = d.keeper.Databases().Usable(ctx, db)
		}
		if err == nil && !d.options.NoTrial && d.state.HasContent(db.Name) {
			err = d.prover.try(ctx, db, d.point.ID)
		}
		switch {
		case err == nil:
		case d.misfits[db.Name] != nil, unread != nil && d.options.skipsUnread(),
			d.options.Partial && errors.Is(err, dumps.ErrRejected):
			d.env.Notice("the database " + db.Name + " stays as it is: " + err.Error())
			skipped = append(skipped, db.Name)
		default:
			return nil, cmp.Or(ctx.Err(), trialFailed(db, d.point.ID, err, withoutDatabase))
		}
	}
	return skipped, ctx.Err()
}

// load replaces the databases. One that fails keeps its entry, and does not keep the cluster down.
func (d *pointDatabases) load(ctx context.Context, undo points.Point, running bool) error {
	if len(d.wanted()) == 0 {
		return nil
	}
	unread := d.read(ctx)
	if unread != nil && !d.state.Record.Cluster.Exists() { // without the record, nothing would keep a database closed
		return unread
	}
	for _, db := range d.wanted() {
		entry := d.state.Record.Database(db.Name)
		if !d.needsLoad(entry, running) {
			continue
		}

		if !entry.PartOf(*d.entry) {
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

// needsLoad reports whether the restore still has to load or open a database. If the cluster runs already, it replaces
// none to which an application can have written.
func (d *pointDatabases) needsLoad(entry restores.Entry, running bool) bool {
	switch {
	case !entry.PartOf(*d.entry):
		return !running
	case entry.Reached(restores.Opened):
		return false
	case entry.Reached(restores.Replaced): // only the rights are left
		return true
	}
	return !running || !d.state.HasContent(entry.Database.Name)
}

func (d *pointDatabases) note(ctx context.Context, entry restores.Entry, failure error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}

	entry.Partial = false
	if failure != nil {
		d.failures[entry.Database.Name] = failure
		why, _ := outcome.Explain(failure)
		d.env.Notice("the restore continues, although " + entry.Name() + " has failed: " + why)
		return restores.Write(ctx, d.bucket, entry)
	}
	return restores.Advance(ctx, d.bucket, &entry, (*restores.Entry).MarkOpened)
}

func (d *pointDatabases) newEntry(db dumps.Dump, undo points.Point) restores.Entry {
	var earlier restores.Undo
	if undo.Database(db.Name).Name != "" {
		earlier.Point = undo.ID
	}
	return d.state.Entry(d.entry.DatabasePart(db.PointDatabase, earlier))
}

func (d *pointDatabases) replace(ctx context.Context, entry *restores.Entry, db dumps.Dump) (err error) {
	if entry.Reached(restores.Replaced) {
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
	record, err := restores.Read(ctx, d.bucket)
	if err != nil {
		return outcome.Unproven(err)
	}
	for _, db := range d.all {
		entry := record.Database(db.Name)
		switch {
		case d.skipped(db) && !entry.Reached(restores.Emptied):
			r.Warnings = append(r.Warnings, "the database "+db.Name+" was not restored, and is unchanged")
		case entry.Exists() && !entry.Reached(restores.Opened):
			failed = errors.Join(failed, dumps.Unfinished(entry, cmp.Or(d.failures[db.Name], errEarlierFailure)))
		case !entry.PartOf(*d.entry):
			r.Unchecked = append(r.Unchecked, "from which point "+db.Name+" is, because another run has loaded it")
			unknown := restores.ForDatabase(db.PointDatabase, restores.Source{})
			r.Readings = append(r.Readings, d.keeper.Databases().Read(ctx, unknown))
		default:
			r.addDatabase(d.keeper.Databases().Read(ctx, entry), entry)
			if own := entry.Undo().Point; own != "" && own != undo.ID {
				r.Warnings = append(r.Warnings, advice.Sayf("the earlier content of %s has an undo of its own: %s", db.Name,
					entry.UndoCommand()).Text)
			}
		}
	}
	return failed
}

var errEarlierFailure = errors.New("an earlier run failed to restore it")

func (r *PointRestored) addDatabase(reading dumps.Reading, entry restores.Entry) {
	r.Readings = append(r.Readings, reading)
	if entry.Incomplete() != "" {
		r.Duties = append(r.Duties, "the database "+reading.Database+" could not be loaded, and is empty or incomplete")
	} else if len(reading.Missing) == 0 {
		r.Databases++
	}
}
