package report

import (
	"html"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/ui"
)

func healthyStatus() ui.Status {
	return ui.Status{Estate: "staging", Healthy: true,
		Kubernetes: &ui.Kubernetes{Reachable: true, Version: "v1.36.3", Nodes: 2, Ready: 2}}
}

func statusPage(t *testing.T, s ui.Status) string {
	t.Helper()
	return pageOf(t, outcome.Done, func(p ui.Printer) {
		p.Plan(plan.Plan{}, nil)
		p.Status(s)
	})
}

func TestThePageHasTheFactsOfTheTerminal(t *testing.T) {
	earlier := time.Now().Add(-3 * time.Hour)
	saved := ui.Saved{State: ui.SavedWhole, Taken: &earlier}
	s := healthyStatus()
	s.Backup = &ui.Backup{Text: "none has been taken yet"}
	s.Restorable = &ui.Restorable{Point: saved, Copy: saved}
	s.Hosts = []ui.Host{{Name: "shop.example.org", State: "not-checked", Why: "it has no certificate"}}
	s.Maintain = &ui.Maintain{Text: "it last ran 5m ago"}
	s.PointCheck = &ui.PassedCheck{Passed: earlier}
	s.CopyCheck = s.PointCheck
	s.NotCompared = []string{ui.SimulatedInodes}

	var terminal strings.Builder
	ui.New(ui.Options{Out: &terminal, Err: io.Discard}).Status(s)
	_, below, _ := strings.Cut(strings.TrimSpace(terminal.String()), "\n\n")
	want := strings.Split(below, "\n")

	page := statusPage(t, s)
	var have []string
	for _, item := range regexp.MustCompile(`<li[^>]*>(.*?)</li>`).FindAllStringSubmatch(page, -1) {
		have = append(have, html.UnescapeString(item[1]))
	}
	if len(want) != 9 || !slices.Equal(have, want) {
		t.Errorf("the page has\n%q\nand the terminal\n%q", have, want)
	}

	beforePlan, _, _ := strings.Cut(page, `id="plan"`)
	counts(t, beforePlan, map[string]int{`id="health"`: 1, `id="estate"`: 0, "the simulator cannot": 2, "an admin": 0})
}

func TestAllChecksPassOnlyIfAllRan(t *testing.T) {
	const passed = "all checks passed"
	counts(t, statusPage(t, healthyStatus()), map[string]int{passed: 1})

	unchecked := ui.Saved{State: ui.SavedUnchecked, Why: "the replica has no key"}
	for name, change := range map[string]func(*ui.Status){
		"a host":   func(s *ui.Status) { s.Hosts = []ui.Host{{State: "not-checked"}} },
		"copies":   func(s *ui.Status) { s.Restorable = &ui.Restorable{Copy: unchecked} },
		"a reader": func(s *ui.Status) { s.NotCompared = []string{"Secrets"} },
		"a task":   func(s *ui.Status) { s.Pending = []string{"could not check whether data is lost"} },
	} {
		t.Run(name, func(t *testing.T) {
			s := healthyStatus()
			change(&s)
			counts(t, statusPage(t, s), map[string]int{passed: 0, "no problem in what was checked": 1})
		})
	}
}
