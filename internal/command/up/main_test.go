package up

import (
	"errors"
	"os"
	"strings"
	"testing"

	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/talos/talostest"
	"bastide/internal/tier"
	"bastide/test/dataloss/estatetest"
)

func TestMain(m *testing.M) {
	talostest.QuickKeys()
	os.Exit(tier.Run(m))
}

type world struct{ *estatetest.World }

// withFile gives a test an estate that does not exist yet.
func withFile(t *testing.T, test func(world), patches ...string) {
	estatetest.Run(t, func(w *estatetest.World) { test(world{w}) }, patches...)
}

// withEstate gives a test a running estate.
func withEstate(t *testing.T, test func(world), patches ...string) {
	withFile(t, func(w world) {
		w.up(Options{})
		test(w)
	}, patches...)
}

func (w world) up(o Options) operation.Result {
	w.Helper()
	result, err := Run(w.Context(), w.Open(), o)
	w.Must(err)
	return result
}

func (w world) upError(o Options) error {
	_, err := Run(w.Context(), w.Open(), o)
	return err
}

// decline runs up, and answers its first confirmation prompt with no.
func (w world) decline(o Options) {
	w.Helper()
	env := w.Open()
	w.User.Answer = errors.New("the user declines")
	if _, err := Run(w.Context(), env, o); !errors.Is(err, w.User.Answer) {
		w.Errorf("want up to end at a confirmation prompt, got: %v", err)
	}
}

func (w world) plan(o Options) plan.Plan {
	w.Helper()
	p, err := Plan(w.Context(), w.Open(), "", o)
	w.Must(err)
	return p
}

func (w world) planError(o Options) error {
	_, err := Plan(w.Context(), w.Open(), "", o)
	return err
}

func (w world) look() *operation.Survey {
	w.Helper()
	v, err := w.Open().Look(w.Context(), session.Request{})
	w.Must(err)
	return v
}

func (w world) wantNothingToDo() {
	w.Helper()
	if p := w.plan(Options{}); !p.Empty() || len(p.Extras) > 0 {
		w.Errorf("want an empty plan, got %q", changesIn(p))
	}
}

// changesIn lists the steps that change something, their losses, and the changes that are not steps.
func changesIn(p plan.Plan) (lines []string) {
	for _, a := range p.Actions {
		if a.Op != plan.Keep {
			lines = append(lines, string(a.Op)+" "+a.Step.ID)
		}
		for _, loss := range a.Losses {
			lines = append(lines, loss.What+" "+strings.Join(loss.Nodes, ", "))
		}
	}

	for _, extra := range p.Extras {
		lines = append(lines, extra.Text)
	}
	return lines
}

func planWith(op plan.Op, kind blueprint.Kind) plan.Plan {
	return plan.Plan{Actions: []plan.Action{{Op: op, Step: blueprint.Step{Kind: kind}}}}
}
