package ui

import (
	"errors"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// firstUp shows the plan that creates examples/private, and begins its progress without a ticker.
func firstUp(t *testing.T, o Options) (*stoppedClock, plan.Plan, *textProgress) {
	t.Helper()
	e, err := estate.Load("../../examples/private")
	if err != nil {
		t.Fatal(err)
	}
	g, err := blueprint.Build(e, nil, nil)
	if err != nil {
		t.Fatal(err)
	}

	p := plan.Make(g, plan.Live{})
	c := withStoppedClock(o)
	c.Plan(p, nil)
	return c, p, c.Printer.(*text).newProgress("", len(p.Actions))
}

func applyAll(progress Progress, actions []plan.Action) {
	for _, a := range actions {
		progress.Start(a.Step.ID)
		progress.Note(a.Step.ID, "not scheduled yet")
		progress.Done(a.Step.ID, time.Second)
	}
}

func TestProgressTicksOffWhatThePlanCounts(t *testing.T) {
	for _, verbose := range []bool{false, true} {
		c, p, progress := firstUp(t, Options{Quiet: true, Verbose: verbose})
		applyAll(progress, p.Actions)

		log := c.err.String()
		want := total(p).Create
		if verbose {
			want = count(p).Create
		}
		if strings.Count(log, "> ") != want || strings.Count(log, "* ") != want || strings.Contains(log, "not scheduled") != verbose {
			t.Errorf("verbose is %t, want %d items:\n%s", verbose, want, log)
		}
	}
}

func TestAPartOfThePlanIsNotGrouped(t *testing.T) {
	c, _, _ := firstUp(t, Options{Quiet: true})
	c.Printer.(*text).newProgress("", 1).Done("server/staging-cp-1", time.Second)
	c.expect(t, 0, "* server/staging-cp-1 1.0s\n")
}

func TestAFailureNamesItsStepAndItsLastWait(t *testing.T) {
	c, _, progress := firstUp(t, Options{Quiet: true})
	progress.Start("server/staging-cp-1")
	progress.Note("server/staging-cp-1", "starting")
	progress.Failed("server/staging-cp-1", time.Second, errors.New("out of stock"))
	for _, step := range []string{"machine/staging-cp-1", "server/staging-cp-2", "machine/staging-cp-2"} {
		progress.Skipped(step, "not started")
	}
	c.expect(t, 0, "> node/staging-cp-1\n  server/staging-cp-1: starting (after 0ms)\n"+
		"x server/staging-cp-1 1.0s: out of stock\n- node/staging-cp-2: not started\n")
}

func TestARehearsalExplainsOnlyLongWaits(t *testing.T) {
	c, p, progress := firstUp(t, Options{Quiet: true})
	c.Brief()
	applyAll(progress, p.Actions)

	progress.Start("add-on/shop")
	for _, moment := range []struct {
		after      time.Duration
		note, want string
	}{
		{44 * time.Second, "not scheduled", ""},
		{time.Second, "pulling", "  add-on/shop: pulling (after 45s)\n"},
		{time.Second, "crashing", ""},
		{44 * time.Second, "crashing", "  add-on/shop: crashing (after 1m30s)\n"},
		{50 * time.Second, "crashing", ""},
	} {
		progress.Note("add-on/shop", moment.note)
		c.now = c.now.Add(moment.after)
		progress.tick()
		c.expect(t, 0, moment.want)
	}
}

func TestAPatchIsShownOnceAlthoughItsContextDiffers(t *testing.T) {
	for mark, want := range map[string]int{" ": 1, "+": 2} {
		var actions []plan.Action
		for _, n := range []string{"1", "2"} {
			step := blueprint.Step{Kind: blueprint.KindMachine, Name: "web-" + n, Node: "web-" + n}
			id := mark + " provider-id: scaleway://instance/fr-par-" + n + "/00000000-0000-4000-8000-00000000000" + n
			actions = append(actions, plan.Action{Step: step, Op: plan.Update, Detail: plan.Notes("@@ -1 +1 @@", id, "+ max-pods: 50")})
		}
		if got := len(shorten(actions)); got != want {
			t.Errorf("the ID is marked %q: got %d lines, want %d", mark, got, want)
		}
	}
}
