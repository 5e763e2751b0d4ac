package rehearse

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"bastide/internal/command/rehearse/twin"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/rehearsal"
	"bastide/internal/ui"
	"bastide/internal/ui/report"
	"bastide/internal/workload"
)

// playAll restores the twin, and plays the change and then the fault.
func (t *twinRun) playAll(ctx context.Context) {
	t.play.Files = []*os.File{t.drill.database}
	t.run(ctx, "restore", outcome.Done, "restore", t.play.Stage.Env, "--file", "/dev/fd/3", "--yes",
		"--hold-add-ons=false")
	t.play.Files = nil
	api := &rehearsal.API{Play: t.play}
	defer api.Close()
	var state *twin.State
	t.check("the workloads are back", func() (bool, string) {
		var err error
		if state, err = t.prepareCluster(ctx, api); err != nil {
			return false, err.Error()
		}
		t.result.Workloads, t.result.Pods = state.Ready()
		return true, fmt.Sprintf("%d workloads with %d ready pods", t.result.Workloads, t.result.Pods)
	})
	t.broken = t.failed

	state = t.compare(ctx, twin.AfterChange, state, func() { t.applyFile(ctx) })
	if t.fault != nil {
		t.compare(ctx, twin.AfterFault, state, func() { t.lose(ctx, t.fault.Busiest(state)) })
	}
}

// prepareCluster returns the state of the restored twin, and lets the next commands use the present file.
func (t *twinRun) prepareCluster(ctx context.Context, api *rehearsal.API) (_ *twin.State, err error) {
	if t.cluster, err = twin.Connect(api); err != nil {
		return nil, err
	}
	if err := t.cluster.CordonSpares(ctx, t.original, t.file); err != nil {
		return nil, err
	}
	operated, err := t.cluster.StandInForOperators(ctx, t.before)
	if err != nil {
		return nil, err
	}
	if len(operated) > 0 {
		t.limits = append(t.limits, ui.NotChecked{What: "the operators of " + strings.Join(operated, ", "),
			Why: "the twin assumed that they let each pod go, and create it again as it was"})
	}
	state, err := t.settle(ctx, t.original)
	if err != nil {
		return nil, err
	}
	healed, err := t.cluster.Healed(ctx, t.original, state)
	t.unjudged = slices.Concat(t.unjudged, twin.Unjudged(t.original, state), healed)
	if err == nil {
		err = t.examine(ctx, state, t.before, twin.Trial{Since: time.Now()})
	}
	return state, cmp.Or(err, t.stage.Change(t.play))
}

// examine adds to a settled state which hosts are served, and which workloads would get no node for a new pod.
func (t *twinRun) examine(ctx context.Context, state *twin.State, e *estate.Estate, trial twin.Trial) error {
	if err := t.cluster.ReadHosts(ctx, state, e); err != nil {
		return err
	}

	t.UI.Notice("asking the scheduler about the next pod of each workload")
	from := t.play.Elapsed()
	unjudged, err := t.cluster.Reschedule(ctx, state, trial)
	t.bars = append(t.bars, ui.Bar{Label: "pods are replaced", From: from, To: t.play.Elapsed(), Failed: err != nil})
	t.unjudged = appendNew(t.unjudged, unjudged...)
	return err
}

func appendNew[T comparable](list []T, more ...T) []T {
	for _, item := range more {
		if !slices.Contains(list, item) {
			list = append(list, item)
		}
	}
	return list
}

func (t *twinRun) settle(ctx context.Context, earlier *twin.State) (*twin.State, error) {
	t.UI.Notice("waiting for the workloads of the twin")
	from := t.play.Elapsed()
	state, err := t.cluster.Settle(ctx, earlier)
	t.bars = append(t.bars, ui.Bar{Label: "workloads settle", From: from, To: t.play.Elapsed(), Failed: err != nil})
	return state, err
}

// compare notes what an event does to the workloads, also if its command fails. It returns the state afterwards.
func (t *twinRun) compare(ctx context.Context, event string, before *twin.State, play func()) *twin.State {
	if t.failed {
		return nil
	}
	c := twin.Comparison{Event: event, Before: before}
	stop, err := t.cluster.Watch(ctx)
	if err == nil {
		t.applied = time.Now()
		play()
		c.After, err = t.settle(ctx, before)
		c.Gaps = stop()
	}
	if err == nil {
		last := event == twin.AfterFault || (t.fault == nil && len(t.result.Played) > 0)
		err = t.examine(ctx, c.After, t.after, twin.Trial{Last: last, Since: t.applied, Before: before})
	}
	if err != nil {
		t.broken = !t.failed
		t.failed = true
		t.checks = append(t.checks, ui.Check{Name: "reading the workloads after the " + event, Detail: err.Error()})
		return nil
	}
	t.findings = append(t.findings, c.Findings()...)
	t.hosts = append(t.hosts, c.Hosts(t.after)...)
	t.unjudged = appendNew(t.unjudged, c.Shrunk()...)
	return c.After
}

// applyFile runs the commands that the present file asks for.
func (t *twinRun) applyFile(ctx context.Context) {
	// Simulated pods start at once, so a drain that takes longer than this is stuck.
	drain := cmp.Or(t.Drain, time.Minute+time.Duration(t.result.Pods/5)*time.Second)
	t.reads = func(document []byte) {
		var plan struct{ Harm []string }
		if json.Unmarshal(document, &plan) == nil {
			t.planned = appendNew(t.planned, plan.Harm...)
		}
		t.noteWarnings(document)
	}

	for _, command := range t.commands(ctx) {
		args := []string{command, t.play.Stage.Env, "--yes", "--drain-timeout", drain.String(),
			"--skip-check", workload.PlacementCheck} // the comparison names all pods that fit nowhere
		if data := t.localData(); command == "up" && data != nil {
			args = slices.Concat(args, data, []string{"--confirm", t.after.Name})
		}
		for _, name := range t.SkipChecks {
			if command == "upgrade" || slices.Contains(operation.DrainChecks(), name) {
				args = append(args, "--skip-check", name)
			}
		}
		if command == "upgrade" && estate.UnknownVersion(t.after) != "" {
			args = append(args, "--allow-unknown-version")
		}
		if !t.failed {
			t.result.Played = append(t.result.Played, command)
		}
		t.run(ctx, command, outcome.Done, args...)
		if command == "up" { // upgrade changes only versions
			t.applied = time.Now()
		}
	}
}

// localData returns the flags that let the twin delete a node with local volumes, to show what follows from that. A
// protected estate refuses them.
func (t *twinRun) localData() []string {
	if t.after.IsProtected() || (t.before.IsProtected() && !t.after.LiftsProtection()) {
		return nil
	}
	return []string{"--delete-data", blueprint.DataLocal}
}

// noteWarnings keeps the warnings of a plan for the verdict. It ignores other documents.
func (t *twinRun) noteWarnings(document []byte) {
	var plan struct {
		Type     string
		Warnings []string
	}
	if json.Unmarshal(document, &plan) == nil && plan.Type == "plan" {
		t.warnings = appendNew(t.warnings, plan.Warnings...)
	}
}

// commands asks the twin's plan what there is to do. If that fails, the command that the user would run says why.
func (t *twinRun) commands(ctx context.Context) (commands []string) {
	upgrades := t.before.Talos.Version != t.after.Talos.Version ||
		t.before.Kubernetes.Version != t.after.Kubernetes.Version
	t.play.Record = func(document []byte) {
		var plan struct{ Upgrade json.RawMessage }
		upgrades = upgrades || (json.Unmarshal(document, &plan) == nil && plan.Upgrade != nil)
		t.noteWarnings(document)
	}
	args := []string{"plan", t.play.Stage.Env, "--exit-code", "--skip-check", strings.Join(operation.DrainChecks(), ",")}
	code, _, err := t.play.Run(ctx, func(rehearsal.Event) {}, append(args, t.localData()...)...)
	t.play.Record = nil
	if code == outcome.Changes || (!upgrades && (err != nil || code != outcome.Done)) {
		commands = append(commands, "up")
	}
	if upgrades {
		commands = append(commands, "upgrade")
	}
	return commands
}

func (t *twinRun) lose(ctx context.Context, place twin.Place) {
	t.result.Lost = place.Name
	t.UI.Notice(place.Name + " loses power")
	t.played = append(t.played, report.Fault{At: time.Now(), What: place.Name + " loses power",
		Then: "the verdict names the workloads that it affects"})
	t.check(place.Name+" is lost", func() (bool, string) {
		err := t.play.Break(ctx, place.Script())
		if err == nil {
			err = t.cluster.AwaitLoss(ctx, place)
		}
		if err != nil {
			return false, err.Error()
		}
		return true, "the twin skips the five minutes after which Kubernetes moves the pods"
	})
}
