//go:build linux && soak

package talos

import (
	"fmt"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/sim/metal"
	"bastide/internal/talos/reach"
	"bastide/internal/talos/talostest"
)

// configuredGuest is a server that bastide has configured, and that is off. Each scenario starts an overlay of it.
type configuredGuest struct {
	*guestLab
	server metal.Guest
	data   diskData
}

func TestRealDisks(t *testing.T) {
	c := firstBoot(t, withMirror(t, guestEstate(t, olderTalos)))
	t.Run("reboot", c.reboot)
	t.Run("old-disks", c.oldDisks)
	t.Run("reset", c.reset)
	t.Run("grown", c.grown)
	t.Run("upgrade", func(t *testing.T) { c.upgraded(t) })
	t.Run("rollback", func(t *testing.T) { c.rolledBack(t) })
	t.Run("no-variables", c.noVariables)
	t.Run("power-loss", c.powerLoss)
}

func guestEstate(t *testing.T, version string) *estate.Estate {
	e := talostest.Estate(t)
	e.Talos = estate.Talos{Version: version, DiskEncryption: new(true), FirstBootFirewall: new(true)}
	return e
}

// firstBoot configures a new server through the firewall of its image.
func firstBoot(t *testing.T, e *estate.Estate) configuredGuest {
	l := newGuestLab(t, e, metal.NoFirstInterface)
	return l.once(t, "first-boot", func(dir string) keptServer {
		g := l.powerOn(t, l.newServer(t, dir))
		g.admitsOnlyTheGateway()
		g.configure()
		if g.stateFrom(g.addresses.Neighbour) == reach.Unreachable {
			t.Error("the neighbour cannot reach the configured node either, so it has shown nothing about the firewall")
		}
		data := g.data()
		g.shutDown()
		return keptServer{g.server, data}
	})
}

func (g *guest) admitsOnlyTheGateway() {
	g.await("the gateway finds it in maintenance", func() error {
		if state := g.stateFrom(g.estate.DoorAddress()); state != reach.Maintenance {
			return fmt.Errorf("it is %s", state)
		}
		return nil
	})
	if state := g.stateFrom(g.addresses.Neighbour); state != reach.Unreachable {
		g.t.Errorf("the firewall of the first boot lets a neighbour through: the node is %s", state)
	}
}

func (c configuredGuest) reboot(t *testing.T) {
	g := c.powerOn(t, overlay(t, c.server))
	g.configure()
	g.restart("it takes the reboot", func(s *reach.Session) error { return reboot(g.ctx, s, g.node.Name, g.say) })
	g.hasData(c.data)
}
