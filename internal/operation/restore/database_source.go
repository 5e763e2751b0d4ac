package restore

import (
	"context"
	"slices"

	"bastide/internal/operation"
	"bastide/internal/operation/backup/dumps"
	"bastide/internal/operation/backup/offsite"
	"bastide/internal/operation/backup/points"
	"bastide/internal/operation/secrets"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store"
)

// databaseSource chooses the dump from which one database comes back.
type databaseSource struct {
	Options
	env    operation.Env
	points points.List
	open   store.PartRestore // of an unfinished restore of that database
}

// choose goes on with an unfinished restore, unless the user names another point.
func (s databaseSource) choose(ctx context.Context) (entry store.PartRestore, dump dumps.Dump, err error) {
	replica := s.From == secrets.FromReplica
	if s.Point == "" && s.open.Stage != "" && (!replica || s.open.Replica) {
		s.Point = s.open.Point
		replica = s.open.Replica
	}
	if s.Point == points.Latest {
		s.Point = ""
	}
	continues := func(point string) bool {
		return s.open.Stage != "" && point == s.open.Point && replica == s.open.Replica
	}
	switch {
	case continues(s.Point) && (!replica && s.open.Database.BackupID != "" || s.open.Stage == store.Replaced):
		// A failed load may have broken the point.
		entry = store.PartRestore{Database: s.open.Database, Point: s.Point}
	case replica:
		entry, dump, err = s.fromCopy(ctx)
	default:
		entry, err = s.fromPoint()
	}
	if continues(entry.Point) && s.open.Stage == store.Replaced {
		entry = s.open
	}
	dump.PointDatabase = entry.Database
	return entry, dump, err
}

// fromPoint takes the newest point that has the database, unless the user named one. An undo point may have the damage.
func (s databaseSource) fromPoint() (none store.PartRestore, err error) {
	for _, p := range slices.Backward(s.points.In(points.Whole, points.Partial, points.Broken, points.Unreachable)) {
		if s.Point == "" && p.Undoes.Point == "" && p.Database(s.Database).Name != "" {
			s.Point = p.ID
		}
	}
	if s.Point == "" {
		return none, s.refuse("no restore point has it; points get databases with backup.postgres")
	}
	p, err := s.points.WithDatabase(s.Point, s.Database)
	if err == nil && p.Database(s.Database).Name == "" {
		err = s.refuse("the point " + s.Point + " lacks it")
	}
	return store.PartRestore{Database: p.Database(s.Database), Point: p.ID}, err
}

// fromCopy does the same in the replica. After a rebuild whose database failed, it looks in the lost estate's folder.
func (s databaseSource) fromCopy(ctx context.Context) (entry store.PartRestore, dump dumps.Dump, err error) {
	s.From = secrets.FromReplica
	from, err := inFolder(s.env, s.open.Rebuild)
	if err != nil {
		return entry, dump, err
	}
	replica, err := from.ReplicaStore()
	if err != nil {
		return entry, dump, err
	}
	copies, err := offsite.List(ctx, replica)
	if err != nil {
		return entry, dump, err
	}
	for _, c := range slices.Backward(copies) {
		db := c.Database(s.Database)
		if db.Name != "" && (c.ID == s.Point || s.Point == "" && c.Undoes.Point == "") {
			source := offsite.Source{Session: s.env.Session, Replica: replica, Copy: c}
			return store.PartRestore{Database: db, Point: c.ID, Replica: true, Rebuild: s.open.Rebuild},
				dumps.Dump{PointDatabase: db, Read: source.Dump}, nil
		}
	}
	why := "no copy in the replica has it"
	if s.Point != "" {
		why = "the replica has no copy " + s.Point + " with it"
	}
	return entry, dump, s.refuse(why)
}

func (s databaseSource) refuse(why string) error {
	list := advice.Bastide("backup", "list", advice.Env)
	if s.From == secrets.FromReplica {
		list = list.With("--from", "replica")
	}
	return outcome.Refuse("the database "+s.Database+" is not restored", why,
		advice.Sayf("check the name; `%s` shows the points", list))
}
