package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/blueprint"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/rehearsal"
	"bastide/internal/sim"
	"bastide/internal/ui"
	"bastide/internal/ui/report"
)

type rehearseFlags struct {
	dir, faults, fault, nodes string
	speed                     float64
	keep, drill, offline      bool
	realCharts                bool
}

func (a *app) rehearseCommand() *cobra.Command {
	var f rehearseFlags
	cmd := env(&cobra.Command{
		Use:   "rehearse ENV",
		Short: "Try the whole life of an estate in a simulated region, offline",
		Long: `Rehearse the whole life of an estate in a simulated region, offline: up, a second up
that must change nothing, a plan that must be empty, status, and a destroy that must
leave nothing. It uses a copy of your environment with its own secrets and keys, and
never reads yours. The first rehearsal downloads the programs of Kubernetes and the
charts of the add-ons into ~/.cache/bastide.

If the chart of a built-in add-on cannot be had, a small stand-in takes its place, and
the verdict says what was not rehearsed. --real-charts makes that an error.

With --fault it rehearses a disaster instead, and shows what bastide does about it:
` + disasters() + `.

A restore drill is for your etcd snapshots: it downloads the newest one, loses all servers,
and measures how long restore takes, at real speed. For this it reads your bucket and your
secrets bundle. The data is in the working folder while the drill runs. The drill of a real
estate uses no stand-ins.`,
		Annotations: map[string]string{streams: "yes"},
		Example: `  bastide rehearse examples/private
  bastide rehearse envs/staging --keep
  bastide rehearse envs/staging --fault lose-quorum
  bastide rehearse envs/staging --restore-drill
  bastide rehearse envs/staging --faults faults/slow-api.yaml`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkSpeed(f.speed); err != nil {
				return err
			}
			if f.drill {
				if !cmd.Flags().Changed("speed") {
					f.speed = 1 // so that the recovery time is true
				}
				return a.drill(cmd.Context(), args[0], f)
			}
			e, err := a.loadEstate(args[0])
			if err != nil {
				return err
			}
			return a.rehearse(cmd.Context(), e, f, nil)
		},
	})
	flags := cmd.Flags()
	flags.StringVar(&f.dir, "dir", "", "working folder (default: one for each estate in the temporary folder)")
	flags.StringVar(&f.fault, "fault", "", "disaster to rehearse")
	completes(cmd, "fault", rehearsal.DisasterNames()...)
	flags.StringVar(&f.faults, "faults", "", "file with a fault script (see docs/simulator.md)")
	flags.StringVar(&f.nodes, "nodes", "simulated", nodesUsage)
	completes(cmd, "nodes", "simulated", "real")
	flags.Float64Var(&f.speed, "speed", 20, "how much faster than the real region")
	flags.BoolVar(&f.drill, "restore-drill", false, "restore your newest snapshot of etcd there, and print the recovery time and the age of the data")
	flags.BoolVar(&f.keep, "keep", false, "keep the cluster and its region running, and print how to use them")
	flags.BoolVar(&f.offline, "offline", false, offlineUsage)
	flags.BoolVar(&f.realCharts, "real-charts", false, "use no stand-ins: a chart that cannot be had is an error")
	cmd.MarkFlagsMutuallyExclusive("fault", "faults", "restore-drill")
	return a.reports(cmd)
}

// rehearse plays the life of an estate, or a restore drill.
func (a *app) rehearse(ctx context.Context, e *estate.Estate, f rehearseFlags, d *drill) error {
	if err := canSimulate(e.HasMetal()); err != nil {
		return err
	}
	if f.nodes == "real" && (e.Public() || e.HasMetal()) {
		return outcome.Refuse("real nodes have no public addresses", "in the region these are loopback addresses of this machine, and nodes of "+e.Name+" need one",
			"remove --nodes real")
	}
	if _, err := realNodes(f.nodes, e.Talos.Version, e.Kubernetes.Version, a.getenv); err != nil {
		return err
	}
	var trouble rehearsal.Disaster
	if f.fault != "" {
		var err error
		if trouble, err = rehearsal.DisasterNamed(f.fault, e); err != nil {
			return err
		}
	}
	if f.dir == "" {
		f.dir = rehearsal.DefaultDir(e.Name)
	}
	dir, err := filepath.Abs(f.dir)
	if err != nil {
		return err
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	stage, err := rehearsal.Build(e, dir, time.Now())
	if err != nil {
		return err
	}
	standIns, err := a.equip(ctx, stage, e, f)
	if err != nil {
		return err
	}
	if d != nil {
		if err := errors.Join(stage.Reads(d.secrets, e.Talos.Version, time.Now()), stage.HasImage(e)); err != nil {
			return err
		}
	}
	a.ui.Notice(fmt.Sprintf("rehearsing %s in %s, %g times real speed", e.Name, dir, f.speed))
	a.reportStage(e, f.speed, trouble.Story)
	further := []string{"--nodes", f.nodes, fmt.Sprint("--offline=", f.offline)}
	if d != nil && !f.keep {
		further = append(further, "--forget")
	}
	if f.faults != "" {
		further = append(further, "--faults", f.faults)
	}
	p, err := rehearsal.Open(ctx, stage, program, f.speed, further...)
	if err != nil {
		return err
	}
	if a.debug {
		p.Debug = a.logCall
	}
	r := &rehearser{app: a, file: e, play: p, keep: f.keep}
	switch {
	case d != nil:
		if !f.keep {
			defer func() { _ = stage.Forget() }()
		}
		d.run(ctx, r)
	case f.fault != "":
		r.runDisaster(ctx, trouble)
	default:
		r.runAll(ctx)
	}
	a.ui.Timeline(ui.Timeline{Title: "timeline", Bars: r.bars})
	v := r.verdict(e.Name)
	if d != nil {
		d.report(r, &v, f.speed)
	}
	if v.NotRehearsed = standIns; len(standIns) > 0 {
		v.Sentence += ", with " + standInsFor(standIns)
	}
	r.reportFaults(ctx, f, v.Sentence)
	a.ui.Verdict(v)
	if f.keep && p.Access.Alive() {
		err = a.showAccess(stage, p.Access)
	} else {
		err = p.Close()
	}
	if err == nil && ctx.Err() != nil {
		return &outcome.Error{Code: outcome.Interrupted, What: "the rehearsal was stopped", Why: "it was interrupted", Err: ctx.Err()}
	}
	if err == nil && !v.Passed {
		return exit(outcome.Failed)
	}
	return err
}

// rehearser runs the commands of a rehearsal and collects the results. It stops at the first
// failure.
type rehearser struct {
	*app
	file     *estate.Estate
	play     *rehearsal.Play
	keep     bool
	bars     []ui.Bar
	checks   []ui.Check
	played   []report.Fault
	failed   bool
	disaster string // that is rehearsed; empty for the whole life
}

func (r *rehearser) runAll(ctx context.Context) {
	env := r.play.Stage.Env
	r.run(ctx, "up", outcome.Done, "up", env, "--yes")
	r.countWrites(ctx, "a second up writes nothing", func() {
		r.run(ctx, "up again", outcome.Done, "up", env, "--yes")
	})
	r.run(ctx, "plan is empty", outcome.Done, "plan", env, "--exit-code")
	r.run(ctx, "status", outcome.Done, "status", env)
	if r.keep {
		return
	}
	// The region is temporary, so nothing in it is worth keeping.
	r.unprotect(ctx)
	r.run(ctx, "destroy", outcome.Done, "destroy", env, "--delete-data", strings.Join(blueprint.DataClasses, ","), "--confirm", r.file.Name)
	r.check("nothing is left in the region", func() (bool, string) {
		owned, err := r.play.Owned(ctx)
		if err != nil {
			return false, err.Error()
		}
		return len(owned) == 0, strings.Join(owned, ", ")
	})
}

// unprotect removes the protection of secrets, which would stop destroy.
func (r *rehearser) unprotect(ctx context.Context) {
	if r.failed || !slices.ContainsFunc(r.file.Services.Secrets, func(s estate.SecretContainer) bool { return s.Protected }) {
		return
	}
	r.check("protection is removed", func() (bool, string) {
		n, err := r.play.Unprotect(ctx)
		if err != nil {
			return false, err.Error()
		}
		return true, fmt.Sprintf("only in the simulated region, so that destroy can delete its secrets: %d", n)
	})
}

// run runs one command and shows its progress. It returns the command's messages.
func (r *rehearser) run(ctx context.Context, name string, want outcome.Code, args ...string) string {
	if r.failed {
		return ""
	}
	from, recorded := r.play.Elapsed(), r.record(name, args)
	steps := map[string]time.Duration{}
	var progress ui.Progress
	code, words, err := r.play.Run(ctx, func(e rehearsal.Event) {
		switch e.Phase {
		case "begin":
			progress = r.ui.Progress(e.Text, e.Total)
		case "started":
			steps[e.Step] = r.play.Elapsed()
			progress.Start(e.Step)
		case "waiting":
			progress.Note(e.Step, e.Text)
		case "finished", "failed":
			took := time.Duration(e.Took) * time.Millisecond
			r.bars = append(r.bars, ui.Bar{Label: e.Step, From: steps[e.Step], To: r.play.Elapsed(), Failed: e.Phase == "failed"})
			if e.Phase == "failed" {
				progress.Failed(e.Step, took, fmt.Errorf("%s", e.Text))
			} else {
				progress.Done(e.Step, took)
			}
		case "skipped":
			progress.Skipped(e.Step, e.Text)
		case "end":
			progress.End()
			progress = nil
		}
	}, args...)
	if progress != nil {
		progress.End()
	}
	passed := err == nil && code == want
	recorded(passed, words)
	r.bars = append(r.bars, ui.Bar{Label: name, From: from, To: r.play.Elapsed(), Failed: !passed})
	r.check(name, func() (bool, string) {
		switch {
		case err != nil:
			return false, err.Error()
		case !passed:
			return false, fmt.Sprintf("exit code %d, want %d: %s", code, want, r.cause(words))
		}
		return true, fmt.Sprintf("exit code %d", code)
	})
	return words
}

// cause is the error in a command's messages. The command to resume stays only if the region does.
func (r *rehearser) cause(words string) string {
	if _, failure, found := strings.Cut(words, "bastide: error: "); found {
		words = failure
	}
	if !r.keep {
		words, _, _ = strings.Cut(words, "\n  resume: ")
	}
	return words
}

// countWrites checks that a command changes nothing at Scaleway.
func (r *rehearser) countWrites(ctx context.Context, name string, command func()) {
	if r.failed {
		return
	}
	before, err := r.play.Writes(ctx)
	command()
	if r.failed {
		return
	}
	r.check(name, func() (bool, string) {
		after, err2 := r.play.Writes(ctx)
		if err != nil || err2 != nil {
			return false, fmt.Sprint(err, err2)
		}
		return after == before, fmt.Sprintf("%d calls that change something", after-before)
	})
}

func (r *rehearser) check(name string, f func() (bool, string)) {
	if r.failed {
		return
	}
	passed, detail := f()
	r.failed = !passed
	r.checks = append(r.checks, ui.Check{Name: name, Passed: passed, Detail: detail})
}

func (r *rehearser) verdict(name string) ui.Verdict {
	v := ui.Verdict{Passed: !r.failed, Checks: r.checks, Sentence: fmt.Sprintf("up and destroy work for %s: the rehearsal passed", name)}
	switch {
	case r.failed:
		v.Sentence = fmt.Sprintf("the rehearsal of %s failed at %s", name, r.checks[len(r.checks)-1].Name)
	case r.disaster != "":
		v.Sentence = fmt.Sprintf("%s survives %s", name, r.disaster)
	case r.keep:
		v.Sentence = name + " is up in the simulated region and keeps running"
	}
	return v
}

// showAccess writes the exports for the region and prints how to use it. The commands name this
// program as it was called, because it may not be in PATH.
func (a *app) showAccess(s *rehearsal.Stage, access sim.Access) error {
	if err := os.WriteFile(s.Script, []byte(shell.Exports(s.Environ(access))), 0o600); err != nil {
		return err
	}
	a.ui.Result("kept", fmt.Sprintf(`use it:    . %[1]s
           %[2]s door %[3]s -- kubectl get nodes -o wide
look:      %[4]s/sim/
delete it: %[2]s destroy %[3]s
end:       %[2]s sim stop --dir %[5]s`, shell.Path(s.Script), shell.Path(os.Args[0]), shell.Path(s.Env), access.URL, shell.Path(s.Region)),
		map[string]string{"exports": s.Script, "env": s.Env, "url": access.URL, "region": s.Region})
	return nil
}
