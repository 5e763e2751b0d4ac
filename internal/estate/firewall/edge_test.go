package firewall

import (
	"net/netip"
	"testing"

	"bastide/internal/estate"
)

func TestOnlyPodsReachTheWebPortsOfPrivateNodes(t *testing.T) {
	e, at := public(t)
	e.Network.Mode = "private"
	e.Network.CIDR = estate.Prefix{Prefix: netip.MustParsePrefix("172.16.0.0/22")}
	for kindsOnly, want := range map[bool]string{true: "", false: "10.244.0.0/16"} { // only Cilium's proxy listens on nodes
		e.Addons.Gateway = estate.GatewayAPI{Enabled: new(true), KindsOnly: kindsOnly}
		for _, pool := range []string{"edge", estate.ControlPlanePool} {
			if open := opened(e, pool, at); open["tcp 80-80"] != want || open["tcp 443-443"] != want {
				t.Errorf("%s: %v, want 80 and 443 from %q", pool, open, want)
			}
		}
	}
}
