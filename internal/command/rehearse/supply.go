package rehearse

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"time"

	"bastide/internal/addons"
	"bastide/internal/addons/source"
	"bastide/internal/estate"
	"bastide/internal/image/images"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/rehearsal"
	"bastide/internal/rehearsal/supply"
	"bastide/internal/ui"
)

// CanSimulate refuses a machine that cannot run a region. With metal, the region has servers of Elastic Metal.
func CanSimulate(metal bool) error {
	if runtime.GOOS != "linux" {
		return outcome.Refuse("the simulated region needs Linux",
			"it uses many loopback addresses, and Kubernetes publishes its control plane only for Linux",
			"run this command in a container or a virtual machine: see docs/install.md")
	}
	missing := slices.DeleteFunc([]string{"curl", "zstd"}, func(name string) bool {
		_, err := exec.LookPath(name)
		return err == nil
	})
	if metal && len(missing) > 0 {
		return outcome.Refuse("this machine lacks "+strings.Join(missing, " and "),
			"simulated servers of Elastic Metal write their disks with this machine's programs",
			"install what is missing, for example with apt-get install "+strings.Join(missing, " "))
	}
	return nil
}

// fitNodes returns the estate as the rehearsal's nodes can run it, and says how real nodes change it.
func (a *Options) fitNodes(stage *rehearsal.Stage, e *estate.Estate) (*estate.Estate, error) {
	if a.Nodes != "real" {
		return e, nil
	}

	e, err := stage.RealVersions(*e, os.Getenv)
	if err != nil {
		return nil, err
	}
	a.UI.Notice(fmt.Sprintf("real nodes run Talos %s and Kubernetes %s, without metrics-server",
		e.Talos.Version, e.Kubernetes.Version))
	return e, nil
}

// equip gets the programs and charts of a rehearsal before its region starts, so that the user sees the progress.
// It returns what stand-ins will replace.
func (a *Options) equip(ctx context.Context, stage *rehearsal.Stage, e *estate.Estate) ([]ui.NotRehearsed, error) {
	standIns, err := a.offerCharts(ctx, stage, e)
	if err == nil && a.Nodes == "real" {
		return a.realCilium(stage, e, standIns)
	}
	if err == nil {
		_, err = Kubernetes(a.UI, a.Offline).Folder(ctx, "v"+strings.TrimPrefix(e.Kubernetes.Version, "v"))
	}
	return standIns, err
}

// Kubernetes gets the programs of a region, and shows the progress.
func Kubernetes(to ui.Printer, offline bool) *supply.Kubernetes {
	return &supply.Kubernetes{Getenv: os.Getenv, Offline: offline, Notice: to.Notice, Show: (&Options{UI: to}).showSupply}
}

func (a *Options) showSupply(title string, programs []string, work supply.Work) error {
	progress := a.UI.Progress(title, len(programs))
	defer progress.End()
	for _, name := range programs {
		began := time.Now()
		progress.Start(name)
		arrived := images.Pace(func(text string, r images.Reading) { progress.Reading(name, text, ui.Reading(r)) })
		note := func(text string) { progress.Note(name, text) }
		if err := work(name, supply.Progress{Arrived: arrived, Note: note}); err != nil {
			progress.Failed(name, time.Since(began), err)
			return err
		}
		progress.Done(name, time.Since(began))
	}
	return nil
}

// offerCharts gives the region the charts of an estate. It returns what stand-ins will replace.
func (a *Options) offerCharts(
	ctx context.Context, stage *rehearsal.Stage, e *estate.Estate,
) ([]ui.NotRehearsed, error) {
	builtIn := addons.BuiltIn(e)
	if a.RealCharts {
		builtIn = nil
	}
	var needs []rehearsal.Need
	for _, c := range addons.Remote(e) {
		needs = append(needs, rehearsal.Need{Chart: c, AddOn: builtIn[c]})
	}
	o := source.Options{LookupEnv: os.LookupEnv, UserAgent: "bastide/" + a.Version, Notice: a.UI.Notice,
		Offline: a.Offline}
	standIns, err := stage.Offer(ctx, o, e, needs, os.Getenv)
	if err != nil {
		return nil, err
	}

	var hosts []string
	for _, s := range standIns {
		hosts = append(hosts, publisher(s.Chart))
	}
	slices.Sort(hosts)
	do := fmt.Sprintf("to download the charts, run `%s` on a machine that can reach %s, "+
		"and then copy the estate's folder back here",
		advice.Bastide("render", "addons", advice.Env), strings.Join(slices.Compact(hosts), " and "))

	var out []ui.NotRehearsed
	for _, s := range standIns {
		out = append(out, ui.NotRehearsed{AddOn: s.AddOn, What: s.String(), Why: s.Why, Do: do})
	}
	return out, nil
}

func (a *Options) noteStandIns(all []ui.NotRehearsed) {
	if len(all) > 0 {
		a.UI.Notice("some charts are not available, so this rehearsal uses " + standInsFor(all) +
			". It does not test the real charts or your Helm values")
	}
}

// publisher is the host that has a chart.
func publisher(c source.Chart) string {
	_, address, _ := strings.Cut(c.Repository, "://")
	host, _, _ := strings.Cut(address, "/")
	return host
}

func standInsFor(all []ui.NotRehearsed) string {
	var names []string
	for _, n := range all {
		names = append(names, n.AddOn)
	}

	last := len(names) - 1
	if last == 0 {
		return "a simplified stand-in for " + names[0]
	}
	return "simplified stand-ins for " + strings.Join(names[:last], ", ") + " and " + names[last]
}
