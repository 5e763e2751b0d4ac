package estate

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/constants"
)

// DiskOf is what the disk image of a new Instance contains.
func (e *Estate) DiskOf(n Node) Talos {
	t := e.ImageOf(n)
	t.Arch = n.Arch()
	return t
}

// Disks returns the distinct disk images that the Instances need, in the order of the nodes. The control plane's
// image is the first.
func (e *Estate) Disks() []Talos {
	var out []Talos
	for _, n := range e.PossibleNodes() {
		if n.Metal != nil {
			continue
		}
		if t := e.DiskOf(n); !slices.ContainsFunc(out, t.SameDisk) {
			out = append(out, t)
		}
	}
	return out
}

// SameDisk says whether two disk images of one estate are the same.
func (t Talos) SameDisk(other Talos) bool {
	return t.Arch == other.Arch && slices.Equal(t.Extensions, other.Extensions)
}

// ImageOf returns the Talos image to which a node is installed or upgraded. Only the image of an Instance can have
// the firewall for the first boot; Elastic Metal gets its first configuration in another way.
func (e *Estate) ImageOf(n Node) Talos {
	t := e.Talos.For(n)
	if n.Metal == nil && e.GuardsFirstBoot() {
		t.FirstConfig = FirstBootFirewall(e.DoorAddress())
	}
	return t
}

// GuardsFirstBoot says whether the images of Instances have a firewall. In a public estate, security groups do that
// work.
func (e *Estate) GuardsFirstBoot() bool {
	return !isOff(e.Talos.FirstBootFirewall) && !e.Public() && e.Talos.Snapshot == ""
}

// DoorAddress returns the gateway's address in the private network, from which the bastion connects. bastide
// chooses that address, so it is known before the gateway exists: in a new estate it is the first one that Scaleway
// assigns.
func (e *Estate) DoorAddress() netip.Addr {
	if e.Door.IsValid() {
		return e.Door
	}
	return e.Network.CIDR.Masked().Addr().Next().Next()
}

// FirstBootFirewall admits one address to Talos's API. It cannot admit the whole private network, because pods have
// their nodes' addresses there. Talos enforces these documents in maintenance mode, and the node's own configuration
// replaces them. They are part of the schematic, so any other byte gives a new image.
func FirstBootFirewall(door netip.Addr) string {
	return fmt.Sprintf(`apiVersion: v1alpha1
kind: NetworkDefaultActionConfig
ingress: block
---
apiVersion: v1alpha1
kind: NetworkRuleConfig
name: bastide-apid
portSelector: {ports: [%d], protocol: tcp}
ingress: [{subnet: %s/32}]
`, constants.ApidPort, door)
}

// firstBootWarning warns if an estate with tenants would get the firewall for the first boot by default, but boots
// from talos.snapshot, which cannot have it.
func (e *Estate) firstBootWarning(warn func(path, what, why, hint string)) {
	if e.Tenants != nil && e.Talos.FirstBootFirewall == nil && !e.Public() && !e.GuardsFirstBoot() {
		warn("talos.snapshot", "has no firewall for the first boot",
			"only Cilium's policies keep tenants from configuring a new node",
			"remove it, and bastide builds an image with one; or write `firstBootFirewall: false` under talos")
	}
}

func (s *source) validateFirstBoot(e *Estate) {
	if is(e.Talos.FirstBootFirewall) && e.Talos.Snapshot != "" && !e.Public() {
		s.refuse("talos.firstBootFirewall", "does not go with talos.snapshot",
			"the firewall is part of the image that bastide builds",
			"remove one of the two; nodes that exist keep their disks")
	}
}
