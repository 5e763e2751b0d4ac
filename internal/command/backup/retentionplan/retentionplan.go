// Package retentionplan adds a change of the estate's recorded retention to the plan of up or upgrade, with the backups
// that will go, or that the file cannot use.
package retentionplan

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/backup/points"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/session"
	"bastide/internal/team"
)

// change is what a run does to the record.
type change struct {
	extras []plan.Extra
	notes  []string
	needs  points.Needs
}

// Add compares the file with the record that the survey has read, and puts the difference into its plan. It lists
// backups only for a lower rule, and only such a rule needs consent. The session may be nil. beginsPruning says that
// the run lets this build prune for the first time, so that no plan has shown yet which etcd snapshots go.
func Add(ctx context.Context, s *session.Session, v *operation.Survey, beginsPruning bool) {
	if s == nil {
		return
	}

	rules := s.Memory.RetentionChange()
	if beginsPruning {
		rules.From.Etcd = team.Rule{}
	}
	c := change{notes: leftCopies(rules)}
	c.compare(ctx, s, pointsKind, rules.From.Points, rules.To.Points)
	c.compare(ctx, s, copiesKind, rules.From.Copies, rules.To.Copies)
	c.compare(ctx, s, snapshotsKind, rules.From.Etcd, rules.To.Etcd)
	c.findUnusable(ctx, s, v)
	v.AddExtras(nil, c.extras...)

	facts := s.Memory.NewFacts() // about backups that the plan switches on
	p := &v.Planned
	p.Strays = c.needs.AddTo(p.Strays)
	if !p.Empty() {
		p.Notes = slices.Concat(p.Notes, c.notes, facts)
		return
	}

	p.Pending = slices.Concat(p.Pending, c.notes) // a plan without steps shows no notes
	for _, fact := range facts {
		s.Warn([]string{"note: " + fact})
	}
	if due := rules.Due || len(facts) > 0; due && len(c.extras) == 0 {
		v.AddExtras(nil, plan.Extra{Text: "up records the file's backup settings in the estate's bucket"})
	}
}

func (c *change) compare(ctx context.Context, s *session.Session, k kind, from, to team.Rule) {
	if from == to || to.IsZero() {
		return
	}

	note := fmt.Sprintf("up changes the recorded retention of %s from %s to %s", k.name, describe(from), describe(to))
	if !to.Lowers(from) {
		c.extras = append(c.extras, plan.Extra{Text: note, AlsoPending: true})
		return
	}

	going, err := k.going(ctx, s, from, to)
	switch {
	case err != nil:
		why, _ := outcome.Explain(err)
		note += "; cannot tell which of them will go: " + why
	case len(going) > 0:
		slices.Sort(going)
		note += "; these will go with the next backup, unless a restore needs them: " + strings.Join(going, ", ")
	case from.IsZero(): // the estate only begins to back up
		return
	default:
		note += "; that gives up none of the present ones yet"
	}

	c.extras = append(c.extras, plan.Extra{Text: note, Question: "Keep fewer backups, as the plan says?",
		Key: k.name + " " + describe(from) + " " + describe(to), AlsoPending: true})
}

func describe(r team.Rule) string {
	switch {
	case r.IsZero():
		return "all"
	case r.EveryHours == 0:
		return fmt.Sprintf("{last: %d, daily: %d, weekly: %d}", r.Keep, r.Daily, r.Weekly)
	}
	return fmt.Sprintf("{every: %dh, keep: %d, daily: %d, weekly: %d}", r.EveryHours, r.Keep, r.Daily, r.Weekly)
}
