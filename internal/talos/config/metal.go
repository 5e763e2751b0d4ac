package config

import (
	"fmt"
	"maps"
	"net/netip"

	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	"go.yaml.in/yaml/v4"
	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll/once"
)

// cloudMode is how Talos validates on a platform with ready-made disks.
type cloudMode struct{}

func (cloudMode) String() string        { return "cloud" }
func (cloudMode) RequiresInstall() bool { return false }
func (cloudMode) InContainer() bool     { return false }

type metalMode struct{ cloudMode }

func (metalMode) String() string        { return "metal" }
func (metalMode) RequiresInstall() bool { return true }

// installDisk names the disk for Talos by its size. Talos 1.14 has a document for it, but takes no
// machine.install beside it, and upgrades need the image there.
func installDisk(c *v1alpha1.MachineConfig, least estate.Size) error {
	parsed := parseDiskSelector(least)
	c.MachineInstall.InstallDisk = ""
	c.MachineInstall.InstallDiskSelector = parsed.selector.DeepCopy()
	return parsed.err
}

type parsedDiskSelector struct {
	selector v1alpha1.InstallDiskSelector
	err      error
}

// parseDiskSelector returns the selector for disks of at least one size. Talos's library can only make one from YAML.
var parseDiskSelector = once.PerKey(func(least estate.Size) (parsed parsedDiskSelector) {
	parsed.err = yaml.Unmarshal(fmt.Appendf(nil, "size: '>= %s'", least), &parsed.selector)
	return parsed
})

// VLAN is how a server of Elastic Metal is in the private network. Scaleway assigns all of it.
type VLAN struct {
	ID     int
	MAC    string     // of the interface, which has public traffic too
	Public netip.Addr // its address there
}

// tagged says whether a node is in the private network by a VLAN.
func (r *Renderer) tagged(n estate.Node) bool { return n.Metal != nil && !r.estate.Public() }

func vlansOf(e *estate.Estate, known plan.Known) map[string]VLAN {
	out := map[string]VLAN{}
	for _, n := range e.Nodes() {
		server, _ := known.Get(blueprint.ID(blueprint.KindMetalServer, n.Name))
		nic, _ := known.Get(blueprint.ID(blueprint.KindPrivateNIC, n.Name))
		if spec, joined := nic.Spec.(blueprint.PrivateNIC); joined && spec.VLAN > 0 && spec.MAC != "" {
			out[n.Name] = VLAN{spec.VLAN, spec.MAC, blueprint.AddressIn(server.Spec)}
		}
	}
	return out
}

// publicAddress is a label for Scaleway's cloud controller. It knows no private address of Elastic Metal, and
// would never let pods run there. With the label, it takes this public one, leaves the others to the kubelet,
// and sets no labels itself (its servers.go, v0.36.2).
const publicAddress = "k8s.scw.cloud/node-public-ip"

// wiring adds a VLAN to the configuration of a node. It is nil for nodes without one.
type wiring struct {
	VLAN
	address netip.Prefix
	labels  map[string]string
}

func (r *Renderer) wiring(n estate.Node, a Addresses) *wiring {
	if !r.tagged(n) {
		return nil
	}
	w := &wiring{VLAN: a.VLANs[n.Name], address: netip.PrefixFrom(a.Nodes[n.Name], r.estate.Network.CIDR.Bits())}
	if r.estate.Addons.CloudController.On() {
		w.labels = map[string]string{publicAddress: w.Public.String(), core.LabelTopologyZone: n.Zone,
			core.LabelTopologyRegion: r.estate.Scaleway.Region, core.LabelInstanceTypeStable: n.Type}
	}
	return w
}

// link adds the VLAN to the interface and keeps DHCP there, for the public address. The newer documents
// about links would switch DHCP off on all others.
func (w *wiring) link(m *v1alpha1.MachineConfig) {
	if w == nil {
		return
	}
	if m.MachineNetwork == nil {
		m.MachineNetwork = &v1alpha1.NetworkConfig{}
	}
	yes := true // the VLAN has the same MAC address, and is not physical
	m.MachineNetwork.NetworkInterfaces = append(m.MachineNetwork.NetworkInterfaces, &v1alpha1.Device{
		DeviceSelector: &v1alpha1.NetworkDeviceSelector{NetworkDeviceHardwareAddress: w.MAC, NetworkDevicePhysical: &yes},
		DeviceDHCP:     &yes,
		DeviceVlans:    v1alpha1.VlanList{{VlanID: uint16(w.ID), VlanAddresses: []string{w.address.String()}}},
	})
}

func (w *wiring) label(labels *map[string]string) {
	if w != nil {
		maps.Copy(*labels, w.labels)
	}
}
