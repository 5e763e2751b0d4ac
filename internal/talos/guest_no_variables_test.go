//go:build linux && soak

package talos

import (
	"strings"
	"testing"

	"bastide/internal/sim/metal"
)

// A new server lacks the EFI variable of a rollback, and boots the highest version. bastide's advice has to work.
func (c configuredGuest) noVariables(t *testing.T) {
	c = c.rolledBack(t)
	server := overlay(t, metal.Guest{UUID: secondServer, Disks: c.server.Disks, Variables: metal.NewVariables})
	writeOldUUID(t, server.Disks[0], c.server.UUID)
	g := c.powerOn(t, server)
	g.hasData(c.data)
	if lines := g.warnings(g.runs(newerTalos)); len(lines) != 1 || !strings.Contains(lines[0], "node rollback") {
		t.Errorf("the rollback is undone, and bastide says %q", lines)
	}
	g.rollBack()
	g.shutDown()

	g = c.powerOn(t, server) // the reboot was a kexec, which does not ask the firmware
	g.hasData(c.data)
	g.hasNoWarning(g.runs(olderTalos))
}
