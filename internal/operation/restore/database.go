package restore

import (
	"context"
	"slices"
	"time"

	"bastide/internal/operation"
	"bastide/internal/operation/backup"
	"bastide/internal/operation/backup/points"
	"bastide/internal/operation/secrets"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/store"
)

// DatabaseRestored is the result of Database.
type DatabaseRestored struct {
	Database string `json:"database"`
	Point    string `json:"point"`
	Undo     string `json:"undo,omitempty"` // the command that brings back the content before the restore
}

// databaseRestore takes one managed database back to a point, while the cluster goes on.
type databaseRestore struct {
	Options
	env         operation.Env
	keeper      *points.Keeper
	point, undo points.Point
}

// Database restores the database that the options name.
func Database(ctx context.Context, e operation.Env, o Options) (none DatabaseRestored, err error) {
	r := &databaseRestore{Options: o, env: e}
	if r.keeper, err = points.Open(ctx, e.Session); err != nil {
		return none, err
	}
	if _, err := e.Bundle(); err != nil { // it may ask for a key, so not under the lock
		return none, err
	}
	if err := operation.Run(ctx, e, e.User, r.keeper.List, r.propose); err != nil {
		return none, err
	}
	done := DatabaseRestored{Database: o.Database, Point: r.point.ID}
	if r.undo.Database(o.Database).Name != "" {
		done.Undo = advice.Bastide("restore", advice.Env, "--database", o.Database, "--point", r.undo.ID).String()
	}
	return done, nil
}

// choose takes the newest point that has the database, unless the user named one. An undo point may have the damage.
func (r *databaseRestore) choose(all points.List) (err error) {
	if r.Point == points.Latest {
		r.Point = ""
	}
	for _, p := range slices.Backward(all.In(points.Whole, points.Partial, points.Broken, points.Unreachable)) {
		if r.Point == "" && p.Undoes.Point == "" && p.Database(r.Database).Name != "" {
			r.Point = p.ID
		}
	}
	why := "no restore point has it; points get databases with backup.postgres"
	if r.Point != "" {
		r.point, err = all.WithDatabase(r.Point, r.Database)
		why = "the point " + r.Point + " lacks it"
	}
	if err == nil && r.point.Database(r.Database).Name == "" {
		return outcome.Refuse("the database "+r.Database+" is not restored", why,
			advice.Sayf("check the name; `%s` shows the points", advice.Bastide("backup", "list", advice.Env)))
	}
	return err
}

func (r *databaseRestore) databases() []store.PointDatabase {
	return []store.PointDatabase{r.point.Database(r.Database)}
}

func (r *databaseRestore) propose(_ context.Context, all points.List) (*operation.Proposal, error) {
	if err := r.choose(all); err != nil {
		return nil, err
	}
	e := r.env
	const kind = blueprint.KindPostgresDatabase
	p := plan.Plan{Estate: e.Estate.Name, Actions: []plan.Action{{Op: plan.Update, Disruption: plan.Restart,
		Step: blueprint.Step{ID: blueprint.ID(kind, r.Database), Kind: kind, Name: r.Database}}}}
	loss := "The database " + r.Database + " goes back to the point " + r.Point + ", and cannot be used meanwhile.\n" +
		"bastide first saves the present state as a restore point. What is written after that is lost"
	if r.Unsaved {
		loss += ".\nThe present content is lost if it cannot be saved"
	}
	return &operation.Proposal{Title: "restore the database " + r.Database, Plan: p, Loss: loss,
		Resume: e.Command() + " --database " + shell.Word(r.Database) + " --point " + shell.Word(r.Point),
		Check:  func(ctx context.Context) error { return r.keeper.Databases().Check(ctx, r.databases(), !r.Unsaved) },
		Apply: func(ctx context.Context, report operation.Report) error {
			return e.Each(ctx, p, report, func(ctx context.Context, _ plan.Action) error { return r.apply(ctx, all) })
		}}, nil
}

func (r *databaseRestore) apply(ctx context.Context, all points.List) error {
	r.undo = all.UndoOf(r.Point)
	continues, err := r.keeper.Databases().Emptied(ctx, r.Database, r.undo)
	if err != nil {
		return err
	}
	if !continues {
		if r.undo.Database(r.Database).Name != "" {
			r.env.Notice("the state before an earlier restore of this point is in the restore point " + r.undo.ID)
		}
		r.undo, err = r.save(ctx)
	}
	switch {
	case err == nil:
		r.env.Notice("the state before the restore is in the restore point " + r.undo.ID)
	case !r.Unsaved || ctx.Err() != nil:
		return outcome.Fail(outcome.NothingDeleted, "the present state could not be saved: "+err.Error(), loseUnsavedData)
	default:
		r.env.Notice("the present state could not be saved: " + err.Error())
	}
	return r.keeper.Databases().Restore(ctx, r.databases(), r.undo)
}

// save takes a whole point. If the cluster does not answer, its newest snapshot stands in for etcd.
func (r *databaseRestore) save(ctx context.Context) (none points.Point, err error) {
	bucket, err := backup.Open(r.env.Session, secrets.FromStore)
	if err != nil {
		return none, err
	}
	etcd, err := bucket.Fetch(ctx)
	if err != nil {
		r.env.Notice("the new restore point gets the newest snapshot of etcd: " + err.Error())
		d, err := newestSnapshot(ctx, cluster{r.env})
		if err != nil {
			return none, err
		}
		etcd = bucket.Database(d.file)
	}
	defer func() { _ = etcd.Close() }()
	return r.keeper.TakeUndo(ctx, etcd, r.point, time.Now().UTC().Format(time.RFC3339Nano))
}
