package estate

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
)

func withPools(pools ...Pool) *Estate {
	return &Estate{Name: "x", Scaleway: Scaleway{Zones: []string{"fr-par-1"}}, Talos: Talos{Version: "v1.14.1", Extensions: []string{"siderolabs/zfs"}},
		Network:      Network{Mode: ModePrivate, CIDR: Prefix{netip.MustParsePrefix("172.16.0.0/22")}},
		ControlPlane: ControlPlane{Count: 1, Type: "PLAY2-NANO"}, Pools: pools}
}

func TestEachListOfExtensionsHasOneDisk(t *testing.T) {
	e := withPools(
		Pool{Name: "same", Count: 1, Type: "PLAY2-NANO", Extensions: []string{"siderolabs/zfs"}},
		Pool{Name: "box", MaxCount: 2, Type: "PLAY2-NANO", Extensions: []string{GVisorExtension}},
		Pool{Name: "big", Count: 1, Type: "PLAY2-MICRO", Extensions: []string{GVisorExtension, "siderolabs/zfs"}},
		Pool{Name: "metal", Count: 1, Type: "EM-A116X-SSD", Metal: &Metal{}, Extensions: []string{KataExtension}})
	disks := e.Disks()
	if len(disks) != 2 || !slices.Equal(disks[0].Extensions, e.Talos.Extensions) ||
		!slices.Equal(disks[1].Extensions, []string{"siderolabs/zfs", GVisorExtension}) {
		t.Fatalf("%+v", disks)
	}
	if got := e.PoolsWith(GVisorExtension); !slices.Equal(got, []string{"box", "big"}) || e.Has(ControlPlanePool, GVisorExtension) {
		t.Errorf("gVisor is on %v", got)
	}
	if labels := e.ExtraNodes()[0].Labels; labels["extensions.bastide/gvisor"] != "true" { // the autoscaler's template has these
		t.Errorf("a node of the autoscaler has the labels %v", labels)
	}
}

func TestFirstBootFirewallFollowsTheGateway(t *testing.T) {
	e := withPools()
	e.Talos.FirstBootFirewall = new(false)
	open := e.Disks()[0]
	e.Talos.FirstBootFirewall = nil
	for want, door := range map[string]netip.Addr{"172.16.0.2/32": {}, "172.16.1.9/32": netip.MustParseAddr("172.16.1.9")} {
		disk := e.With(Roster{Door: door}).Disks()[0]
		if !strings.Contains(disk.FirstConfig, want) || disk.SchematicID() == open.SchematicID() {
			t.Errorf("want %s in %s", want, disk.Schematic())
		}
		if WithoutFirstConfig(disk.SchematicID(), string(disk.Schematic())) != open.SchematicID() {
			t.Error("the firewall would be a reason to upgrade")
		}
	}
	e.Network.Mode = ModePublic
	if e.Disks()[0].SchematicID() != open.SchematicID() {
		t.Error("a public estate has another image")
	}
}
