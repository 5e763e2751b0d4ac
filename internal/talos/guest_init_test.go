//go:build linux && soak

package talos

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/estate"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

func TestRealDisksWithTheFileOfInit(t *testing.T) {
	needGuests(t)
	l := newGuestLab(t, estateOfInit(t))
	g := l.powerOn(t, l.newServer(t, t.TempDir()))
	g.admitsOnlyTheGateway()
	g.configure()
	g.prefersThePrivateRoute()
	data := g.data()
	g.isolatesContainerd()
	g.restart("it takes the reboot", func(s *reach.Session) error { return reboot(g.ctx, s, g.node.Name, g.say) })
	g.hasData(data)
	g.prefersThePrivateRoute()
	g.isolatesContainerd()
}

// estateOfInit runs the command, whose package imports this one. Without an API key and with the built-in versions, it
// uses no network.
func estateOfInit(t *testing.T) *estate.Estate {
	home := t.TempDir()
	program := filepath.Join(home, "bastide")
	outputOf(t, "go", "build", "-o", program, "../../cmd/bastide")
	dir := filepath.Join(home, "demo")
	cmd := exec.CommandContext(t.Context(), program, "init", dir, "--yes", "--admin", "198.51.100.7",
		"--project", "11111111-1111-4111-8111-111111111111")
	cmd.Env = []string{"HOME=" + home, "BASTIDE_BUILT_IN_VERSIONS=1"}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("init: %v: %s", err, out)
	}
	e, err := estate.Load(filepath.Join(dir, "estate.yaml"))
	fatalIf(t, err)
	if config.EarlierMinor(newerTalos, e.Talos.Version) {
		t.Fatalf("init writes Talos %s, and the guest has %s", e.Talos.Version, newerTalos)
	}
	e.Talos.Version = newerTalos // the patch release that tools builds
	return e
}

// prefersThePrivateRoute fails unless the kernel's default route has the metric of network.preferPrivateRoute.
func (g *guest) prefersThePrivateRoute() {
	g.t.Helper()
	preferred := regexp.MustCompile(`(?m)^\S+\t00000000(\t\S+){4}\t512\t`)
	g.call("its default route has the metric 512", func(s *reach.Session) error {
		routes, err := s.File(g.ctx, "/proc/net/route")
		if err == nil && !preferred.MatchString(routes) {
			return fmt.Errorf("its routes are:\n%s", routes)
		}
		return err
	})
}

// isolatesContainerd fails unless the containerd of pods is healthy in another PID namespace than Talos.
func (g *guest) isolatesContainerd() {
	g.t.Helper()
	var status string
	g.call("the containerd of pods is healthy", func(s *reach.Session) error {
		if cri, err := s.Service(g.ctx, "cri"); err != nil || !cri.Healthy {
			return errors.Join(err, fmt.Errorf("it is %+v", cri))
		}
		list, err := reach.Ask(g.ctx, s, s.Machine.Processes)
		if err != nil {
			return err
		}
		for _, p := range list.GetMessages()[0].GetProcesses() {
			if p.GetCommand() == "containerd" && strings.Contains(p.GetArgs(), constants.CRIContainerdConfig) {
				status, err = s.File(g.ctx, fmt.Sprintf("/proc/%d/status", p.GetPid()))
				return err
			}
		}
		return errors.New("it has no process")
	})
	if !regexp.MustCompile(`NSpid:\t\d+\t\d+\n`).MatchString(status) {
		g.t.Errorf("containerd shares the PID namespace of Talos:\n%s", status)
	}
}
