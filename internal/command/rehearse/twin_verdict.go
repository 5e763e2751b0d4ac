package rehearse

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/ui"
)

// twinResult is the JSON output beside the verdict.
type twinResult struct {
	Estate    string    `json:"estate"`
	Snapshot  string    `json:"snapshot"`
	Taken     time.Time `json:"taken"`
	Base      string    `json:"base"`
	Played    []string  `json:"played"`
	Lost      string    `json:"lost,omitempty"` // the node or zone of --fault
	Workloads int       `json:"workloads"`      // with a ready pod before the change
	Pods      int       `json:"pods"`
}

// conclude prints the timeline and the verdict.
func (t *twinRun) conclude(ctx context.Context) ui.Verdict {
	t.UI.Timeline(ui.Timeline{Title: "timeline", Bars: t.bars})
	r := &t.result
	r.Estate = t.file.Name
	r.Snapshot, r.Taken = t.drill.snapshot.ID, t.drill.snapshot.Taken
	r.Base = t.base.From
	r.Played = append([]string{}, r.Played...)
	t.UI.Result("twin", fmt.Sprintf("twin of %s\nsnapshot:  %s\nbase:      %s", r.Estate, r.Snapshot, r.Base), r)
	var assumed []ui.NotChecked
	if err := t.play.Page(ctx, "/sim/unchecked", &assumed); err != nil {
		t.unjudged = append(t.unjudged, ui.NotChecked{What: "what the simulated region assumed", Why: err.Error()})
	}
	t.limits = slices.Concat(t.generalLimits(), t.limits, assumed)
	for i, c := range t.checks {
		t.checks[i].Detail = t.forOriginal(c.Detail, slices.Contains(t.refused, c.Name))
	}
	for i, warning := range t.warnings {
		t.warnings[i] = t.forOriginal(warning, true)
	}
	v := t.judge()
	t.reportFaults(ctx, v.Sentence)
	t.UI.Verdict(v)
	return v
}

// forOriginal rewrites the error of a command for a user whose twin is gone. The advice of a refusal holds for the real
// estate too. Any other advice would repair what has only happened on the twin.
func (t *twinRun) forOriginal(detail string, refused bool) string {
	if t.Keep {
		return detail
	}
	if !refused {
		detail, _, _ = strings.Cut(detail, "\n"+outcome.AdviceLabel)
	}
	return strings.NewReplacer(shell.Path(t.stage.After.Env), shell.Path(t.file.Dir),
		"see its log "+t.stage.After.Log, "to get its log, add --keep").Replace(detail)
}

// judge passes only a twin on which everything could be judged.
func (t *twinRun) judge() ui.Verdict {
	harmed := slices.DeleteFunc(slices.Clone(t.findings), func(w ui.Workload) bool { return !w.Fails })
	others := slices.DeleteFunc(slices.Clone(t.findings), func(w ui.Workload) bool { return w.Fails })
	v := ui.Verdict{Checks: slices.Concat(t.live, t.checks),
		NotRehearsed: slices.Concat(t.unverified, unrehearsedVPC(t.file)),
		NotChecked:   slices.Concat(t.limits, t.unjudged), Workloads: slices.Concat(others, harmed),
		Hosts: t.hosts, Planned: t.planned, Warnings: t.warnings}
	failed := slices.IndexFunc(v.Checks, func(c ui.Check) bool { return !c.Passed })
	events := slices.Clone(t.result.Played)
	if t.result.Lost != "" {
		events = append(events, "the loss of "+t.result.Lost)
	}
	played := strings.Replace(strings.Join(events, " and "), " and ", ", ", max(len(events)-2, 0))
	name := "the twin of " + t.file.Name
	victims := namesOf(harmed, t.hosts)
	switch {
	case victims != "":
		v.Sentence = fmt.Sprintf("on %s, %s harmed %s", name, played, victims)
	case t.broken && failed >= len(t.live):
		v.Skipped = []string{"the change"}
		v.Sentence = fmt.Sprintf("%s could not judge the change, because it failed at %q", name, v.Checks[failed].Name)
	case failed >= 0:
		v.Sentence = fmt.Sprintf("%s failed at %q", name, v.Checks[failed].Name)
	case len(t.unjudged) > 0:
		for _, n := range t.unjudged {
			v.Skipped = append(v.Skipped, n.What)
		}
		v.Sentence = name + " found no harm, but could not judge " + strings.Join(v.Skipped, ", ")
	case played == "":
		v.Passed = true
		v.Sentence = "the file changes nothing on " + name
	default:
		v.Passed = true
		v.Sentence = fmt.Sprintf("the workloads on %s survive %s", name, played)
	}
	return v
}

func namesOf(workloads []ui.Workload, hosts []ui.HostEffect) string {
	const most = 5
	var names []string
	for _, w := range workloads {
		names = append(names, w.Namespace+"/"+w.Name)
	}
	slices.Sort(names)
	if names = slices.Compact(names); len(names) > most {
		names = []string{fmt.Sprintf("%d workloads", len(names))}
	}

	for _, h := range hosts {
		if h.Fails {
			names = appendNew(names, h.Name)
		}
	}
	return strings.Join(names, ", ")
}

// generalLimits says what no twin can know.
func (t *twinRun) generalLimits() []ui.NotChecked {
	limits := []ui.NotChecked{
		{What: "your applications", Why: "no container runs, volumes are empty, and a pod needs only what it requests"},
		{What: "operators, webhooks and autoscalers",
			Why: "none runs, so webhooks allow everything, and health checks see an old status"},
		{What: "network policies", Why: "no traffic flows, so hosts are judged only by their routes and ready pods"},
		{What: "your account", Why: fmt.Sprintf("the twin has all quotas and rights; `%s` checks yours",
			advice.Bastide("plan", advice.Env))},
	}
	if len(t.result.Played) == 0 && t.fault == nil && !t.failed {
		limits = append(limits, ui.NotChecked{What: "any change",
			Why: "the base asks for the same; if your plan shows changes, name an earlier one with --base"})
	}
	if t.after.Talos.Unknown() {
		limits = append(limits, ui.NotChecked{What: "Talos " + t.after.Talos.Version,
			Why: "this bastide does not know it, so it behaved like the newest known one"})
	}
	for _, name := range t.SkipChecks {
		limits = append(limits, ui.NotChecked{What: "the check " + name, Why: "you skipped it"})
	}
	return limits
}
