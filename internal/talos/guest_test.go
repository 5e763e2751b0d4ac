//go:build linux && soak

package talos

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/resources/block"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/sim/metal"
	"bastide/internal/talos/reach"
)

// guest is a running virtual machine, and a run of bastide that reaches it from the gateway.
type guest struct {
	*guestLab
	*metal.RunningGuest
	t       *testing.T
	ctx     context.Context // it ends with the machine
	server  metal.Guest
	cluster *Cluster
	cloud   known
	console string // the file
	begun   time.Time
}

func (l *guestLab) powerOn(t *testing.T, server metal.Guest) *guest {
	t.Helper()
	console, err := os.CreateTemp(os.Getenv(consolesVariable), filepath.Base(t.Name())+"-*.log")
	fatalIf(t, err)
	g := &guest{guestLab: l, t: t, server: server, cloud: cloud(l.estate), console: console.Name(), begun: time.Now()}
	g.cloud[blueprint.ID(blueprint.KindServer, l.node.Name)] = plan.Observed{CloudID: server.UUID}
	g.cluster = g.clusterFrom(l.estate.DoorAddress())
	g.RunningGuest, err = l.network.PowerOn(l.system(t, l.estate.Talos.Version), server, console)
	fatalIf(t, err)
	t.Cleanup(g.CutPower)
	fatalIf(t, console.Close())
	ctx, cancel := context.WithCancel(t.Context())
	g.ctx = ctx
	go func() {
		<-g.Off()
		cancel()
	}()
	g.say(fmt.Sprintf("power on with %s; the console is %s", metal.Accelerator(), g.console))
	return g
}

// clusterFrom has the limits of a real region, but looks less often: handshakes are costly under emulation.
func (g *guest) clusterFrom(address netip.Addr) *Cluster {
	g.t.Helper()
	c, err := New(Options{Estate: g.estate, Bundle: g.bundle, Graph: g.graph, Dial: g.network.Dialer(address),
		Limits: reach.Limits{Poll: 2 * time.Second, MaxPoll: 3 * time.Second}, Note: func(_, text string) { g.say(text) }})
	fatalIf(g.t, err)
	_, err = c.Renderer().Complete(g.graph, c.Reach.Place(g.cloud))
	fatalIf(g.t, err)
	return c
}

func (g *guest) say(text string) { g.t.Logf("%4.0f s  %s", time.Since(g.begun).Seconds(), text) }

// await repeats a look until it has no error, for as long as bastide waits for a reboot.
func (g *guest) await(what string, look func() error) {
	g.t.Helper()
	var last error
	said := time.Now()
	err := g.cluster.Reach.Until(g.ctx, g.cluster.Reach.Limits.Reboot, func(context.Context) (bool, error) {
		if last = look(); last == nil {
			return true, nil
		}
		if time.Since(said) > 30*time.Second {
			g.say(fmt.Sprintf("waiting until %s: %v", what, last))
			said = time.Now()
		}
		return false, nil
	}, func(after time.Duration) error { return fmt.Errorf("not within %s", after) })
	if err != nil {
		g.t.Fatalf("%s: %v: %v; see %s", what, err, last, g.console)
	}
	g.say(what)
}

// call repeats a request until it works. Talos's services restart now and then under emulation.
func (g *guest) call(what string, request func(*reach.Session) error) {
	g.t.Helper()
	g.await(what, func() error {
		s, err := g.cluster.Reach.Open(g.node)
		if err != nil {
			return err
		}
		defer s.Close()
		return request(s)
	})
}

func (g *guest) awaitConsole(pattern string) {
	g.t.Helper()
	g.await("the console shows "+pattern, func() error {
		text, err := os.ReadFile(g.console)
		if err == nil && !regexp.MustCompile(pattern).Match(text) {
			return errors.New("it does not")
		}
		return err
	})
}

// stateFrom is how the node answers an address.
func (g *guest) stateFrom(address netip.Addr) reach.State {
	seen, conn := g.clusterFrom(address).Reach.Shake(g.ctx, g.addresses.Guest)
	reach.Drop(conn)
	return seen.State
}

// configure applies the node's step of up, which ends when the node has its configuration and waits for etcd.
func (g *guest) configure() {
	g.t.Helper()
	step, _ := g.graph.Step(blueprint.ID(blueprint.KindMachine, g.node.Name))
	seen, err := g.cluster.Apply(g.ctx, plan.Action{Step: step, Op: plan.Create}, g.cloud)
	fatalIf(g.t, err)
	g.say(seen.Status)
}

// restart makes a request that ends in a reboot, and waits for the next boot.
func (g *guest) restart(what string, request func(*reach.Session) error) {
	g.t.Helper()
	var boot string
	g.call("it answers", func(s *reach.Session) (err error) {
		boot, err = s.BootID(g.ctx)
		return err
	})
	g.call(what, request)
	g.await("it runs another boot", func() error {
		if why := g.cluster.rebooted(g.node, boot)(g.ctx); why != "" {
			return errors.New(why)
		}
		return nil
	})
}

func (g *guest) shutDown() {
	g.t.Helper()
	g.call("it shuts down", func(s *reach.Session) error {
		_, err := s.Machine.Shutdown(g.ctx, &machine.ShutdownRequest{Force: true})
		return err
	})
	<-g.Off()
	g.say("it is off")
}

// encrypted waits until a volume is open, and fails unless it is encrypted.
func (g *guest) encrypted(label string) (volume *block.VolumeStatusSpec) {
	g.t.Helper()
	g.call(label+" is ready", func(s *reach.Session) error {
		status, err := reach.ResourceOf[*block.VolumeStatus](g.ctx, s, label)
		if err != nil {
			return err
		}
		if volume = status.TypedSpec(); volume.Phase != block.VolumePhaseReady {
			return fmt.Errorf("it is %s: %s", volume.Phase, volume.ErrorMessage)
		}
		return nil
	})
	if volume.EncryptionProvider != block.EncryptionProviderLUKS2 || volume.PartitionUUID == "" {
		g.t.Fatalf("%s is no encrypted partition: %+v", label, volume)
	}
	return volume
}

// diskData changes when a node loses data.
type diskData struct {
	State, Ephemeral string // the UUIDs of the partitions
	FirstLog         string // the first line of a log on EPHEMERAL, with its time
}

func (g *guest) data() diskData {
	g.t.Helper()
	data := diskData{State: g.encrypted(constants.StatePartitionLabel).PartitionUUID,
		Ephemeral: g.encrypted(constants.EphemeralPartitionLabel).PartitionUUID}
	g.call("a log on EPHEMERAL is read", func(s *reach.Session) error {
		text, err := s.File(g.ctx, "/var/log/cri.log")
		line, _, whole := strings.Cut(text, "\n")
		if err == nil && !whole {
			return errors.New("it has no line yet")
		}
		data.FirstLog = line
		return err
	})
	return data
}

func (g *guest) hasData(want diskData) {
	g.t.Helper()
	if got := g.data(); got != want {
		g.t.Errorf("the disk has %+v, and had %+v", got, want)
	}
}
