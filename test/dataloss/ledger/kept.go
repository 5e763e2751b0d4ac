package ledger

import (
	"slices"
	"strings"
	"time"
)

// Holding is a volume, snapshot or dump, as the region itself reports it.
type Holding struct {
	ID       string
	IsVolume bool
	Value    Value
}

func (v Value) store() Store { return Store(strings.TrimRight(string(v), "0123456789"+Poison)) }

func (r Reading) holds(v Value) bool {
	return slices.ContainsFunc(r.Holdings, func(h Holding) bool { return h.Value == v })
}

func (r Reading) backsUp(v Value) bool {
	return slices.ContainsFunc(r.Holdings, func(h Holding) bool { return h.Value == v && !h.IsVolume })
}

// Question is what a command has shown before it changed anything, or what the user has named.
type Question struct {
	Deletes []Store       // their data goes
	Removes []Store       // their claims go, and their volumes stay
	Point   string        // this point goes
	Notes   string        // of its plans; they name the backups that go or become unusable
	Table   map[Store]Row // of a restore
	Text    string        // of its plans, tables and notices
}

// Row says which data a store has after a restore. The zero value promises nothing.
type Row struct {
	Stays bool
	AsOf  time.Time
}

// judgeKept wants each value of a volume or the database to exist somewhere after a step. judgePoints does so for
// backups.
func (l *Ledger) judgeKept(now Reading, named []Store) error {
	var before []Value
	for _, h := range l.last.Holdings {
		if h.IsVolume && !l.mayExpire(h.ID, now) {
			before = append(before, h.Value)
		}
	}
	waived := l.open[Database] != nil && l.open[Database].waived
	if have := now.Values[Database]; have != Closed && have != l.held[Database] && !waived {
		before = append(before, l.held[Database])
	}

	for _, v := range before {
		copied := slices.ContainsFunc(now.Copies, func(p Point) bool {
			return p.Whole && l.archive.find(p.ID).values[v.store()] == v
		})
		if v.IsData() && !now.holds(v) && !copied && !slices.Contains(named, v.store()) {
			return KeptRule.Broken("the region no longer has %s", v)
		}
	}
	return nil
}

// judgeTable compares a restore that has passed with its question. Other rules judge one after an unfinished one.
func (l *Ledger) judgeTable(c Command, now Reading) error {
	if c.Exit != 0 || l.Restoring() {
		return nil
	}

	if c.Restore.OnlyEtcd && !c.Restore.Continued && c.Question.Table[Etcd].AsOf.IsZero() {
		return TableRule.Broken("it names no time for etcd")
	}
	for s, row := range c.Question.Table {
		want := l.valuesAt(s, row.AsOf)
		if s == Etcd && c.Restore.OnlyEtcd && len(want) > 0 { // an earlier restore may have ended with that snapshot
			want = append(want, l.valueAfter(s, row.AsOf))
		}
		if row.Stays {
			want = []Value{l.held[s]}
		}

		unknown := slices.ContainsFunc(want, func(v Value) bool { return !v.IsData() || (c.Restore.Partial && v.poisoned()) })
		if len(want) > 0 && !unknown && !slices.Contains(want, now.Values[s]) {
			return TableRule.Broken("%s has %s instead of %s", s, now.Values[s], want)
		}
	}
	return nil
}

// valueAfter returns what a store had at the end of the command that ran at some time.
func (l *Ledger) valueAfter(s Store, at time.Time) Value {
	for _, r := range l.past {
		if r.Clock.After(at) {
			return r.Values[s]
		}
	}
	return l.held[s]
}

// valuesAt returns what a store had at the time of a backup. That time is rounded down, and can be of a lease.
func (l *Ledger) valuesAt(s Store, at time.Time) (all []Value) {
	const doubt = 3 * time.Second
	for _, r := range l.past {
		if r.Clock.Before(at) {
			all = nil
		}
		if r.Clock.Before(at.Add(doubt)) {
			all = append(all, r.Values[s])
		}
	}
	return all
}
