package loss

import (
	"context"
	"maps"
	"slices"

	"bastide/internal/outcome/advice"
	"bastide/internal/poll/once"
	"bastide/internal/session"
	"bastide/internal/store"
)

// Estate tells a Guard about the present.
type Estate interface {
	Emptied(context.Context) (map[string]string, error)
	Present(ctx context.Context, emptied map[string]string, records []store.Point) (Present, error)
}

// Live is the Estate of a session.
type Live struct{ Session *session.Session }

// Emptied reads the bucket.
func (l Live) Emptied(ctx context.Context) (map[string]string, error) {
	return ReadEmptied(ctx, l.Session)
}

// Present surveys the estate.
func (l Live) Present(ctx context.Context, emptied map[string]string, records []store.Point) (Present, error) {
	v, err := l.Session.Survey(ctx, session.Request{Created: true, Purpose: session.ForChecks})
	if err != nil {
		return Present{}, err
	}
	return ReadIfUp(ctx, v).Present(ctx, v, emptied, records)
}

// Usable is a record with only those parts that can be restored.
func Usable(p store.Point, volume func(store.PointVolume) bool, database func(store.PointDatabase) bool) store.Point {
	p.Volumes = slices.DeleteFunc(slices.Clone(p.Volumes), func(v store.PointVolume) bool { return !volume(v) })
	p.Databases = slices.DeleteFunc(slices.Clone(p.Databases), func(db store.PointDatabase) bool { return !database(db) })
	return p
}

// Guard keeps the last backups of lost data in one place from being pruned.
type Guard struct {
	usable  []store.Point
	emptied func() (map[string]string, error)
	losses  func() ([]Loss, error)
}

// NewGuard takes all points, or all copies, as Usable returns them. It makes no call yet.
func NewGuard(ctx context.Context, e Estate, usable []store.Point) Guard {
	emptied := once.Values(func() (map[string]string, error) { return e.Emptied(ctx) })
	return Guard{usable, emptied, once.Values(func() ([]Loss, error) {
		marks, err := emptied()
		if err != nil {
			return nil, err
		}
		now, err := e.Present(ctx, marks, usable)
		if err != nil {
			return nil, err
		}
		return FindProtected(usable, now), nil
	})}
}

// FindProtected returns the losses whose data must not be deleted. People stop an application that has come back empty.
// That ends its alert, but must not cost its data. A volume that could not be read counts as both alive and dead.
func FindProtected(records []store.Point, now Present) []Loss {
	stopped := now
	stopped.Wants = func(s Subject) bool { return now.Wants(s) || (now.Paused != nil && now.Paused(s)) }
	return append(findInBothViews(records, stopped), findUnchecked(records, stopped)...)
}

// findUnchecked returns what is lost if the volumes that the API key is not allowed to read are dead.
func findUnchecked(records []store.Point, now Present) (all []Loss) {
	now.Claims = maps.Clone(now.Claims)
	for s, c := range now.Claims {
		c.Dead = c.Dead || c.Denied != nil
		now.Claims[s] = c
	}

	for _, l := range findInBothViews(records, now) {
		l.unchecked = now.Claims[l.Subject].Denied
		if l.unchecked != nil {
			all = append(all, l)
		}
	}
	return all
}

// Keeps says why a backup has to stay; empty if it may go. It asks the cluster only about the last backup of some data.
func (g Guard) Keeps(id string) string {
	i := slices.IndexFunc(g.usable, func(p store.Point) bool { return p.ID == id })
	if i < 0 {
		return ""
	}
	for _, s := range subjectsOf(g.usable[i]) {
		if g.followed(g.usable[i], s) {
			continue
		}
		all, err := g.losses()
		at := slices.IndexFunc(all, func(l Loss) bool { return l.Subject == s && l.recordedIn(id) })
		if at >= 0 {
			err = all[at].unchecked
		}

		if err != nil {
			return "it might contain the only remaining data of " +
				s.String() + ", and that could not be checked: " + err.Error()
		}
		if at >= 0 {
			return advice.Sayf("it contains the lost data of %s; if you do not need that data, run `%s`",
				s, all[at].LetGo()).Text
		}
	}
	return ""
}

// followed says that a later backup has the same life of a subject. One that a restore took does not count, and
// neither does one from before a restore of this backup.
func (g Guard) followed(p store.Point, s Subject) bool {
	since := p.ID
	for _, other := range g.usable {
		if other.Undoes.Point == p.ID {
			since = max(since, other.ID)
		}
	}

	later := slices.DeleteFunc(after(g.usable, since), func(other store.Point) bool { return other.Undoes.Point != "" })
	if !s.IsDatabase() {
		volume := s.volumeIn(p).Volume
		return slices.ContainsFunc(later, func(other store.Point) bool { return s.volumeIn(other).Volume == volume })
	}
	emptied, err := g.emptied()
	last := emptied[s.Name] // IDs sort by time
	return err == nil && slices.ContainsFunc(later, func(other store.Point) bool {
		return other.Database(s.Name).Name != "" && (p.ID > last || other.ID <= last)
	})
}

func (l Loss) recordedIn(id string) bool {
	return slices.ContainsFunc(l.Lives, func(life Life) bool {
		return slices.ContainsFunc(life.Points, func(p store.Point) bool { return p.ID == id })
	})
}
