package node

import (
	"net"
	"net/netip"

	"github.com/siderolabs/talos/pkg/machinery/nethelpers"
	"github.com/siderolabs/talos/pkg/machinery/resources/hardware"
	"github.com/siderolabs/talos/pkg/machinery/resources/network"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"

	"bastide/internal/sim/fault"
)

func (n *node) disproves(b fault.Belief) bool {
	return n.farm.opt.Disproves != nil && n.farm.opt.Disproves(b)
}

// staysSilent reports whether the fault script keeps an Instance from getting onto the network.
func (n *node) staysSilent() bool {
	switch {
	case n.hw.NoMetadata:
		return false
	case n.hw.Arch != "" && n.disproves(fault.ARMBoot):
		return true
	case len(n.hw.PublicIPs) > 0:
		return n.disproves(fault.PublicBoot)
	}
	return n.disproves(fault.PrivateBoot)
}

// publishBeliefs publishes what nobody has recorded of Scaleway's machines, the way the fault script wants it.
func (n *node) publishBeliefs() {
	if n.hw.NoMetadata {
		n.publishMetalBeliefs()
		return
	}
	if n.disproves(fault.InstanceUUID) {
		r := hardware.NewSystemInformation(hardware.SystemInformationID)
		r.TypedSpec().UUID = n.bootID
		n.put(r)
	}
	if n.disproves(fault.Console) {
		r := runtime.NewKernelCmdline()
		r.TypedSpec().Cmdline = "talos.platform=metal console=tty0"
		n.put(r)
	}
	if n.disproves(fault.OneLease) {
		// The kernel takes only one default route of a metric, so Talos shows no status for the other.
		publishLeasedRoute(n, "eth0", netip.MustParseAddr("62.210.0.1"), network.DefaultRouteMetric)
	}
}

func (n *node) publishMetalBeliefs() {
	if n.disproves(fault.MetalIOMMU) {
		n.console.printf(
			"DMAR: [DMA Write NO_PASID] Request device [00:1f.2] fault addr 0xff000000 [fault reason 0x05] PTE Write access " +
				"is not set")
	}
	for _, vlan := range n.hw.NICs { // all have the address of the public interface
		mac, err := net.ParseMAC(vlan.MAC)
		if err != nil {
			continue
		}
		if n.disproves(fault.MetalMAC) {
			mac[len(mac)-1] ^= 0xff
		}
		n.publishLink("eth0", 8, mac, nethelpers.LinkEther, nethelpers.OperStateUp)
	}
}
