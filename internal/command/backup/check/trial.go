package check

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"bastide/internal/backup/dumps"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
	"bastide/internal/store"
)

// trial loads the dumps of a point. No other part of a check takes the estate's lock.
type trial struct {
	env       operation.Env
	databases dumps.Databases
	point     store.Point
	read      func(context.Context, string, io.Writer) error // as in dumps.Dump
}

func dumpName(d dumps.Dump) string { return "the dump of " + d.Name }

// run returns an error only before it has changed anything.
func (t trial) run(ctx context.Context) (all []Part, err error) {
	if len(t.point.Databases) == 0 {
		return nil, nil
	}
	s, err := t.databases.State(ctx)
	if err != nil {
		return nil, err
	}
	var loadable []dumps.Dump
	for _, db := range t.point.Databases {
		dump := dumps.Dump{PointDatabase: db, Read: t.read}
		if part, found := t.obstacle(ctx, s, dump); found {
			all = append(all, part)
			continue
		}
		if err := t.refuse(ctx, s, dump); err != nil {
			return nil, t.env.OrBusy(ctx, err)
		}
		loadable = append(loadable, dump)
	}
	if len(loadable) == 0 {
		return all, nil
	}
	ctx, lock, err := t.env.Hold(ctx)
	if err != nil {
		return nil, err
	}
	for _, dump := range loadable {
		all = append(all, t.load(ctx, dump))
	}
	lock.Release(ctx, errors.Join(ctx.Err(), resultOf(t.target(), t.point, all).Err()))
	return all, nil
}

func (t trial) target() Target {
	if t.read != nil {
		return Copies
	}
	return Points
}

// obstacle judges a dump that cannot be loaded.
func (t trial) obstacle(ctx context.Context, s dumps.State, dump dumps.Dump) (Part, bool) {
	name := dumpName(dump)
	if err := t.databases.Usable(ctx, dump); err != nil {
		return judgeDump(dump, err), true
	}
	switch file := t.env.Estate.Services.Postgres; {
	case file == nil || !slices.Contains(file.Databases, dump.Name):
		return unchecked(name, "the file no longer lists that database", t.target().Renew()), true
	case s.On.ID == "":
		return unchecked(name, "the estate has no database instance", advice.Run(advice.Up(), "creates it")), true
	}
	err := t.databases.CheckClient(ctx, dump)
	part := judgeDump(dump, err)
	if outcome.CodeOf(err) == outcome.Refused {
		part.aborted = false // this machine lacks pg_restore, which no second try changes
	}
	return part, err != nil
}

// refuse protects the instance, and the source and undo of a restore: a load that fails can cost Scaleway's backup.
func (t trial) refuse(ctx context.Context, s dumps.State, dump dumps.Dump) error {
	what := dumpName(dump) + " was not tried"
	if finish := s.Record.Needing(t.point); finish != nil {
		return outcome.Refuse(what, "an unfinished restore needs the restore point",
			advice.Sayf("finish that restore with `%s`",
				finish))
	}
	size := s.LoadedSize(dump)
	if room := t.databases.Room(ctx, s); !room.Fits(size) {
		why, do := room.Explain(size)
		return outcome.Refuse(what, why, do)
	}
	return nil
}

// load looks at the room again, because the load before it may have taken long.
func (t trial) load(ctx context.Context, dump dumps.Dump) Part {
	s, err := t.databases.State(ctx)
	if err == nil {
		err = t.refuse(ctx, s, dump)
	}
	var r dumps.Reading
	if err == nil {
		r, err = t.databases.Try(ctx, dump)
	}
	switch {
	case err != nil:
		return judgeDump(dump, err)
	case !r.Whole():
		return unchecked(dumpName(dump), "it loaded without errors, but bastide cannot check "+
			strings.Join(r.Unchecked, ", and "), t.target().Renew())
	}
	return Part{Name: dumpName(dump), Verdict: Passed,
		Detail: "it loads, has " + words.Count(*r.Tables, "table") +
			", and contains every object in the restore point"}
}

func judgeDump(dump dumps.Dump, err error) Part {
	part := judged(dumpName(dump), "", err)
	if errors.Is(err, dumps.ErrRejected) {
		part.Detail = err.Error() // it may also say that the scratch database is left
		part.do = dump.Cure(err)
	}
	if errors.Is(err, dumps.ErrMisfit) {
		part.aborted = false // no second try changes that
	}
	return part
}
