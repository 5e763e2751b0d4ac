package up

import (
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/session"
	"bastide/internal/ui"
)

// printingUser prints the plans that it is shown.
type printingUser struct {
	operation.User
	printer ui.Printer
}

func (u printingUser) ShowPlan(_ *estate.Estate, p plan.Plan, bill *price.Bill) {
	u.printer.Plan(p, bill)
}

// planAbout returns a plan of a survey in which a layer has warned twice.
func planAbout(warning string) plan.Plan {
	var live plan.Live
	live.Merge(plan.Live{Warnings: []string{warning, warning}})
	return plan.Make(&blueprint.Graph{Estate: "staging"}, live)
}

func TestEveryFormOfAPlanHasTheWarningsFromTheCluster(t *testing.T) {
	p := planAbout("data-db-0 is stranded")
	p.HeldWarnings = true
	for want, o := range map[string]ui.Options{
		"warning: data-db-0 is stranded\n":        {},
		`"warnings":["data-db-0 is stranded"]`:    {JSON: true},
		"```diff\n! data-db-0 is stranded\n```\n": {Markdown: true},
	} {
		var out, notices strings.Builder
		o.Out = &out
		o.Err = &notices
		ui.New(o).Plan(p, nil)

		if !strings.Contains(out.String(), want) || strings.Count(out.String()+notices.String(), "data-db-0") != 1 {
			t.Errorf("want %q once:\n%s%s", want, &out, &notices)
		}
	}

	if p.ID() != planAbout("another").ID() {
		t.Error("a warning changes the ID")
	}
}

func TestATerminalGetsEachWarningFromTheClusterOnce(t *testing.T) {
	for _, plans := range []int{0, 2} {
		var terminal strings.Builder
		printer := ui.New(ui.Options{Out: &terminal, Err: &terminal})
		e := operation.Env{Session: session.New(nil, session.Config{Notice: printer.Notice}),
			User: printingUser{printer: printer}}
		held := deferWarnings(&e)

		held.add([]string{"in-the-plan", "of-an-earlier-survey"})
		for range plans {
			e.User.ShowPlan(nil, planAbout("in-the-plan"), nil)
			held.add([]string{"in-the-plan"})
		}
		held.add([]string{"found-later"})
		held.release()

		got := terminal.String()
		for _, warning := range []string{"in-the-plan", "of-an-earlier-survey", "found-later"} {
			if strings.Count(got, warning) != 1 {
				t.Errorf("with %d plans, want %s once:\n%s", plans, warning, got)
			}
		}
		if strings.Contains(got, "warning: in-the-plan") != (plans > 0) {
			t.Errorf("with %d plans:\n%s", plans, got)
		}
	}
}
