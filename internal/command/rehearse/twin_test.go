package rehearse

import (
	"io"
	"strings"
	"testing"
	"time"

	"bastide/internal/command/history"
	"bastide/internal/estate"
	"bastide/internal/store"
	"bastide/internal/ui"
)

func TestATwinPassesOnlyIfItJudgedEverything(t *testing.T) {
	unjudged := []ui.NotChecked{{What: "Deployment shop/web"}}
	for _, c := range []struct {
		run                twinRun
		passed, incomplete bool
		says               string
	}{
		{twinRun{findings: []ui.Workload{{Effect: "interrupted"}}}, true, false, "survive up"},
		{twinRun{unjudged: unjudged}, false, true, "could not judge Deployment shop/web"},
		{twinRun{unjudged: unjudged, findings: []ui.Workload{{Namespace: "shop", Name: "db", Fails: true}}}, false, false, "harmed shop/db"},
		{twinRun{hosts: []ui.HostEffect{{Name: "a.example.org", Fails: true}}}, false, false, "harmed a.example.org"},
		{twinRun{live: []ui.Check{{Name: "removed APIs"}}}, false, false, `failed at "removed APIs"`},
	} {
		c.run.rehearser = &rehearser{file: &estate.Estate{Name: "prod"}}
		c.run.result.Played = []string{"up"}
		if v := c.run.judge(); v.Passed != c.passed || len(v.Skipped) > 0 != c.incomplete || !strings.Contains(v.Sentence, c.says) {
			t.Errorf("want %q: %+v", c.says, v)
		}
	}
}

func TestATwinWhoseRestoreFailsIsIncomplete(t *testing.T) {
	run := twinRun{broken: true, rehearser: &rehearser{file: &estate.Estate{}, checks: []ui.Check{{Name: "restore"}}}}
	if v := run.judge(); v.Passed || len(v.Skipped) == 0 || !strings.Contains(v.Sentence, `"restore"`) {
		t.Errorf("%+v", v)
	}
}

func TestATwinNamesASnapshotThatMayNotFitTheCluster(t *testing.T) {
	taken := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	up := func(after time.Duration, result history.Result) history.Run {
		return history.Run{Result: result, Steps: []history.Step{{Plan: "up prod", Started: new(taken.Add(after))}}}
	}
	for _, c := range []struct {
		name                        string
		run                         history.Run
		age                         time.Duration
		refused, warned, incomplete bool
	}{
		{name: "new", run: up(-time.Minute, history.Done)},
		{name: "two days old", age: 48 * time.Hour, warned: true},
		{name: "before an up", run: up(time.Minute, history.Done), refused: true},
		{name: "after a failed up", run: up(-72*time.Hour, history.Failed), incomplete: true},
		{name: "before an unknown run", run: history.Run{Began: taken.Add(time.Hour), Unread: "no key"}, incomplete: true},
	} {
		var said strings.Builder
		options := &Options{UI: ui.New(ui.Options{Out: io.Discard, Err: &said})}
		run := twinRun{rehearser: &rehearser{Options: options, file: &estate.Estate{}},
			drill: &drill{snapshot: store.Snapshot{Taken: taken}, began: taken.Add(c.age)}}
		err := run.checkHistory([]history.Run{c.run})
		if (err != nil) != c.refused || strings.Contains(said.String(), "hours old") != c.warned || (len(run.unjudged) > 0) != c.incomplete {
			t.Errorf("%s: %v, %q, %v", c.name, err, &said, run.unjudged)
		}
	}
}

func TestAVerdictHasEachWarningOfThePlansOnce(t *testing.T) {
	run := twinRun{rehearser: &rehearser{file: &estate.Estate{}}}
	run.noteWarnings([]byte(`{"type": "plan", "warnings": ["a"]}`))
	run.noteWarnings([]byte(`{"type": "plan", "warnings": ["a", "b"]}`))
	run.noteWarnings([]byte(`{"type": "other", "warnings": ["c"]}`))

	var out strings.Builder
	ui.New(ui.Options{Out: &out, Err: io.Discard}).Verdict(run.judge())
	if !strings.HasPrefix(out.String(), "warning: a\nwarning: b\nverdict: passed") {
		t.Errorf("got:\n%s", &out)
	}
}
