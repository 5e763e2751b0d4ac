package points

import (
	"context"
	"errors"
	"slices"
	"time"

	"bastide/internal/operation/backup"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store"
)

// Latest stands for the newest point that no restore took.
const Latest = "latest"

// Named finds a point by its ID, or the latest one.
func (l List) Named(id string) (Point, error) {
	for _, p := range slices.Backward(l) {
		if id == Latest && !p.Unfinished && p.Undoes.Point == "" {
			return p, nil
		}
	}
	if id == Latest {
		return Point{}, outcome.Refuse("there is no latest restore point",
			"none is finished, apart from those that undo a restore", listAll)
	}
	return l.find(id)
}

// Restorable finds a point that can be restored. partial allows one that lacks a part.
func (l List) Restorable(id string, partial bool) (Point, error) {
	p, err := l.Named(id)
	if err != nil || p.State == Whole || p.State == Partial && partial {
		return p, err
	}
	do := advice.Sayf("choose another one: %s", listAll)
	if p.State == Partial {
		do = advice.Say("choose another one, or add --partial: what it lacks then stays as it is now")
	}
	if p.State == Unreachable {
		do = advice.Sayf("wait for the zone, or restore the newest copy with `%s`",
			advice.Bastide("restore", advice.Env, "--point", Latest, "--from", "replica"))
	}
	found := p.Problem()
	return p, outcome.Refuse("nothing was restored, because "+found.What, found.Why, do)
}

// UndoOf is the newest point that was taken before a restore of another one; empty if there is none.
func (l List) UndoOf(id string) Point {
	for _, p := range slices.Backward(l.In(Whole, Partial)) {
		if p.Undoes.Point == id && p.unsaved() == "" {
			return p
		}
	}
	return Point{}
}

// TakeUndo takes a point of the state before a restore, with the given data of etcd. It prunes nothing. The point may
// lack volumes, because a restore leaves those as they are.
func (k *Keeper) TakeUndo(
	ctx context.Context, etcd *backup.Database, restored Point, stop string,
) (none Point, err error) {
	before, err := k.List(ctx)
	if err != nil {
		return none, err
	}
	if err := k.sweep(ctx, before); err != nil {
		k.notice(err.Error())
	}
	id, _, err := k.createFrom(ctx, before, etcd, time.Now(), store.Undo{Point: restored.ID, Stop: stop},
		len(restored.Databases) > 0 || k.estate.DumpsDatabases())
	if err != nil {
		return none, err
	}
	all, err := k.List(ctx)
	if err != nil {
		return none, err
	}
	p, err := all.Restorable(id, true)
	if why := p.unsaved(); err == nil && why != "" {
		err = errors.Join(errors.New(why), k.remove(ctx, p))
	}
	if err != nil {
		return none, err
	}
	return p, nil
}
