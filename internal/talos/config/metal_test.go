package config

import (
	"fmt"
	"maps"
	"net/netip"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"

	"bastide/internal/estate"
	"bastide/internal/estate/cilium"
	"bastide/internal/outcome"
	"bastide/internal/sim/program"
	"bastide/internal/talos/talostest"
	"bastide/internal/tier"
)

// publicEstate has a worker on Elastic Metal, which serves the edge.
func publicEstate(t *testing.T) (*estate.Estate, Addresses) {
	t.Helper()
	e := talostest.Estate(t)
	e.Network.Mode, e.Network.CIDR = estate.ModePublic, estate.Prefix{}
	e.Admin.CIDRs = []estate.Prefix{talostest.Prefix("198.51.100.7/32")}
	e.Pools = append(e.Pools, estate.Pool{Name: "edge", Count: 1, Type: "EM-A116X-SSD", Metal: &estate.Metal{Disk: estate.MetalDisk{MinSize: 100 * estate.GB}}})
	e.Edge.Pools = []string{"edge"}
	a := Addresses{Name: e.EndpointName(), Nodes: map[string]netip.Addr{}, Instances: map[string]string{"staging-edge-1": "scaleway://baremetal/fr-par-1/id"}}
	for i, n := range e.Nodes() {
		a.Nodes[n.Name] = netip.AddrFrom4([4]byte{203, 0, 113, byte(i + 1)})
	}
	return e, a
}

// On metal, a configuration has to name a disk to install to. talosctl is the witness for the older
// form, and the library, which rendering asks, for both.
func TestMetalNodes(t *testing.T) {
	for version, kubernetes := range versions {
		e, a := publicEstate(t)
		e.Talos.Version, e.Kubernetes.Version = version, kubernetes
		r, err := NewRenderer(e, talostest.Bundle(t))
		if err != nil {
			t.Fatal(err)
		}
		c, err := r.Node(talostest.Node(e, "staging-edge-1"), a)
		if err != nil {
			t.Fatalf("%s: %v", version, err)
		}
		m := c.older.RawV1Alpha1().MachineConfig
		if match, err := m.MachineInstall.DiskMatchExpression(); err != nil || match == nil {
			t.Errorf("%s: the disk selector is %v, %v", version, match, err)
		}
		if m.MachineNodeLabels[cilium.PoolLabel] != "edge" {
			t.Errorf("%s: Cilium's policy for the pool finds no node: %v", version, m.MachineNodeLabels)
		}
		if id := m.MachineKubelet.KubeletExtraArgs.ToMap()["provider-id"]; fmt.Sprint(id) != "[scaleway://baremetal/fr-par-1/id]" {
			t.Errorf("%s: the provider ID is %v", version, id)
		}
		without := c.provider.Clone()
		without.RawV1Alpha1().MachineConfig.MachineInstall = &v1alpha1.InstallConfig{InstallImage: m.MachineInstall.InstallImage}
		if _, err := validate(without, metalMode{}); err == nil || !strings.Contains(err.Error(), "install disk") {
			t.Errorf("%s: without a disk: %v", version, err)
		}
		if !tier.Soak || e.Talos.Documents() {
			continue // only the soak tier has talosctl, which is of the older form
		}
		talostest.Write(t, e, "edge.yaml", string(c.bytes))
		out, err := exec.Command(program.Need(t, "talosctl"), "validate", "--mode", "metal", "--strict", "--config", filepath.Join(e.Dir, "edge.yaml")).CombinedOutput()
		if err != nil {
			t.Errorf("%s: %v\n%s", version, err, out)
		}
	}
}

// No security group protects Elastic Metal, so Talos filters there, and only there.
func TestMetalNodesFilterPublicTraffic(t *testing.T) {
	e, a := publicEstate(t)
	r, err := NewRenderer(e, talostest.Bundle(t))
	if err != nil {
		t.Fatal(err)
	}
	open := map[string]string{}
	for _, name := range []string{"staging-edge-1", "staging-system-1"} {
		c, err := r.Node(talostest.Node(e, name), a)
		if err != nil {
			t.Fatal(err)
		}
		for _, rule := range c.provider.NetworkRules().Rules() {
			open[fmt.Sprint(name, " ", rule.PortRanges()[0][0])] = strings.Trim(fmt.Sprint(rule.Subnets()), "[]")
		}
	}
	const voters = "203.0.113.1/32 203.0.113.2/32 203.0.113.3/32"
	for port, want := range map[string]string{
		"edge-1 50000": "198.51.100.7/32 " + voters, "edge-1 443": "0.0.0.0/0", "edge-1 10250": "203.0.113.1/32 10.244.0.0/16 203.0.113.2/32 203.0.113.3/32 " +
			"203.0.113.4/32 203.0.113.5/32 203.0.113.6/32",
		"edge-1 6443": "", "edge-1 2379": "", "system-1 50000": "",
	} {
		if got := open["staging-"+port]; got != want {
			t.Errorf("%s is open to %q, want %q", port, got, want)
		}
	}
	// A patch may not open what the table closes.
	e.Talos.Patches.Workers = []string{talostest.Write(t, e, "open.yaml", "apiVersion: v1alpha1\nkind: NetworkRuleConfig\nname: ssh\n"+
		"portSelector: {ports: [22], protocol: tcp}\ningress: [{subnet: 0.0.0.0/0}]\n")}
	if r, err = NewRenderer(e, talostest.Bundle(t)); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Node(talostest.Node(e, "staging-edge-1"), a); err == nil || !strings.Contains(err.Error(), "wider than") {
		t.Errorf("port 22 open to everybody: %v", err)
	}
}

// A new node changes the firewall of each metal node, so that is rendered again. While the new node
// has no address, nobody knows that configuration.
func TestMetalNodesLetNewNodesIn(t *testing.T) {
	e, a := publicEstate(t)
	r, err := NewRenderer(e, talostest.Bundle(t))
	if err != nil {
		t.Fatal(err)
	}
	edge := talostest.Node(e, "staging-edge-1")
	before, err := r.Node(edge, a)
	if err != nil {
		t.Fatal(err)
	}
	a.Nodes = maps.Clone(a.Nodes)
	a.Nodes["staging-system-1"] = netip.MustParseAddr("203.0.113.99")
	if after, err := r.Node(edge, a); err != nil || after.Digest == before.Digest {
		t.Errorf("%v, %v", after, err)
	}
	a.Nodes["staging-system-1"] = netip.Addr{}
	if _, err := r.Node(edge, a); outcome.CodeOf(err) != outcome.Unknown {
		t.Errorf("%v", err)
	}
}

// In a private estate, the node is in the private network by a VLAN on its public interface. It keeps DHCP
// there, and all that nodes say to each other goes through the VLAN.
func TestMetalNodesInAPrivateNetwork(t *testing.T) {
	for version, kubernetes := range versions {
		e := talostest.Estate(t)
		on := true
		e.Talos.Version, e.Kubernetes.Version, e.Addons.CloudController.Enabled = version, kubernetes, &on
		e.Pools = append(e.Pools, estate.Pool{Name: "edge", Count: 1, Type: "EM-A116X-SSD", Metal: &estate.Metal{Disk: estate.MetalDisk{MinSize: 100 * estate.GB}}})
		r, err := NewRenderer(e, talostest.Bundle(t))
		if err != nil {
			t.Fatal(err)
		}
		a := testAddresses(e)
		edge := talostest.Node(e, "staging-edge-1")
		if _, err := r.Node(edge, a); outcome.CodeOf(err) != outcome.Unknown {
			t.Errorf("%s: without its VLAN: %v", version, err)
		}
		a.VLANs = map[string]VLAN{"staging-edge-1": {1782, "b4:83:51:0f:6b:bc", netip.MustParseAddr("203.0.113.9")}}
		c, err := r.Node(edge, a)
		if err != nil {
			t.Fatalf("%s: %v", version, err)
		}
		own := c.provider.Machine().Network().Devices()
		if len(own) != 1 || !own[0].DHCP() || len(own[0].Vlans()) != 1 || own[0].Vlans()[0].ID() != 1782 ||
			own[0].Vlans()[0].Addresses()[0] != a.Nodes["staging-edge-1"].String()+"/22" || !c.provider.RunDefaultDHCPOperators() {
			t.Errorf("%s: its interfaces are %+v", version, own)
		}
		if got := c.Labelling().Labels[publicAddress]; got != "203.0.113.9" {
			t.Errorf("%s: the cloud controller would look for %q", version, got)
		}
		for _, rule := range c.provider.NetworkRules().Rules() {
			for _, from := range rule.Subnets() {
				if !from.Addr().IsPrivate() && from.String() != "100.64.0.0/10" {
					t.Errorf("%s: %v is open to %s", version, rule.PortRanges(), from)
				}
			}
		}
		if !tier.Soak || e.Talos.Documents() {
			continue // only the soak tier has talosctl, which is of the older form
		}
		talostest.Write(t, e, "edge.yaml", string(c.bytes))
		out, err := exec.Command(program.Need(t, "talosctl"), "validate", "--mode", "metal", "--strict", "--config", filepath.Join(e.Dir, "edge.yaml")).CombinedOutput()
		if err != nil {
			t.Errorf("%s: %v\n%s", version, err, out)
		}
	}
}
