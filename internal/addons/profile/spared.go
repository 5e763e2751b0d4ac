package profile

import (
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// SparedNode is a node that the file lacks, and that a restore leaves running. It stays in the lists of servers and of
// kubelets, or it could neither mount volumes nor renew its certificate.
type SparedNode struct {
	Server    // without an ID for Elastic Metal
	Addresses []netip.Addr
}

// SparedNodes lists the nodes that have a server although the file lacks them, by name.
func SparedNodes(live plan.Live) (all []SparedNode) {
	for _, o := range live.Steps {
		if removed, is := o.Spec.(blueprint.RemovedNode); is && removed.Runs() {
			all = append(all, sparedNodeOf(removed))
		}
	}

	slices.SortFunc(all, func(a, b SparedNode) int { return strings.Compare(a.Node, b.Node) })
	return all
}

func sparedNodeOf(removed blueprint.RemovedNode) SparedNode {
	n := SparedNode{Server: Server{Node: removed.Node}}
	for _, part := range removed.Parts {
		if server, is := part.Spec.(blueprint.Server); is {
			n.ID = part.CloudID
			n.Zone = server.Zone
			n.Ephemeral = slices.Contains(server.Volumes, blueprint.ID(blueprint.KindVolume, n.Node+"-ephemeral"))
		}
		if at := blueprint.AddressIn(part.Spec); at.IsValid() {
			n.Addresses = append(n.Addresses, at)
		}
	}
	return n
}

// servers returns the Instances for the storage driver's list.
func (f Facts) servers() []Server {
	all := slices.Clone(f.Servers)
	for _, n := range f.Spared {
		if n.ID != "" {
			all = append(all, n.Server)
		}
	}
	return all
}

func (n SparedNode) kubelet() kubelet {
	names := []string{n.Node}
	for _, at := range n.Addresses {
		names = append(names, at.String())
	}
	return kubelet{n.Node, strings.Join(names, " ")}
}
