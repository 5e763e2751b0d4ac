//go:build linux && soak

package talos

import (
	"errors"
	"fmt"
	"net/netip"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	timeapi "github.com/siderolabs/talos/pkg/machinery/api/time"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	etcdresource "github.com/siderolabs/talos/pkg/machinery/resources/etcd"
	"github.com/siderolabs/talos/pkg/machinery/resources/k8s"

	"bastide/internal/estate"
	"bastide/internal/sim/metal"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// The guest is on a private network as Scaleway's is believed to be: its first interface is silent.
func TestRealDisksWithTheFileOfInit(t *testing.T) {
	bootsPrivately(t, metal.SilentInterface, 1)
}

// If the belief one-lease is wrong, network.preferPrivateRoute has to keep the node on its gateway.
func TestRealDisksWithASecondDefaultRoute(t *testing.T) {
	bootsPrivately(t, metal.LeasedInterface, 2)
}

// bootsPrivately configures and reboots a guest with two interfaces, which gets that many default routes.
func bootsPrivately(t *testing.T, first metal.FirstInterface, defaultRoutes int) {
	needGuests(t)
	l := newGuestLab(t, estateOfInit(t), first)
	g := l.powerOn(t, l.newServer(t, t.TempDir()))
	g.admitsOnlyTheGateway()
	g.showsTheProbe(defaultRoutes)

	g.configure()
	g.prefersThePrivateRoute(defaultRoutes)
	data := g.data()
	g.isolatesContainerd()

	g.restart("it takes the reboot", func(s *reach.Session) error { return reboot(g.ctx, s, g.node.Name, g.say) })
	g.hasData(data)
	g.prefersThePrivateRoute(defaultRoutes)
	g.isolatesContainerd()
}

// showsTheProbe fails unless the reading of bastide probe has two interfaces, which ask for that many default
// routes. They have the same metric, so the kernel takes only one.
func (g *guest) showsTheProbe(defaultRoutes int) {
	g.t.Helper()
	unconfigured := reach.Unconfigured{Dial: g.network.Dialer(g.estate.DoorAddress()), Address: g.addresses.Guest}

	g.await("probe counts its default routes", func() error {
		h, err := unconfigured.Hardware(g.ctx)
		if err == nil && (len(h.MACs) != 2 || h.DefaultRoutes != 1 || h.LeasedRoutes != defaultRoutes) {
			return fmt.Errorf("it reads %+v", h)
		}
		return err
	})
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

// prefersThePrivateRoute fails unless the node has that many default routes, and uses the private one and its address.
func (g *guest) prefersThePrivateRoute(defaultRoutes int) {
	g.t.Helper()
	defaults := regexp.MustCompile(`(?m)^\S+\t00000000\t`)
	preferred := regexp.MustCompile(`(?m)^\S+\t00000000(\t\S+){4}\t512\t`)
	g.call("its default route has the metric 512", func(s *reach.Session) error {
		routes, err := s.File(g.ctx, "/proc/net/route")
		if err == nil && (!preferred.MatchString(routes) || len(defaults.FindAllString(routes, -1)) != defaultRoutes) {
			return fmt.Errorf("its routes are:\n%s", routes)
		}
		return err
	})

	g.call("it reaches a time server beyond the gateway", func(s *reach.Session) error {
		_, err := timeapi.NewTimeServiceClient(s.Conn).TimeCheck(g.ctx,
			&timeapi.TimeRequest{Server: metal.DistantClock.String()})
		return err
	})

	private := []netip.Addr{g.addresses.Guest}
	g.call("the kubelet has the private address", func(s *reach.Session) error {
		node, err := reach.ResourceOf[*k8s.NodeIP](g.ctx, s, k8s.KubeletID)
		if err == nil && !slices.Equal(node.TypedSpec().Addresses, private) {
			return fmt.Errorf("it has %v", node.TypedSpec().Addresses)
		}
		return err
	})
	g.call("etcd advertises the private address", func(s *reach.Session) error {
		member, err := reach.ResourceOf[*etcdresource.Spec](g.ctx, s, etcdresource.SpecID)
		if err == nil && !slices.Equal(member.TypedSpec().AdvertisedAddresses, private) {
			return fmt.Errorf("it advertises %v", member.TypedSpec().AdvertisedAddresses)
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
