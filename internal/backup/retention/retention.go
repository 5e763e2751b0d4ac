// Package retention decides which restore points stay, and which copies of them.
//
// Each rule only adds to what stays. Of a period, a day or a week it is the first backup that stays, because a later
// one may already have the damage that the user will want to undo.
package retention

import (
	"slices"
	"time"

	"bastide/internal/estate"
)

// Quality orders backups. None pushes out a better one.
type Quality int

// The qualities, the worst first.
const (
	Broken Quality = iota
	Partial
	Whole
)

// Backup is a restore point or a copy.
type Backup struct {
	ID                 string
	At                 time.Time
	Quality            Quality
	Undo               bool // a restore took it
	Volumes, Databases bool // it has some
}

// Outdated are the IDs of the backups that may go. The list has the newest last. Ages count from the newest, so the
// clock of this machine has no say.
func Outdated(all []Backup, wanted estate.Retention) map[string]bool {
	kept := slices.Concat(series(all).last(1), series(all).youngUndos(wanted))
	kept = append(kept, series(all).choose(Whole, wanted)...)
	volumes := series(all).where(func(b Backup) bool { return b.Volumes })
	databases := series(all).where(func(b Backup) bool { return b.Databases })
	for _, s := range []series{volumes, databases} {
		kept = slices.Concat(kept, s.choose(Whole, wanted), s.choose(Partial, wanted), s.last(wanted.Keep))
	}
	old := map[string]bool{}
	for _, b := range all {
		old[b.ID] = true
	}
	for _, b := range kept {
		delete(old, b.ID)
	}
	return old
}

// series is backups that compete for the same places, the newest last.
type series []Backup

// choose applies all tiers to the backups of some quality or better. It may name one several times.
func (s series) choose(least Quality, wanted estate.Retention) series {
	const day = 24 * time.Hour
	good := s.where(func(b Backup) bool { return b.Quality >= least })
	regular := good.where(func(b Backup) bool { return !b.Undo })
	return slices.Concat(
		good.last(wanted.Keep), // an undo point outlives its time until enough others follow it
		regular.last(wanted.Keep),
		regular.spaced(wanted.Every).last(wanted.Keep),
		regular.firstOfEach(day).last(wanted.Daily),
		regular.firstOfEach(7*day).last(wanted.Weekly),
	)
}

// spaced are the backups that came a period after the one before, as all scheduled ones do. If users ask for backups
// more often, pruning widens the gap before one of those until it counts too.
func (s series) spaced(every time.Duration) (found series) {
	least := every - every/20 // schedules allow a backup to be this early
	for i, b := range s {
		if i == 0 || b.At.Sub(s[i-1].At).Abs() >= least {
			found = append(found, b)
		}
	}
	return found
}

// firstOfEach are the first backups of days or weeks. Truncate counts from a Monday's midnight in UTC.
func (s series) firstOfEach(span time.Duration) (found series) {
	var current time.Time
	for _, b := range s {
		if start := b.At.Truncate(span); start.After(current) {
			current = start
			found = append(found, b)
		}
	}
	return found
}

// UndoLife returns how long an undo point stays at least.
func UndoLife(wanted estate.Retention) time.Duration {
	return time.Duration(wanted.Keep) * wanted.Every
}

func (s series) youngUndos(wanted estate.Retention) series {
	return s.where(func(b Backup) bool {
		age := max(0, s[len(s)-1].At.Sub(b.At))
		return b.Undo && age < UndoLife(wanted)
	})
}

func (s series) last(n int) series { return s[max(0, len(s)-n):] }

func (s series) where(chosen func(Backup) bool) series {
	return slices.DeleteFunc(slices.Clone(s), func(b Backup) bool { return !chosen(b) })
}
