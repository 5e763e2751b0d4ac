//go:build linux

package metal

import (
	"io"

	"bastide/internal/sim/hardware"
)

// hypervisor runs some of a farm's servers as virtual machines.
type hypervisor interface {
	has(hw hardware.Machine) bool
	// run returns when the guest has switched itself off, or when stop is closed.
	run(hw hardware.Machine, console io.Writer, stop <-chan struct{}) error
	close()
}

// newHypervisor is nil, except in the test programs of the soak tier.
var newHypervisor func(*Farm) hypervisor
