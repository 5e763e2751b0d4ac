package plan

import (
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"

	"bastide/internal/plan/blueprint"
)

var web = Object{"Deployment", "app", "web"}

func newImage(tag string) Line {
	name := strings.Repeat("registry/", 40)
	return Line{Op: ObjectChanged, Object: web, Field: Field{"image", name + "1.4.2", name + tag}}
}

func TestOtherWordsLeaveTheID(t *testing.T) {
	id := func(words string) string {
		return Plan{Notes: []string{words}, Actions: []Action{{Op: Update, Reason: words, Changes: []Change{{Unknown: words}},
			Detail: Lines{{Text: words}, {Op: ObjectStays, Object: web, Why: words}, {Object: web, Text: words}}}}}.ID()
	}
	if id("one wording") != id("another") {
		t.Error("a reworded message ends an approval")
	}
}

func TestShortenedValuesStillDiffer(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		some := func() string { return strings.Repeat("é", random.IntN(200)) }
		same := some()
		one, other := AroundDifference(same+"1"+some(), same+[]string{"", "2" + some()}[random.IntN(2)], 60)
		if one == other || !strings.Contains(one, "1") || max(utf8.RuneCountInString(one), utf8.RuneCountInString(other)) > 60 {
			t.Fatalf("after %d equal bytes: %s -> %s", len(same), one, other)
		}
	}
}

func TestAnotherPlanHasAnotherID(t *testing.T) {
	seen := map[string]string{"": "a plan that up refuses"}
	for name, change := range map[string]func(*Plan, *Action){
		"nothing":    func(*Plan, *Action) {},
		"project":    func(p *Plan, _ *Action) { p.Place.Project = "other" },
		"step":       func(_ *Plan, a *Action) { a.Step.ID = "add-on/other" },
		"operation":  func(_ *Plan, a *Action) { a.Op = Delete },
		"disruption": func(_ *Plan, a *Action) { a.Disruption = Restart },
		"old value":  func(_ *Plan, a *Action) { a.Changes[0].Have = "3" },
		"new value":  func(_ *Plan, a *Action) { a.Changes[0].Want = "3" },
		"extra":      func(p *Plan, _ *Action) { p.Extras = []Extra{{Key: "protected false"}} },
		"objects":    func(_ *Plan, a *Action) { a.Detail = Lines{{Op: ObjectDeleted, Object: web}} },
		"a long tag": func(_ *Plan, a *Action) { a.Detail = Lines{newImage("1.4.3")} },
		"another":    func(_ *Plan, a *Action) { a.Detail = Lines{newImage("2.0.0")} },
		"a secret":   func(_ *Plan, a *Action) { a.Content = "digest" },
	} {
		p := Plan{Actions: []Action{{Step: blueprint.Step{Kind: blueprint.KindAddOn}, Op: Update, Changes: []Change{{Have: "1", Want: "2"}}}}}
		change(&p, &p.Actions[0])
		if other, taken := seen[p.ID()]; taken {
			t.Errorf("%s and %s have the same ID", name, other)
		}
		seen[p.ID()] = name
	}
}

func TestAnExtraWithoutAKeyLeavesTheID(t *testing.T) {
	p := Plan{Extras: []Extra{{Text: "new deadline", Question: "Change the deadline?"}}}
	if want := (Plan{}).ID(); p.ID() != want {
		t.Errorf("the ID is %s, want %s", p.ID(), want)
	}
}
