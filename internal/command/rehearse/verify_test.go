package rehearse

import (
	"strings"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/ui"
)

func TestOnlyAFailedCheckFailsARehearsal(t *testing.T) {
	v := ui.Verdict{Checks: []ui.Check{{Name: "pod", Passed: true}}, NotChecked: []ui.NotChecked{{What: "volume", Why: "no driver"}}}
	if passed, _, listed := verified(outcome.Unknown, v, false); !passed || len(listed) != 1 || listed[0].Why != "no driver" {
		t.Errorf("a check that could not run: %t, %v", passed, listed)
	}
	v.Checks = append(v.Checks, ui.Check{Name: "dns", Detail: "no address"})
	if passed, detail, _ := verified(outcome.Failed, v, false); passed || !strings.Contains(detail, "dns: no address") {
		t.Errorf("a failed check: %t, %s", passed, detail)
	}
}

func TestOnlyWholeChecksAreBlamedOnSimulatedNodes(t *testing.T) {
	v := ui.Verdict{NotChecked: []ui.NotChecked{{What: "tenant acme: admission", Why: "the quota is full"}, {What: "pod"}, {What: "dns"}}}
	_, _, listed := verified(outcome.Unknown, v, true)
	if len(listed) != 2 || listed[0].Why != "the quota is full" || listed[1].What != "the checks that need a running pod (pod, dns)" {
		t.Errorf("not rehearsed: %v", listed)
	}
}
