package ui

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestProgressNamesThePodsSettingsOnlyIfThePlanDoesOrTheyFail(t *testing.T) {
	objects := plan.Change{Attribute: "objects", Have: "11, 1 to change", Want: "11"}
	pod := updatedAddOn("maintain", objects, hiddenChange("ConfigMap", "bastide-maintain", "data.files"))
	notes := updated(blueprint.KindAddOn, "notes", plan.None, objects, "ConfigMap notes/notes data.a: 1 -> 2")

	for name, c := range map[string]struct {
		actions []plan.Action
		failure error
		shown   bool
	}{
		"with another change": {actions: []plan.Action{pod, notes}},
		"alone":               {actions: []plan.Action{pod}, shown: true},
		"failed":              {actions: []plan.Action{pod, notes}, failure: errors.New("refused"), shown: true},
	} {
		var out, messages bytes.Buffer
		printer := New(Options{Out: &out, Err: &messages, Quiet: true})
		printer.Plan(plan.Plan{Actions: c.actions}, nil)

		progress := printer.Progress("up", len(c.actions))
		progress.Start(pod.Step.ID)
		if c.failure != nil {
			progress.Failed(pod.Step.ID, 0, c.failure)
		} else {
			progress.Done(pod.Step.ID, 0)
		}
		progress.End()

		if strings.Contains(messages.String(), "add-on/maintain") != c.shown {
			t.Errorf("%s:\n%s", name, messages.String())
		}
	}
}

func TestAnAlternativeHasItsOwnLine(t *testing.T) {
	restore := advice.Say("restore it")
	accept := advice.Say("accept the loss; the volume expires")

	for want, a := range map[string]advice.Advice{
		"  do: restore it\n  or: accept the loss; the volume expires\n": restore.OrElse(accept),
		"  do: restore it; accept the loss; the volume expires\n":       restore.And(accept),
	} {
		if got := adviceLines(a); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
