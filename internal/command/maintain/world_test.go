package maintain

import (
	"context"
	"strings"
	"time"

	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/plan/run"
	"bastide/internal/session"
	"bastide/internal/ui"
)

// saturday is the time of all rounds.
var saturday = time.Date(2027, 1, 9, 12, 0, 0, 0, time.UTC)

// roundOf is an admin's round in a healthy estate. Its session connects to nothing.
func roundOf(e *estate.Estate) *round.Round {
	e.Name = "shop"
	return &round.Round{Env: operation.Env{Session: session.New(e, session.Config{Path: "env"}), User: unattended{silent{}}},
		Status: &status.Status{Survey: &session.Survey{}}, Seen: ui.Status{Healthy: true}, May: e.Maintenance, Now: saturday,
		Rights: round.AllRights}
}

type silent struct{ operation.User }

func (silent) Progress(string, int) (operation.Report, func()) { return func(run.Event) {}, func() {} }

// lock counts how often it was taken.
type lock struct {
	taken, released int
	refusal         error
	meanwhile       func() // what another run did before
}

func (*lock) Command() string                           { return "bastide maintain env" }
func (*lock) OrBusy(_ context.Context, err error) error { return err }
func (*lock) Note(run.Event)                            {}
func (l *lock) Release(context.Context, error)          { l.released++ }

func (l *lock) Hold(ctx context.Context) (context.Context, operation.Lock, error) {
	if l.refusal != nil {
		return ctx, nil, l.refusal
	}
	l.taken++
	if l.meanwhile != nil {
		l.meanwhile()
	}
	return ctx, l, nil
}

// told is all that a round found and did, in short.
func told(r *round.Round) string {
	var out []string
	for _, w := range r.Work {
		verb, _, _ := strings.Cut(w.What, " ")
		out = append(out, string(w.State)+":"+verb)
	}
	for _, p := range append(r.News, r.Problems...) {
		out = append(out, p.Cause.String())
	}
	return strings.Join(out, " ")
}
