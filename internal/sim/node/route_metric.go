package node

import (
	"cmp"
	"path"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/resources/network"

	"bastide/internal/sim/fault"
	"bastide/internal/sim/hardware"
)

// routeMetric returns the metric of the routes in an interface's DHCP lease. As in Talos, the last entry wins.
func routeMetric(cfg config.Provider, nic hardware.NIC) uint32 {
	metric := uint32(network.DefaultRouteMetric)
	if cfg == nil || cfg.Machine() == nil {
		return metric
	}

	for _, d := range cfg.Machine().Network().Devices() {
		if d.Selector() == nil || !d.DHCP() {
			continue
		}
		if selected, _ := path.Match(d.Selector().HardwareAddress(), strings.ToLower(nic.MAC)); selected {
			metric = cmp.Or(d.DHCPOptions().RouteMetric(), network.DefaultRouteMetric)
		}
	}
	return metric
}

// losesToSecondRoute reports whether an Instance sends its traffic to a default route that leads nowhere.
func losesToSecondRoute(n *node, nic hardware.NIC) bool {
	return !n.hw.NoMetadata && n.disproves(fault.OneLease) && routeMetric(n.config(), nic) >= network.DefaultRouteMetric
}
