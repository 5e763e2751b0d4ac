package estate

import (
	"slices"
	"strings"
)

// For returns the settings of Talos for a node: with its pool's extensions, and with the kernel arguments that its
// hardware needs. Those come after the file's own, and are left out if the file sets or removes that parameter
// itself.
func (t Talos) For(n Node) Talos {
	t = t.Of(n)
	switch {
	case n.Metal == nil && n.Arch() == "":
		// Talos for metal writes only to the screen on amd64, and an Instance's console is the serial port.
		// A console in a schematic replaces Talos's own, so both are named.
		return t.withKernelArgs([]string{"console=tty0", "console=ttyS0"}, "console")
	case n.Metal != nil && strings.HasPrefix(n.Type, "EM-A11"):
		// Some of these servers fail to write to their SATA disks while Intel's IOMMU translates addresses.
		return t.withKernelArgs([]string{"iommu=pt"}, "iommu", "iommu.passthrough")
	}
	return t
}

// withKernelArgs appends kernel arguments, unless the file sets or removes one of the parameters in unless.
func (t Talos) withKernelArgs(args []string, unless ...string) Talos {
	if !slices.ContainsFunc(t.KernelArgs, func(arg string) bool { return slices.Contains(unless, parameterOf(arg)) }) {
		t.KernelArgs = slices.Concat(t.KernelArgs, args)
	}
	return t
}

// parameterOf is the name of the kernel's parameter that an argument sets, or removes with a minus.
func parameterOf(arg string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(arg, "-"), "=")
	return name
}
