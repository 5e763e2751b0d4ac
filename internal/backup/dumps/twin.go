package dumps

import (
	"context"
	"errors"
	"slices"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

// takeTwin does not fail a point, which is whole without a twin.
func (d Databases) takeTwin(ctx context.Context, on scaleway.DatabaseInstance, name string, point time.Time) {
	err := scaleway.DatabaseTwins{Cloud: d.cloud}.Take(ctx, on, name, name, point)
	if err != nil && ctx.Err() == nil {
		d.session.Notice("warning: a copy of this point will need a scratch database, because the second backup of " +
			name + " failed: " + err.Error())
	}
}

// RecreateTwin gives a point's database a twin of the point's moment. Scaleway cannot duplicate a backup, so this tries
// the dump, and backs up the scratch database.
func (d Databases) RecreateTwin(ctx context.Context, p store.Point, db store.PointDatabase) error {
	s, err := d.State(ctx)
	if err != nil {
		return err
	}
	what := "the point " + p.ID + " has no second backup of " + db.Name + " to export, and bastide could not create one"
	another := advice.Sayf("take a new restore point with `%s`, and copy that",
		advice.Bastide("backup", "create", advice.Env))
	dump := Dump{PointDatabase: db}
	if why := d.untriable(ctx, s, p, dump); why != "" {
		return outcome.Refuse(what, why, another)
	}
	_, err = d.tryThen(ctx, dump, func(scratch scaleway.DatabaseRestore) error {
		return d.failed(what, scaleway.DatabaseTwins{Cloud: d.cloud}.Take(ctx, scratch.On, db.Name, scratch.Name, p.Taken))
	})
	if errors.Is(err, ErrRejected) {
		return outcome.Fail(what, err.Error(), dump.Cure(err).And(another))
	}
	return err
}

// untriable says why a point's dump must not be loaded now. It is empty if nothing speaks against that.
func (d Databases) untriable(ctx context.Context, s State, p store.Point, dump Dump) (why string) {
	if s.On.ID == "" || !slices.Contains(d.inFile().Databases, dump.Name) {
		return "the estate no longer has that database"
	}
	if s.Record.Needing(p) != nil { // a load that fails can cost Scaleway's backup
		return "an unfinished restore needs the restore point"
	}
	size := s.LoadedSize(dump)
	if room := d.Room(ctx, s); !room.Fits(size) {
		why, _ = room.Explain(size)
	}
	return why
}
