package config

import (
	"slices"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"

	"bastide/internal/talos/talostest"
)

func TestThePrivateRouteComesFirstOnlyIfTheFileSaysSo(t *testing.T) {
	const own = "machine: {network: {interfaces: [{interface: eth1, dhcp: true, dhcpOptions: {routeMetric: 100}}]}}\n"
	for version, kubernetes := range versions {
		for field, want := range map[bool][]uint32{false: {100}, true: {privateMetric, 100}} {
			e := talostest.Estate(t)
			e.Talos.Version = version
			e.Kubernetes.Version = kubernetes
			e.Network.PreferPrivateRoute = new(field)
			e.Talos.Patches.All = append(e.Talos.Patches.All, talostest.Write(t, e, "own.yaml", own))

			c, err := render(t, e, "staging-system-1")
			if err != nil {
				t.Fatal(err)
			}
			loaded, err := configloader.NewFromBytes(c.Bytes())
			if err != nil {
				t.Fatal(err)
			}

			var metrics []uint32
			for _, d := range loaded.Machine().Network().Devices() {
				metrics = append(metrics, d.DHCPOptions().RouteMetric())
			}
			if !slices.Equal(metrics, want) || !loaded.RunDefaultDHCPOperators() {
				t.Errorf("%s with preferPrivateRoute: %t has the metrics %v, want %v and DHCP elsewhere", version, field, metrics, want)
			}
		}
	}
}
