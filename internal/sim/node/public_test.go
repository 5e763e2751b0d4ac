package node_test

import (
	"crypto/rand"
	"net/netip"
	"testing"

	machinetype "github.com/siderolabs/talos/pkg/machinery/config/machine"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/hardware"
)

// publicMachine has no private network, only an address of this machine.
func publicMachine(name string, at netip.Addr, group *hardware.SecurityGroup) hardware.Machine {
	m := hardwareOf(name, "172.16.0.11")
	m.NICs, m.PublicIPs, m.Group = nil, []netip.Addr{at}, group
	return m
}

// admitting drops everything but TCP from some addresses to some ports.
func admitting(rules map[[2]int][]netip.Addr) *hardware.SecurityGroup {
	g := &hardware.SecurityGroup{Drop: true}
	for ports, all := range rules {
		for _, a := range all {
			g.Rules = append(g.Rules, hardware.SecurityRule{From: netip.PrefixFrom(a, 32), First: ports[0], Last: ports[1]})
		}
	}
	return g
}

// A server of Elastic Metal accepts its first configuration and loses it with its power. With one that names its
// VLAN, it answers in the private network.
func TestAFirstConfigurationIsLost(t *testing.T) {
	t.Parallel()
	r := newRegion(t, nil)
	address := [4]byte{127, 54}
	_, _ = rand.Read(address[2:])
	m := publicMachine("edge-01", netip.AddrFrom4(address), nil)
	m.NoMetadata, m.Volumes[0].Image.Platform = true, "metal"
	raw := r.machineConfig(machinetype.TypeControlPlane, func(c *v1alpha1.Config) {
		c.MachineConfig.MachineNetwork = &v1alpha1.NetworkConfig{NetworkInterfaces: v1alpha1.NetworkDeviceList{{
			DeviceSelector: &v1alpha1.NetworkDeviceSelector{NetworkDeviceHardwareAddress: "b4:83:51:0f:6b:bc"},
			DeviceVlans:    v1alpha1.VlanList{{VlanID: 1782, VlanAddresses: []string{"172.16.0.9/22"}}}}}}
	})
	nic := hardware.NIC{MAC: "B4:83:51:0F:6B:BC", NetworkID: "private", Address: netip.MustParsePrefix("172.16.0.9/22"), VLAN: 1782}
	r.apply2(m, raw)
	r.configured(r.talos(addressOf(m)))
	r.event("edge-01", "forget-after-reboot", map[string]any{"what": "state"})
	r.event("edge-01", "reboot", nil)
	r.farm.Join(m.ServerID, []hardware.NIC{nic})
	r.apply(addressOf(m), raw) // it waits for the maintenance API
	r.configured(r.talos(addressOf(m)))
	knock := func(want string) {
		if got := knockAt(t.Context(), r.fabric, nic.NetworkID, netip.MustParseAddr("172.16.0.2"), nic.Address.Addr(), 50000, want); got != want {
			t.Errorf("VLAN %d: %s, want %s", nic.VLAN, got, want)
		}
	}
	knock("open")
	nic.VLAN++
	r.farm.Join(m.ServerID, []hardware.NIC{nic})
	knock("silence")
}

// While a server of Elastic Metal has no configuration, the firewall in its image is in force.
func TestAnImageHasAFirewall(t *testing.T) {
	t.Parallel()
	r := newRegion(t, nil)
	address := [4]byte{127, 54}
	_, _ = rand.Read(address[2:])
	m := publicMachine("edge-01", netip.AddrFrom4(address), nil)
	m.NoMetadata, m.Volumes[0].Image.Text = true, `
customization:
  embeddedMachineConfiguration: |
    apiVersion: v1alpha1
    kind: NetworkDefaultActionConfig
    ingress: block
    ---
    apiVersion: v1alpha1
    kind: NetworkRuleConfig
    name: apid
    portSelector: {ports: [50000], protocol: tcp}
    ingress: [{subnet: 198.51.100.7/32}]`
	knock := func(from netip.Addr, want string) {
		t.Helper()
		if got := knockAt(t.Context(), r.fabric, fabric.Public, from, m.PublicIPs[0], 50000, want); got != want {
			t.Errorf("from %s: %s, want %s", from, got, want)
		}
	}
	r.waitMaintenance(m)
	knock(fabric.Operator, "open")
	knock(m.PublicIPs[0].Next(), "silence")
	r.apply(addressOf(m), r.machineConfig(machinetype.TypeControlPlane, nil))
	r.configured(r.talos(addressOf(m)))
	knock(m.PublicIPs[0].Next(), "open")
}
