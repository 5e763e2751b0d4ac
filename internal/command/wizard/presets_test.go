package wizard

import (
	"context"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/ui"
)

// answering runs the wizard for a user who types these answers, and then only presses Enter.
func answering(t *testing.T, given map[string]string, typed ...string) (*Result, []ui.Question) {
	t.Helper()
	var asked []ui.Question
	c := offline(t, given)
	c.Ask = func(_ context.Context, q ui.Question, accept func(string) error) error {
		asked = append(asked, q)
		if len(asked) <= len(typed) && typed[len(asked)-1] != "" {
			return accept(typed[len(asked)-1])
		}
		return accept(q.Default)
	}

	result := initialized(t, c)
	return result, asked
}

func TestAPresetCostsWhatItsOfferSays(t *testing.T) {
	for i, want := range []struct {
		preset           string
		nodes, questions int
	}{{"standard", 5, 9}, {"small", 2, 9}, {"single", 1, 7}} {
		r, asked := answering(t, nil, want.preset)
		offer := asked[0].Choices[i]

		if offer.Value != want.preset || !strings.HasPrefix(offer.Note, r.Bill.Want.Month.Euros(0)+" euros a month") {
			t.Errorf("%s costs %s, and the offer was %+v", want.preset, r.Bill.Want.Month.Euros(2), offer)
		}
		if len(r.Estate.Nodes()) != want.nodes || len(asked) != want.questions {
			t.Errorf("%s has %d nodes after %d questions", want.preset, len(r.Estate.Nodes()), len(asked))
		}
		if others := slices.DeleteFunc(r.Estate.Warnings(), r.Estate.ConcernsOnlyReal); len(others) > 0 {
			t.Errorf("a rehearsal of %s would warn: %v", want.preset, others)
		}
	}
}

func TestAFlagOverridesItsPreset(t *testing.T) {
	r, _ := answering(t, map[string]string{"preset": " Single", "control-planes": "3"})
	if e := r.Estate; !e.Public() || len(e.Nodes()) != 3 || len(e.Acknowledged) > 0 {
		t.Errorf("the mode is %s, with %d nodes and %v acknowledged", e.Network.Mode, len(e.Nodes()), e.Acknowledged)
	}

	_, err := Run(t.Context(), offline(t, map[string]string{"preset": "huge"}))
	if err == nil || !strings.Contains(err.Error(), "standard, small, single") {
		t.Errorf("an unknown preset: %v", err)
	}
}

func TestOnlyPresetsThatFitTheFlagsAreOffered(t *testing.T) {
	r, asked := answering(t, map[string]string{"postgres": "shop"})
	if slices.ContainsFunc(asked[0].Choices, func(c ui.Choice) bool { return c.Value == "single" }) {
		t.Errorf("a public estate cannot have a database: %v", asked[0].Choices)
	}
	if e := r.Estate; !e.DumpsDatabases() || e.Services.Postgres.Users[0].Name != "shop" {
		t.Errorf("the database is %+v", e.Services.Postgres)
	}
}

func TestNobodyIsAskedForTheTypeOfNoWorkers(t *testing.T) {
	r, asked := answering(t, nil, custom, estate.ModePublic, "", "", "", "", "0", "", "", "app.example.org", elsewhere)
	for _, q := range asked {
		if strings.Contains(q.Title, "for the workers") || strings.Contains(q.Why, "gateway") {
			t.Errorf("a public estate without workers is asked: %s", q.Title)
		}
	}
	if hosts := r.Estate.Edge.ExternalHosts(); len(hosts) != 1 {
		t.Errorf("the external hosts are %v", hosts)
	}
}
