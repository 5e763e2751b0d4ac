package ui

import (
	"bytes"
	"strings"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestEqualDifferencesArePrintedOnce(t *testing.T) {
	change := func(node string, detail ...string) plan.Action {
		step := blueprint.Step{ID: "machine/" + node, Kind: blueprint.KindMachine, Name: node, Node: node}
		return plan.Action{Step: step, Op: plan.Update, Disruption: plan.Restart, Detail: plan.Notes(detail...)}
	}
	var out bytes.Buffer
	New(Options{Out: &out, Err: &out, Verbose: true}).Plan(plan.Plan{Estate: "staging", Actions: []plan.Action{
		change("cp-1", "@@ -1 +1 @@", "-a", "+b"), change("cp-2", "@@ -2 +2 @@", "-a", "+b"), change("w-1", "+c"), change("cp-3", "@@ -1 +1 @@", "-a", "+b"),
	}}, nil)
	if text := out.String(); strings.Count(text, "+b") != 1 || !strings.Contains(text, "same on cp-2, cp-3\n") || strings.Count(text, "+c") != 1 || strings.Count(text, "~ machine") != 4 {
		t.Errorf("got\n%s", text)
	}
}

// Of a firewall's rules, only those that differ are printed.
func TestRulesThatDifferArePrinted(t *testing.T) {
	var out bytes.Buffer
	New(Options{Out: &out, Err: &out}).Plan(plan.Plan{Estate: "staging", Actions: []plan.Action{{
		Step: blueprint.Step{ID: "security-rules/a", Kind: blueprint.KindSecurityRules, Name: "a"}, Op: plan.Update, Disruption: plan.Brief,
		Changes: []plan.Change{{Attribute: "rules", Have: "one; two; three", Want: "one; three; four"}},
	}}}, nil)
	if text := out.String(); !strings.Contains(text, "- two\n") || !strings.Contains(text, "+ four\n") || strings.Contains(text, "three") {
		t.Errorf("got\n%s", text)
	}
}
