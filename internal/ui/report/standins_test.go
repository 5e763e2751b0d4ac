package report

import (
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/ui"
)

func TestThePageSaysWhatWasNotRehearsed(t *testing.T) {
	page := pageOf(t, outcome.Done, func(p ui.Printer) {
		p.Verdict(ui.Verdict{Passed: true, NotRehearsed: []ui.NotRehearsed{
			{AddOn: "cilium", What: "the chart cilium 1.20.5", Why: "it answered <403>", Do: "download it"},
			{AddOn: "argocd", What: "the chart argo-cd 10.8.0", Why: "no route", Do: "download it"},
		}})
	})
	counts(t, page, map[string]int{"<dt>Not rehearsed": 2, "the chart cilium 1.20.5 of the add-on cilium": 1, "it answered &lt;403&gt;": 1,
		"download it": 2})
}

func TestACommandWhoseChecksCouldNotRunIsNotDone(t *testing.T) {
	for verdict, marks := range map[string]int{
		`{"type": "verdict", "checks": [], "skipped": ["pod"]}`:                                1,
		`{"type": "verdict", "checks": [{"name": "dns", "passed": true}], "skipped": ["pod"]}`: 0,
	} {
		r := New("rehearse", "bastide rehearse env", "test", time.Now())
		take, end := r.Rehearse("verify", "verify")
		take([]byte(verdict))
		end(true, "")
		page, err := r.html(outcome.Done)
		if err != nil {
			t.Fatal(err)
		}
		counts(t, page, map[string]int{`<b class="unchecked">`: marks})
	}
}
