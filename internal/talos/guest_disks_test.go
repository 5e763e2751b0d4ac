//go:build linux && soak

package talos

import (
	"fmt"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/sim/metal"
	"bastide/internal/talos/talostest"
)

// configuredGuest is a server that bastide has configured, and that is off. Each scenario starts an overlay of it.
type configuredGuest struct {
	*guestLab
	server metal.Guest
	data   diskData
}

func TestRealDisks(t *testing.T) {
	c := firstBoot(t, guestEstate(t, "v1.13.5"))
	t.Run("reboot", c.reboot)
	t.Run("reset", c.reset)
	t.Run("grown", c.grown)
}

func guestEstate(t *testing.T, version string) *estate.Estate {
	e := talostest.Estate(t)
	e.Talos = estate.Talos{Version: version, DiskEncryption: true, FirstBootFirewall: new(true)}
	return e
}

// firstBoot configures a new server through the firewall of its image.
func firstBoot(t *testing.T, e *estate.Estate) configuredGuest {
	c := configuredGuest{guestLab: newGuestLab(t, e)}
	c.server = c.newServer(t)
	g := c.powerOn(t, c.server)
	g.await("the gateway finds it in maintenance", func() error {
		if state := g.stateFrom(e.DoorAddress()); state != Maintenance {
			return fmt.Errorf("it is %s", state)
		}
		return nil
	})
	if state := g.stateFrom(c.addresses.Neighbour); state != Unreachable {
		t.Errorf("the firewall of the first boot lets a neighbour through: the node is %s", state)
	}
	g.configure()
	c.data = g.data()
	g.shutDown()
	return c
}

func (c configuredGuest) reboot(t *testing.T) {
	g := c.powerOn(t, overlay(t, c.server))
	g.configure()
	g.restart("it takes the reboot", func(s *session) error { return s.reboot(g.ctx, g.node.Name, g.say) })
	g.hasData(c.data)
}
