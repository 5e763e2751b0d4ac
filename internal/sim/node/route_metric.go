package node

import (
	"cmp"
	"net/netip"
	"path"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/nethelpers"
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

// publishLeasedRoute publishes the default route that an interface's DHCP lease asks for.
func publishLeasedRoute(n *node, link string, gateway netip.Addr, metric uint32) {
	id := network.RouteID(nethelpers.TableMain, nethelpers.FamilyInet4, netip.Prefix{}, gateway, metric, link)
	route := network.NewRouteSpec(network.ConfigNamespaceName, "dhcp4/"+link+"/"+id)
	*route.TypedSpec() = network.RouteSpecSpec{Family: nethelpers.FamilyInet4, Gateway: gateway, OutLinkName: link,
		Table: nethelpers.TableMain, Priority: metric, Type: nethelpers.TypeUnicast, Protocol: nethelpers.ProtocolBoot,
		ConfigLayer: network.ConfigOperator}
	n.put(route)
}

// losesToSecondRoute reports whether an Instance sends its traffic to a default route that leads nowhere.
func losesToSecondRoute(n *node, nic hardware.NIC) bool {
	return !n.hw.NoMetadata && n.disproves(fault.OneLease) && routeMetric(n.config(), nic) >= network.DefaultRouteMetric
}
