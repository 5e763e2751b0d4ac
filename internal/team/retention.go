package team

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/store"
)

// Retention says how long each kind of backup stays. A command prunes only what both its file and the estate's
// recorded retention give up, so an old checkout deletes nothing that the team keeps.
type Retention struct {
	Points Rule `json:"points,omitzero"`
	Copies Rule `json:"copies,omitzero"`
	Etcd   Rule `json:"etcd,omitzero"` // without a rule, all snapshots stay

	Replica string `json:"replica,omitempty"` // where the copies are
}

// Rule is the retention of one kind of backup. It is zero if the file does not ask for that kind.
type Rule struct {
	EveryHours int `json:"everyHours,omitempty"` // the period has no say in which snapshots of etcd stay
	Keep       int `json:"keep"`
	Daily      int `json:"daily"`
	Weekly     int `json:"weekly"`
}

// RetentionOf returns the rules of a file.
func RetentionOf(e *estate.Estate) (r Retention) {
	if e.Backup != nil {
		keep := e.Backup.Etcd.Keep
		r.Etcd = Rule{Keep: keep.Last, Daily: keep.Daily, Weekly: keep.Weekly}
	}
	if e.TakesPoints() {
		r.Points = ruleOf(e.Backup.Points.Retention())
	}
	if e.CopiesPoints() {
		r.Copies = ruleOf(e.Backup.Copies.Retention())
	}
	if replica := e.Store.Replica; replica != nil {
		r.Replica = strings.TrimRight(replica.Endpoint, "/") + "/" + replica.Bucket
	}
	return r
}

func ruleOf(r estate.Retention) Rule {
	return Rule{EveryHours: int(r.Every.Hours()), Keep: r.Keep, Daily: r.Daily, Weekly: r.Weekly}
}

// IsZero reports whether there is no rule.
func (r Rule) IsZero() bool { return r == Rule{} }

// ForPoints converts the rule for restore points and their copies.
func (r Rule) ForPoints() estate.Retention {
	every := time.Duration(r.EveryHours) * time.Hour
	return estate.Retention{Every: every, Keep: r.Keep, Daily: r.Daily, Weekly: r.Weekly}
}

// Lowers reports whether the rule may give up a backup that an earlier one keeps. Any other period may, because it
// decides which points count as scheduled.
func (r Rule) Lowers(earlier Rule) bool {
	if r.IsZero() || earlier.IsZero() {
		return earlier.IsZero() && !r.IsZero()
	}

	fewer := r.Keep < earlier.Keep || r.Daily < earlier.Daily || r.Weekly < earlier.Weekly
	return fewer || r.EveryHours != earlier.EveryHours
}

// orElse fills in the missing rules for points and copies.
func (r Retention) orElse(other Retention) Retention {
	r.Points = cmp.Or(r.Points, other.Points)
	r.Copies = cmp.Or(r.Copies, other.Copies)
	r.Replica = cmp.Or(r.Replica, other.Replica)
	return r
}

// RetentionChange is what a person's up does to the recorded retention.
type RetentionChange struct {
	From, To Retention // they are equal where the file counts already
	Due      bool      // the record has to be written
}

// changeOf compares a record, which may be nil, with a file. If points or copies leave the file, their rule stays,
// because they stay too.
func changeOf(recorded *Retention, e *estate.Estate) RetentionChange {
	file := RetentionOf(e)
	if recorded == nil {
		return RetentionChange{From: file, To: file, Due: file != Retention{Replica: file.Replica}}
	}

	next := file.orElse(*recorded)
	next.Replica = file.Replica
	return RetentionChange{From: recorded.orElse(file), To: next, Due: next != *recorded}
}

// withoutLowering takes only the new rules that give up nothing.
func (c RetentionChange) withoutLowering() Retention {
	safer := func(from, to Rule) Rule {
		if to.IsZero() || to.Lowers(from) {
			return from
		}
		return to
	}

	return Retention{
		Points: safer(c.From.Points, c.To.Points),
		Copies: safer(c.From.Copies, c.To.Copies),
		Etcd:   safer(c.From.Etcd, c.To.Etcd),

		Replica: c.From.Replica,
	}
}

// RetentionChange compares the last reading with the file. An unread record is left alone.
func (m *Memory) RetentionChange() RetentionChange {
	have := m.current()
	if have.unread != nil {
		return RetentionChange{}
	}
	return changeOf(have.Retention, m.Estate)
}

// Retention reads the recorded retention, and returns the file's where none is recorded. After an error, the caller
// must prune nothing.
func (m *Memory) Retention(ctx context.Context) (Retention, error) {
	const what = store.TeamKey + " in the estate's bucket says how long backups stay, and "

	have := m.read(ctx)
	switch {
	case have.unread != nil:
		return Retention{}, fmt.Errorf(what+"was not read (%w); the next run tries again", have.unread)
	case have.lost == damaged:
		return Retention{}, errors.New(what + advice.Sayf("is damaged; `%s` writes it again", advice.Up()).Text)
	case have.Retention == nil && have.isOld(m.Estate):
		return Retention{}, errors.New(advice.Sayf("this file is older than the one that was applied last, whose "+
			"retention is not recorded yet; update your checkout, and run `%s`", advice.Up()).Text)
	}

	if err := m.CheckPruning(ctx); err != nil {
		return Retention{}, err
	}
	return changeOf(have.Retention, m.Estate).From, nil
}
