package estate

import (
	"strings"
	"testing"
)

func TestKernelArgumentsOfTheHardware(t *testing.T) {
	instance, arm := Node{Type: "PLAY2-NANO"}, Node{Type: "BASIC2-A2C-4G"}
	hp, other := Node{Type: "EM-A116X-SSD", Metal: &Metal{}}, Node{Type: "EM-A210R-HDD", Metal: &Metal{}}
	for _, c := range []struct {
		node      Node
		own, want string
	}{
		{instance, "", "console=tty0 console=ttyS0"},
		{instance, "quiet consoleblank=5", "quiet consoleblank=5 console=tty0 console=ttyS0"},
		{instance, "console=ttyS0,115200", "console=ttyS0,115200"},
		{instance, "-console", "-console"},
		{arm, "quiet", "quiet"},
		{hp, "", "iommu=pt"},
		{hp, "intel_iommu=on", "intel_iommu=on iommu=pt"},
		{hp, "iommu=pt", "iommu=pt"},
		{hp, "iommu.passthrough=0", "iommu.passthrough=0"},
		{other, "", ""},
	} {
		file := Talos{KernelArgs: strings.Fields(c.own)}
		if got := strings.Join(file.For(c.node).KernelArgs, " "); got != c.want {
			t.Errorf("%s with %q gets %q, want %q", c.node.Type, c.own, got, c.want)
		}
	}
}
