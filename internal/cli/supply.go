package cli

import (
	"context"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/image/images"
	"bastide/internal/outcome"
	"bastide/internal/rehearsal"
	"bastide/internal/supply"
	"bastide/internal/ui"
)

const offlineUsage = "download nothing: use only the programs and charts that this machine has"

// canSimulate refuses a machine that cannot run a region. With metal, the region has servers of Elastic Metal.
func canSimulate(metal bool) error {
	if runtime.GOOS != "linux" {
		return outcome.Refuse("the simulated region needs Linux", "it uses many loopback addresses, and Kubernetes publishes its control plane only for Linux",
			"run this command in a container or a virtual machine: see docs/install.md")
	}
	missing := slices.DeleteFunc([]string{"curl", "zstd"}, func(name string) bool {
		_, err := exec.LookPath(name)
		return err == nil
	})
	if metal && len(missing) > 0 {
		return outcome.Refuse("this machine lacks "+strings.Join(missing, " and "), "simulated servers of Elastic Metal write their disks with this machine's programs",
			"install what is missing, for example with apt-get install "+strings.Join(missing, " "))
	}
	return nil
}

// equip gets the programs and charts of a rehearsal before its region starts, so that the user sees the progress.
// It returns what stand-ins will replace.
func (a *app) equip(ctx context.Context, stage *rehearsal.Stage, e *estate.Estate, f rehearseFlags) ([]ui.NotRehearsed, error) {
	standIns, err := a.offerCharts(ctx, stage, e, f)
	if err == nil && f.nodes != "real" {
		_, err = a.kubernetes(f.offline).Folder(ctx, "v"+strings.TrimPrefix(e.Kubernetes.Version, "v"))
	}
	return standIns, err
}

func (a *app) kubernetes(offline bool) *supply.Kubernetes {
	return &supply.Kubernetes{Getenv: a.getenv, Offline: offline, Notice: a.ui.Notice, Show: a.showSupply}
}

func (a *app) showSupply(title string, programs []string, work supply.Work) error {
	progress := a.ui.Progress(title, len(programs))
	defer progress.End()
	for _, name := range programs {
		began := time.Now()
		progress.Start(name)
		if err := work(name, images.Pace(func(text string, r images.Reading) { progress.Reading(name, text, ui.Reading(r)) })); err != nil {
			progress.Failed(name, time.Since(began), err)
			return err
		}
		progress.Done(name, time.Since(began))
	}
	return nil
}
