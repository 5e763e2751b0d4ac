package restore

import (
	"context"
	"errors"
	"strings"
	"time"

	"bastide/internal/backup"
	"bastide/internal/backup/dumps"
	"bastide/internal/backup/moment"
	"bastide/internal/backup/points"
	"bastide/internal/backup/source"
	"bastide/internal/operation"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/secrets"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

// DatabaseRestored is the result of Database.
type DatabaseRestored struct {
	Database  string        `json:"database"`
	Point     string        `json:"point"`
	Undo      string        `json:"undo,omitempty"`      // the command that brings back the content before the restore
	UndoDoubt string        `json:"undoDoubt,omitempty"` // why that may fail
	UndoUntil time.Time     `json:"undoUntil,omitzero"`  // no backup prunes its point before then
	Continued bool          `json:"continued,omitempty"` // an earlier run loaded the dump, and this one loaded nothing
	Reading   dumps.Reading `json:"reading"`

	NewerPoint string `json:"newerPoint,omitempty"` // the latest restore point, if it is newer
}

// databaseRestore rolls one managed database back to a restore point, while the cluster keeps running.
type databaseRestore struct {
	Options
	env       operation.Env
	keeper    *points.Keeper
	databases dumps.Databases
	bucket    *store.Store

	dump   dumps.Dump
	entry  restores.Entry
	result DatabaseRestored

	recorded bool // the bucket has the entry, so --continue finds it
}

// Database restores the database that the options name.
func Database(ctx context.Context, e operation.Env, o Options) (none DatabaseRestored, err error) {
	if err := o.read(e.Estate); err != nil {
		return none, err
	}

	r := &databaseRestore{Options: o, env: e}
	if r.keeper, err = points.Open(ctx, e.Session); err != nil {
		return none, err
	}
	r.databases = r.keeper.Databases()
	if r.bucket, err = e.Store(); err != nil {
		return none, err
	}
	if _, err := e.Bundle(); err != nil { // it might ask for a key, so it comes before the lock
		return none, err
	}

	if err := operation.Run(ctx, e, e.User, r.look, r.propose); err != nil {
		return none, err
	}

	r.result.Database = o.Database
	r.result.Point = r.entry.Point
	if undo := r.entry.Undo().Point; undo != "" && undo != r.entry.Point {
		r.result.Undo = r.entry.UndoCommand().String()
		r.result.UndoUntil = undoExpiry(ctx, e, undo)
	}
	return r.result, nil
}

// look chooses the dump. When it runs again under the lock, it keeps the restore point that the user has confirmed.
func (r *databaseRestore) look(ctx context.Context) (s dumps.State, err error) {
	all, err := r.keeper.List(ctx)
	if err != nil {
		return s, err
	}
	if s, err = r.databases.State(ctx); err != nil {
		return s, err
	}
	if err := r.CheckContinue(s.Record, "the database "+r.Database, s.Record.Database(r.Database)); err != nil {
		return s, err
	}
	if err := r.chooseDump(ctx, newCatalog(r.env, all), s); err != nil {
		return s, err
	}

	if !r.entry.Reached(restores.Replaced) {
		r.entry = s.Entry(r.entry)
	}
	r.recorded = IsRecorded(s.Record.Database(r.Database), r.entry)
	r.entry.Partial = r.Partial
	r.Point = r.entry.Point
	if r.entry.Replica {
		r.From = secrets.FromReplica
	}
	return s, nil
}

// chooseDump finds the dump to load. It continues an unfinished restore of the database, unless the user names other
// data.
func (r *databaseRestore) chooseDump(ctx context.Context, backups *Catalog, s dumps.State) error {
	open := s.Record.Database(r.Database)
	wish, err := r.wishFor(ctx, s)
	if err != nil {
		return err
	}

	switchesToReplica := wish.Replica && !open.Replica
	if !r.Named() && open.Exists() && !switchesToReplica {
		wish.Point = open.Point
		wish.Replica = open.Replica
	}
	if wish.Replica { // after a rebuild whose database failed, the dump is in the lost estate's folder
		wish.Rebuild = open.Rebuild
	}

	continues := func(point string) bool {
		return open.Exists() && point == open.Point && wish.Replica == open.Replica
	}
	r.entry = restores.ForDatabase(open.Database, restores.Source{Point: wish.Point})
	r.dump = dumps.Dump{}

	// The entry stores the dump's ID, which is used even if a failed load has broken the restore point.
	hasDump := !wish.Replica && open.Database.BackupID != ""
	known := continues(wish.Point) && (hasDump || open.Reached(restores.Replaced))
	if !known {
		b, err := backups.Choose(ctx, wish, func() (source.Backup, error) { return backups.Database(wish, r.Database) })
		if err != nil {
			return err
		}
		r.entry = restores.ForDatabase(b.Database(r.Database),
			restores.Source{Point: b.ID, Replica: wish.Replica, Rebuild: wish.Rebuild})
		if wish.Replica {
			r.dump.Read = backups.copyOf(b).Dump
		}
	}

	if continues(r.entry.Point) && open.Reached(restores.Replaced) {
		r.entry = open
	}
	r.dump.PointDatabase = r.entry.Database
	r.result.NewerPoint = backups.NewerThan(r.entry.Point)

	if r.Named() || continues(r.entry.Point) {
		return nil
	}
	return r.refuseEmptySuccessor(ctx, backups, wish)
}

func (r *databaseRestore) propose(ctx context.Context, s dumps.State) (*operation.Proposal, error) {
	e := r.env
	const kind = blueprint.KindPostgresDatabase
	p := plan.Plan{Estate: e.Estate.Name, Actions: []plan.Action{{Op: plan.Update, Disruption: plan.Restart,
		Step: blueprint.Step{ID: blueprint.ID(kind, r.Database), Kind: kind, Name: r.Database}}}}

	apply := r.replace
	proposal := &operation.Proposal{Title: "restore the database " + r.Database, Plan: p, Resume: r.resume(),
		Apply: func(ctx context.Context, report operation.Report) error {
			return e.Each(ctx, p, report, func(ctx context.Context, _ plan.Action) error { return apply(ctx, s) })
		}}

	if r.entry.Reached(restores.Replaced) {
		apply = r.finish
		proposal.Title = "finish the restore of the database " + r.Database
		proposal.Question = "An earlier run has loaded the point " + r.Point + ". Give the users their rights?"
		return proposal, nil
	}

	last, err := store.EmptyDatabases{Store: r.bucket}.LostBefore(ctx, r.Database, r.Point)
	if err != nil {
		return nil, err
	}
	if last != "" {
		e.Warn([]string{"warning: " + r.Database + " was lost and created empty before this point; its earlier data is in " +
			"--point " + last})
	}

	proposal.Show = func() {
		taken, _ := moment.Parse(r.Point) // an ID is a time
		r.Changes.Show([]Change{{What: "database " + r.Database, Afterwards: AsOf(taken), Meanwhile: closed},
			AllOtherData})
	}
	proposal.Loss = r.question(s)
	if r.Confirmed { // there is no confirmation prompt that would show it
		proposal.Preface = proposal.Loss
	}

	proposal.Check = func(ctx context.Context) error { return r.databases.CheckClient(ctx, r.dump) }
	if err := r.databases.CheckFit(ctx, s.On, r.dump); err != nil {
		return nil, err
	}
	return proposal, r.databases.Check(ctx, s, []dumps.Dump{r.dump}, r.safeguards())
}

func (o Options) safeguards() dumps.Safeguards {
	return dumps.Safeguards{Trial: !o.NoTrial, Undo: !o.Unsaved}
}

func (r *databaseRestore) resume() string {
	command := ResumePart(r.env, r.entry, r.recorded)
	if r.NoTrial {
		command += " --no-trial"
	}
	return command
}

// question returns the text of the confirmation prompt.
func (r *databaseRestore) question(s dumps.State) string {
	lines := []string{"The database " + r.Database + " is rolled back to the restore point " + r.Point +
		", and cannot be used meanwhile"}
	if s.HasContent(r.Database) {
		lines = append(lines, "bastide first saves the current state as a restore point. What is written after that is lost")
		if r.NoTrial {
			lines = append(lines, "The dump is not tested first")
		}
		if r.Unsaved {
			lines = append(lines, "The current content is lost if it cannot be saved, or if its dump does not load")
		}
	}

	if r.dump.Read != nil {
		lines = append(lines, "The user who loads the copy can connect to the empty database, so stop its applications first")
	}
	if undo := r.entry.Undo().Point; undo != "" {
		lines = append(lines, "An earlier restore is unfinished. The content before that is in the point "+undo)
	}

	return strings.Join(append(lines, r.databases.Describe(s, r.dump)...), ".\n")
}

// replace runs the whole restore: it tests the dump and the undo point, loads the dump, and removes the entry.
func (r *databaseRestore) replace(ctx context.Context, s dumps.State) (err error) {
	r.env.MarkChanged()
	if err := r.databases.RemoveScratch(ctx); err != nil {
		r.env.Notice(err.Error())
	}

	if s.HasContent(r.Database) {
		if err := r.prepare(ctx, s); err != nil {
			return err
		}
	}
	if undo := r.entry.Undo().Point; undo != "" {
		r.env.Notice("the state before the restore is in the restore point " + undo)
	}

	r.result.Reading, err = r.databases.Replace(ctx, &r.entry, r.dump)
	if r.entry.Reached(restores.Replacing) {
		r.noteRecorded()
	}

	switch {
	case err == nil:
		return restores.Remove(ctx, r.bucket, r.entry)
	case r.recorded, errors.Is(err, dumps.ErrRejected):
		return interruptedOr(ctx, dumps.Unfinished(r.entry, err))
	}
	return interruptedOr(ctx, err) // nothing has begun that could be continued
}

// noteRecorded tells the user the command that only continues, now that the bucket has the entry.
func (r *databaseRestore) noteRecorded() {
	r.recorded = true
	r.env.User.Resume(r.resume())
}

// finish completes a restore whose dump is already loaded. It loads nothing, because applications might have written
// since.
func (r *databaseRestore) finish(ctx context.Context, _ dumps.State) (err error) {
	r.result.Continued = true
	r.result.Reading, err = r.databases.Finish(ctx, r.entry)
	return err
}

// prepare tests the dump and the undo point. The entry records the restore point for the next run, unless its dump is
// rejected.
func (r *databaseRestore) prepare(ctx context.Context, s dumps.State) error {
	if s.Record.Database(r.Database).Reached(restores.Replaced) || s.HalfRestored(r.Database) {
		return r.prove(ctx, s)
	}

	if err := restores.Write(ctx, r.bucket, r.entry); err != nil {
		return err
	}
	r.noteRecorded()

	err := r.prove(ctx, s)
	if errors.Is(err, dumps.ErrRejected) {
		return errors.Join(err, restores.Remove(ctx, r.bucket, r.entry))
	}
	return err
}

// prove runs the trial of the dump, and then takes and tests the undo point.
func (r *databaseRestore) prove(ctx context.Context, s dumps.State) error {
	proof := prover{r.env, r.keeper}
	if !r.NoTrial {
		if err := proof.try(ctx, r.dump, r.Point); err != nil {
			return interruptedOr(ctx, trialFailed(r.dump, r.Point, err, advice.Advice{}))
		}
	}

	replaced := points.Replaced{Point: store.Point{ID: r.Point, Databases: []store.PointDatabase{r.dump.PointDatabase}}}
	var saved points.Point
	take := func(ctx context.Context) (id string, err error) {
		saved, err = r.save(ctx, replaced)
		return saved.ID, err
	}
	prove := func(ctx context.Context) (string, error) { return proof.undo(ctx, saved, replaced, r.Unsaved) }

	undo, err := r.secureUndo(ctx, r.env.User, take, prove)
	if err != nil {
		return err
	}
	if undo.Doubt == proofFailed {
		return nil
	}

	r.result.UndoDoubt = undo.Doubt
	switch {
	case saved.Database(r.Database).Name == "": // the undo point does not include this database
	case s.HalfRestored(r.Database):
		r.env.Notice("the data written since the earlier restore is in the restore point " + saved.ID)
	default:
		return r.entry.SettleUndo(undo)
	}
	return nil
}

// save takes a complete restore point. If the cluster does not answer, it uses the newest etcd snapshot in the bucket.
func (r *databaseRestore) save(ctx context.Context, replaced points.Replaced) (none points.Point, err error) {
	bucket, err := backup.Open(r.env.Session, secrets.FromStore)
	if err != nil {
		return none, err
	}

	etcd, err := bucket.Fetch(ctx)
	if err != nil {
		r.env.Notice("the new restore point gets the newest etcd snapshot: " + err.Error())
		d, err := newestSnapshot(ctx, cluster{Snapshots{r.env}})
		if err != nil {
			return none, err
		}
		etcd = bucket.Database(d.file)
	}
	defer func() { _ = etcd.Close() }()

	return r.keeper.TakeUndo(ctx, etcd, replaced.Point, cluster{}.Token())
}
