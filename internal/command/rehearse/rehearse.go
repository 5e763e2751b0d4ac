// Package rehearse runs the real binary against a simulated region, and judges what it does.
package rehearse

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/rehearsal"
	"bastide/internal/sim"
	"bastide/internal/ui"
	"bastide/internal/ui/report"
)

// Options are the flags of rehearse, and where it prints.
type Options struct {
	Dir, Faults, Fault, Nodes string
	Alertmanager              string
	Speed                     float64
	Keep, Offline, RealCharts bool

	Version    string                     // of bastide
	CanRun     func(*estate.Estate) error // refuses nodes that this machine cannot run
	UI, ToPage ui.Printer
	Page       *report.Report    // nil without --report
	Debug      func(line string) // nil without --debug
}

// ErrFailed ends a rehearsal whose verdict says why it failed.
var ErrFailed = errors.New("the rehearsal failed")

// ErrIncomplete ends a rehearsal whose verdict says what it could not judge.
var ErrIncomplete = errors.New("the rehearsal is incomplete")

// Run plays the life of an estate, or a disaster.
func (a *Options) Run(ctx context.Context, e *estate.Estate) error { return a.rehearse(ctx, e, nil) }

// rehearse builds a region for the estate, and plays a drill in it, or else a disaster, or else the estate's life.
func (a *Options) rehearse(ctx context.Context, e *estate.Estate, d *drill) error {
	if err := a.check(e); err != nil {
		return err
	}
	var disaster rehearsal.Disaster
	if a.Fault != "" {
		var err error
		if disaster, err = rehearsal.DisasterNamed(a.Fault, e); err != nil {
			return err
		}
	}
	if a.Dir == "" {
		a.Dir = rehearsal.DefaultDir(e.Name)
	}
	dir, err := filepath.Abs(a.Dir)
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
	e, err = a.fitNodes(stage, e)
	if err != nil {
		return err
	}
	standIns, err := a.equip(ctx, stage, e)
	if err != nil {
		return err
	}
	a.noteStandIns(standIns)
	if d != nil {
		if err := d.prepare(stage, e); err != nil {
			return err
		}
	}
	a.UI.Notice(fmt.Sprintf("rehearsing %s in the folder %s, at %g times real speed", e.Name, dir, a.Speed))
	a.reportStage(e, a.Speed, disaster.Story)
	p, err := rehearsal.Open(ctx, stage, program, a.Speed, a.regionFlags(d != nil)...)
	if err != nil {
		return err
	}
	p.Debug = a.Debug
	p.Alertmanager = a.Alertmanager
	r := &rehearser{Options: a, file: rehearsal.InRegion(e), play: p}
	switch {
	case d != nil:
		if !a.Keep {
			defer func() { _ = stage.Forget() }()
		}
		d.run(ctx, r)
	case a.Fault != "":
		r.runDisaster(ctx, disaster)
	default:
		r.runAll(ctx)
	}
	return r.finish(ctx, r.conclude(ctx, d, standIns))
}

// finish stops the region unless the user keeps it, and turns the verdict into an error.
func (r *rehearser) finish(ctx context.Context, v ui.Verdict) (err error) {
	if r.Keep && r.play.Access.Alive() {
		r.showAccess(r.play.Stage, r.play.Access)
	} else {
		err = r.play.Close()
	}
	if err == nil && ctx.Err() != nil {
		return &outcome.Error{Code: outcome.Interrupted, What: "the rehearsal was stopped", Why: "it was interrupted",
			Err: ctx.Err()}
	}
	if err == nil && len(v.Skipped) > 0 {
		return ErrIncomplete
	}
	if err == nil && !v.Passed {
		return ErrFailed
	}
	return err
}

// check refuses a rehearsal that this machine or these options cannot play.
func (a *Options) check(e *estate.Estate) error {
	if a.Nodes == "real" && !e.Public() && e.HasMetal() {
		return outcome.Refuse("real nodes have no VLANs",
			"servers of Elastic Metal need one to join the private network of "+e.Name,
			"remove --nodes real")
	}
	if a.Nodes == "real" && rehearsal.LosesData(a.Fault) {
		return outcome.Refuse("real nodes cannot rehearse "+a.Fault, "they cannot reset their disks, which a restore needs",
			"remove --nodes real")
	}
	if err := CanSimulate(e.HasMetal()); err != nil {
		return err
	}
	if err := a.CanRun(e); err != nil {
		return err
	}
	return a.checkAlertmanager()
}

// regionFlags are the flags for the simulated region. The region of a drill has real data, so it forgets that.
func (a *Options) regionFlags(isDrill bool) []string {
	flags := []string{"--nodes", a.Nodes, fmt.Sprint("--offline=", a.Offline)}
	if isDrill && !a.Keep {
		flags = append(flags, "--forget")
	}
	if a.Faults != "" {
		flags = append(flags, "--faults", a.Faults)
	}
	return flags
}

// conclude prints the timeline, the measurements and the verdict of a rehearsal. d is nil unless it was a drill.
func (r *rehearser) conclude(ctx context.Context, d *drill, standIns []ui.NotRehearsed) ui.Verdict {
	r.UI.Timeline(ui.Timeline{Title: "timeline", Bars: r.bars})
	v := r.verdict(r.file.Name)
	if d != nil {
		d.report(r, &v, r.Speed)
	}
	r.reportEdge(&v)
	r.reportData(&v)
	r.reportAlerts()
	v.NotRehearsed = append(v.NotRehearsed, standIns...)
	if len(standIns) > 0 {
		v.Sentence += ", with " + standInsFor(standIns)
	}
	v.NotRehearsed = append(v.NotRehearsed, r.unverified...)
	v.NotRehearsed = append(v.NotRehearsed, unrehearsedVPC(r.file)...)
	if err := r.play.Page(ctx, "/sim/unchecked", &v.NotChecked); err == nil && len(v.NotChecked) > 0 {
		v.Sentence += "; checks that need a real kubelet or container were skipped"
	}
	if r.file.Edge.Serves() && r.Nodes != "real" {
		v.NotChecked = append(v.NotChecked, ui.NotChecked{What: "HTTPS for edge.hosts",
			Why: "no certificate was issued and no request was served, " +
				"because simulated nodes run neither cert-manager nor the proxy"})
	}
	r.reportFaults(ctx, v.Sentence)
	r.UI.Verdict(v)
	return v
}

// showAccess prints how to use the region. The commands name this program as it was called, because it may not be in
// PATH.
func (a *Options) showAccess(s *rehearsal.Stage, access sim.Access) {
	a.UI.Result("kept", fmt.Sprintf(`use the cluster:    %[2]s kubectl %[3]s get nodes -o wide
watch in a browser: %[4]s/sim/
delete the cluster: %[2]s destroy %[3]s
stop the region:    %[2]s sim stop %[5]s
to use Scaleway's own CLI in this region, first run: source %[1]s`,
		shell.Path(s.Script), shell.Path(os.Args[0]), shell.Path(s.Env), access.URL, shell.Path(s.Dir)),
		map[string]string{"exports": s.Script, "env": s.Env, "url": access.URL, "region": s.Region})
}
