package node

import (
	"slices"
	"strings"
)

// cmdline is what the kernel of a boot entry gets, as Talos's imager puts it together: a console of the
// schematic replaces the platform's, and an argument with a minus removes one.
func (i installed) cmdline() []string {
	consoles := []string{"console=tty0"}
	switch {
	case i.platform() != "metal":
		consoles = []string{"console=tty0", "console=ttyS0"}
	case i.Arch == "arm64":
		consoles = []string{"console=ttyAMA0", "console=tty0"}
	}
	if slices.ContainsFunc(i.KernelArgs, func(arg string) bool { return strings.HasPrefix(arg, "console=") }) {
		consoles = nil
	}
	args := slices.Concat([]string{"talos.platform=" + i.platform()}, consoles, strings.Fields(
		"init_on_alloc=1 slab_nomerge= pti=on consoleblank=0 nvme_core.io_timeout=4294967295 printk.devkmsg=on selinux=1"))
	for _, arg := range i.KernelArgs {
		if gone, removes := strings.CutPrefix(arg, "-"); removes && gone != "" {
			args = slices.DeleteFunc(args, func(have string) bool { return have == gone || strings.HasPrefix(have, gone+"=") })
		} else {
			args = append(args, arg)
		}
	}
	return args
}

// cannotWrite says whether writes to the disks fail. They do on the HP chassis among the types EM-A11*, unless an
// argument of the kernel keeps the IOMMU from translating their addresses.
func (n *node) cannotWrite() bool {
	return strings.HasPrefix(n.hw.CommercialType, "EM-A11") && !n.quirks.OtherChassis &&
		!slices.ContainsFunc(n.disks.system().running.cmdline(), func(arg string) bool {
			return arg == "iommu=pt" || arg == "iommu=off" || arg == "iommu.passthrough=1" || arg == "intel_iommu=off"
		})
}
