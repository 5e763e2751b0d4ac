package config

import (
	"reflect"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
)

const (
	// privateMACs matches the interfaces of Instances in private networks. An exact address would change with the
	// interface. If nothing matches, Talos logs a warning and keeps its defaults.
	privateMACs = "02:00:00:*"
	// privateMetric is lower than the 1024 that Talos gives to the routes of all other leases.
	privateMetric = 512
)

// preferPrivateRoute ranks the routes of the private network first. Its entry precedes those of patches, so that theirs
// win. The newer documents about links would switch DHCP off on all other interfaces.
func preferPrivateRoute(m *v1alpha1.MachineConfig) {
	if m.MachineNetwork == nil {
		m.MachineNetwork = &v1alpha1.NetworkConfig{}
	}

	selector := &v1alpha1.NetworkDeviceSelector{NetworkDeviceHardwareAddress: privateMACs}
	selector.NetworkDevicePhysical = new(true)
	private := &v1alpha1.Device{DeviceSelector: selector, DeviceDHCP: new(true),
		DeviceDHCPOptions: &v1alpha1.DHCPOptions{DHCPRouteMetric: privateMetric}}
	m.MachineNetwork.NetworkInterfaces = slices.Insert(m.MachineNetwork.NetworkInterfaces, 0, private)
}

// privateRoutes counts the entries of preferPrivateRoute. A patch can have the same one.
func privateRoutes(p config.Provider) (n int) {
	raw := p.RawV1Alpha1()
	if raw == nil || raw.MachineConfig == nil || raw.MachineConfig.MachineNetwork == nil {
		return 0
	}

	for _, d := range raw.MachineConfig.MachineNetwork.NetworkInterfaces {
		private := d.DeviceSelector != nil && d.DeviceSelector.NetworkDeviceHardwareAddress == privateMACs
		if private && d.DeviceDHCPOptions != nil && d.DeviceDHCPOptions.DHCPRouteMetric == privateMetric {
			n++
		}
	}
	return n
}

// keepRoute removes the entry of preferPrivateRoute for a node that lacks it, because it would ask for a new lease.
func keepRoute(want, have config.Provider) (kept config.Provider, changed bool, err error) {
	if privateRoutes(want) <= privateRoutes(have) {
		return want, false, nil
	}

	kept = want.Clone()
	m := kept.RawV1Alpha1().MachineConfig
	m.MachineNetwork.NetworkInterfaces = append(v1alpha1.NetworkDeviceList(nil), m.MachineNetwork.NetworkInterfaces[1:]...)
	if reflect.ValueOf(*m.MachineNetwork).IsZero() {
		m.MachineNetwork = nil
	}
	return kept, true, nil
}
