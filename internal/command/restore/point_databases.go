package restore

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"bastide/internal/backup/dumps"
	"bastide/internal/backup/points"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

// pointDatabases are the databases of the restore point that is being restored. Each has its own entry in the record,
// which outlives the cluster's entry if that database fails.
type pointDatabases struct {
	prover
	options Options
	bucket  *store.Store
	point   points.Point
	all     []dumps.Dump
	entry   *restores.Entry // the cluster's entry in the record of restores

	state        dumps.State      // what the last check found
	misfits      map[string]error // likewise, by database
	failures     map[string]error // what failed in this run, by database
	acceptsEmpty bool             // a database whose dump fails is opened
}

// dumpStage says how far a restore has come with its databases.
type dumpStage int

const (
	dumpsUntried   dumpStage = iota
	dumpsTried               // each has passed its trial, or is skipped
	dumpsReplacing           // the last reading also found the cluster's data half replaced
	dumpsLoaded
)

func (d *pointDatabases) stage() dumpStage {
	switch {
	case d.entry.Reached(restores.Loaded):
		return dumpsLoaded
	case !d.entry.Tried():
		return dumpsUntried
	case d.state.Record.Cluster.Halfway():
		return dumpsReplacing
	}
	return dumpsTried
}

// use selects the databases of a restore point. Each dump is read in the same way as the given one.
func (d *pointDatabases) use(p points.Point, like dumps.Dump) {
	d.point = p
	for _, db := range p.Databases {
		d.all = append(d.all, dumps.Dump{PointDatabase: db, Read: like.Read})
	}
}

// replaced returns the restore point, with only those databases that currently have content to lose.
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

// wanted returns the dumps that are not skipped.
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

// check refuses databases that cannot be restored. It does not stop a restore that has reset the control plane, which
// continues without a database that fails.
func (d *pointDatabases) check(ctx context.Context) error {
	if len(d.all) == 0 {
		return nil
	}

	allSkipped := d.stage() != dumpsUntried && len(d.wanted()) == 0
	if allSkipped || d.stage() == dumpsLoaded {
		return nil
	}

	if err := d.read(ctx); err != nil {
		if d.options.skipsUnread() || d.stage() == dumpsReplacing || ctx.Err() != nil {
			return ctx.Err()
		}

		why, do := outcome.Explain(err)
		return outcome.CannotTell("nothing was restored", why,
			do.And(advice.Say("to restore the rest while the databases cannot be read, add --partial --no-trial")))
	}

	safeguards := d.options.safeguards()
	safeguards.Trial = safeguards.Trial && d.stage() == dumpsUntried && d.options.Rebuild == ""
	saved := d.entry.UndoSettled() && d.state.Record.Cluster.Halfway()
	safeguards.Undo = safeguards.Undo && !saved && d.options.Rebuild == ""

	fitting, err := d.fitting(ctx)
	if err != nil {
		return err
	}
	return d.keeper.Databases().Check(ctx, d.state, fitting, safeguards)
}

// fitting returns the dumps that fit the estate. With --partial the others are left out, until the trial has ended.
func (d *pointDatabases) fitting(ctx context.Context) (all []dumps.Dump, _ error) {
	d.misfits = map[string]error{}
	if d.stage() == dumpsReplacing { // the load asks again, and fails for that database alone
		return d.wanted(), nil
	}

	for _, db := range d.all {
		if d.stage() == dumpsTried && d.skipped(db) {
			continue
		}

		switch err := d.keeper.Databases().CheckFit(ctx, d.state.On, db); {
		case err == nil:
			all = append(all, db)
		case !errors.Is(err, dumps.ErrMisfit), d.stage() == dumpsTried:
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

// skipsUnread reports whether the restore continues without databases that cannot be read. That needs both flags,
// because --partial alone might be meant for a volume, and the failure might be temporary.
func (o Options) skipsUnread() bool { return o.Partial && o.NoTrial }

var withoutDatabase = advice.Say("to restore the rest, and leave that database as it is, add --partial")

func (d *pointDatabases) describe() (lines []string) {
	for _, db := range d.wanted() {
		switch {
		case d.stage() == dumpsLoaded:
			continue
		case d.misfits[db.Name] != nil:
			why, do := outcome.Explain(d.misfits[db.Name])
			lines = append(lines, "The database "+db.Name+" is left out, because "+why+". To restore it too, "+do.Text)
			continue
		case d.options.NoTrial:
			lines = append(lines, "The dump of "+db.Name+" is not tested first")
		case d.options.Partial && d.stage() == dumpsUntried:
			lines = append(lines, "The database "+db.Name+" is left unchanged if its dump fails the test")
		}
		lines = append(lines, d.keeper.Databases().Describe(d.state, db)...)
	}
	return lines
}

// try runs the trial of each dump, and returns the databases that the restore has to skip.
func (d *pointDatabases) try(ctx context.Context) (skipped []string, err error) {
	if len(d.all) == 0 || d.options.Rebuild != "" {
		return slices.Sorted(maps.Keys(d.misfits)), nil
	}

	if err := d.check(ctx); err != nil { // the run may have created the instance since
		return nil, err
	}

	readErr := d.read(ctx)
	for _, db := range d.all {
		err := readErr
		if err == nil {
			err = d.tryDump(ctx, db)
		}
		if err == nil {
			continue
		}

		skipsUnread := readErr != nil && d.options.skipsUnread()
		skipsRejected := d.options.Partial && errors.Is(err, dumps.ErrRejected)
		canSkip := d.misfits[db.Name] != nil || skipsUnread || skipsRejected
		if !canSkip {
			return nil, interruptedOr(ctx, trialFailed(db, d.point.ID, err, withoutDatabase))
		}

		d.env.Notice("the database " + db.Name + " stays as it is: " + err.Error())
		skipped = append(skipped, db.Name)
	}
	return skipped, ctx.Err()
}

// tryDump checks that one dump can be loaded. It skips the trial of a dump that replaces nothing.
func (d *pointDatabases) tryDump(ctx context.Context, db dumps.Dump) error {
	if err := d.misfits[db.Name]; err != nil {
		return err
	}
	if err := d.keeper.Databases().Usable(ctx, db); err != nil {
		return err
	}

	if d.options.NoTrial || !d.state.HasContent(db.Name) {
		return nil
	}
	return d.prover.try(ctx, db, d.point.ID)
}

// load replaces the databases. One that fails keeps its entry, and does not keep the cluster down.
func (d *pointDatabases) load(ctx context.Context, undo points.Point, running bool) error {
	if len(d.wanted()) == 0 {
		return nil
	}

	readErr := d.read(ctx)
	if readErr != nil && !d.state.Record.Cluster.Exists() { // without the record, nothing would keep a database closed
		return readErr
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

		loadErr := readErr
		if loadErr == nil {
			loadErr = d.replace(ctx, &entry, db)
		}
		if err := d.note(ctx, entry, loadErr); err != nil {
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

// note records in the entry of a database how its load has ended.
func (d *pointDatabases) note(ctx context.Context, entry restores.Entry, loadErr error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}

	entry.Partial = false
	if loadErr != nil {
		d.failures[entry.Database.Name] = loadErr
		why, _ := outcome.Explain(loadErr)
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

// replace loads a dump. If an earlier run has loaded it, it only opens the database to its users.
func (d *pointDatabases) replace(ctx context.Context, entry *restores.Entry, db dumps.Dump) error {
	if entry.Reached(restores.Replaced) {
		_, err := d.keeper.Databases().Open(ctx, *entry)
		return err
	}

	_, err := d.keeper.Databases().Replace(ctx, entry, db)
	return err
}

// readBack adds each database to the result. It returns the failures of those that are not restored.
func (d *pointDatabases) readBack(ctx context.Context, undo points.Point, r *PointRestored) (loadErr error) {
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
			loadErr = errors.Join(loadErr, dumps.Unfinished(entry, cmp.Or(d.failures[db.Name], errEarlierFailure)))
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
	return loadErr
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
