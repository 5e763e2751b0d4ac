package node

import (
	"fmt"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
)

// findUserDisks fails if machine.disks names a device that the machine lacks. Talos waits for these disks before it
// starts its services. The links in /dev/disk are not simulated, and count as found.
func (ds disks) findUserDisks(cfg config.Config) error {
	for _, want := range cfg.Machine().Disks() {
		device := want.Device()
		found := slices.ContainsFunc(ds, func(d *disk) bool { return d.dev == device })
		if !found && !strings.HasPrefix(device, "/dev/disk/") {
			return fmt.Errorf("lstat %s: no such file or directory", device)
		}
	}
	return nil
}
