package ui

import (
	"strings"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestAReadersPlanNeverSaysThatNothingChanges(t *testing.T) {
	step := func(kind blueprint.Kind, name string, op plan.Op, uncompared ...string) plan.Action {
		return plan.Action{Step: blueprint.Step{ID: blueprint.ID(kind, name), Kind: kind, Name: name, Node: name}, Op: op, Disruption: plan.None,
			Uncompared: uncompared}
	}
	for _, op := range []plan.Op{plan.Keep, plan.Update} {
		p := plan.Plan{Estate: "staging",
			Actions: []plan.Action{step(blueprint.KindVolume, "cp-1", op), step(blueprint.KindMachine, "cp-1", plan.Keep, "all"),
				step(blueprint.KindAddOn, "backup", plan.Keep, "Secret key")}}
		if p.ID() != "" {
			t.Errorf("a partial plan has the ID %s", p.ID())
		}
		for _, o := range []Options{{}, {Verbose: true}, {Markdown: true}, {JSON: true}} {
			var s streams
			o.Out, o.Err = &s.out, &s.err
			New(o).Plan(p, nil)
			got := s.out.String()
			for _, want := range []string{"the machine configuration of cp-1", "Secrets or other parts of backup"} {
				if !strings.Contains(got, want) {
					t.Errorf("%s lacks %q", got, want)
				}
			}
			for _, wrong := range []string{"nothing to do", "is up to date", "2 up to date", "nothing reboots", "--approved", `"keep":2`, `"keep":3`,
				`"node":"backup","op":"keep"`} {
				if strings.Contains(got, wrong) {
					t.Errorf("%s has %q", got, wrong)
				}
			}
		}
	}
}
