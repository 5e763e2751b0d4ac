package check

import (
	"slices"
	"time"

	"bastide/internal/backup/offsite"
	"bastide/internal/backup/points"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/secrets"
	"bastide/internal/store"
)

// Target is what checks are about.
type Target struct {
	Record store.Checked
	from   string
	noun   string
}

// The two targets.
var (
	Points = Target{store.CheckedPoints, secrets.FromStore, "restore point"}
	Copies = Target{store.CheckedCopies, secrets.FromReplica, "copy"}
)

// From is the target that the flag --from names.
func From(flag string) (Target, error) {
	for _, t := range []Target{Points, Copies} {
		if t.from == flag {
			return t, nil
		}
	}
	return Target{}, outcome.Refuse(nothingChecked, "--from does not know "+flag, "use --from store or --from replica")
}

// Name names one point or copy in a sentence.
func (t Target) Name(id string) string { return "the " + t.noun + " " + id }

// Period is the time between two scheduled checks; 0 if the file asks for none.
func (t Target) Period(e *estate.Estate) time.Duration {
	switch {
	case t == Points && e.TakesPoints():
		return e.Backup.Points.CheckPeriod()
	case t == Copies && e.CopiesPoints():
		return e.Backup.Copies.CheckPeriod()
	}
	return 0
}

// Command checks the newest.
func (t Target) Command() advice.Command { return t.at(advice.Bastide("backup", "check", advice.Env)) }

func (t Target) at(c advice.Command) advice.Command {
	if t == Copies {
		return c.With("--from", "replica")
	}
	return c
}

// Renew is the way to a new one that is checked.
func (t Target) Renew() advice.Advice {
	if t == Copies {
		return advice.Sayf("take a new restore point with `%s`, copy it with `%s`, and run `%s`",
			points.TakeOne, offsite.CopyOne,
			t.Command())
	}
	return advice.Sayf("take a new restore point with `%s`, and run `%s`", points.TakeOne, t.Command())
}

// Regular says that a point is finished, and that no restore took it. A check without an ID takes the newest of those.
func Regular(p store.Point) bool { return !p.Unfinished && p.Undoes.Point == "" }

func (t Target) choose(all []offsite.Copy, id string) (none offsite.Copy, err error) {
	for _, c := range slices.Backward(all) {
		if (id == c.ID && !c.Unfinished) || (id == "" && Regular(c.Point)) {
			return c, nil
		}
	}
	if id == "" {
		return none, outcome.Refuse(nothingChecked, "there is no "+t.noun+", not counting undo points", t.Renew())
	}
	return none, outcome.Refuse(nothingChecked, "there is no finished "+t.noun+" "+id,
		advice.Sayf("`%s` lists them", t.at(advice.Bastide("backup", "list", advice.Env))))
}
