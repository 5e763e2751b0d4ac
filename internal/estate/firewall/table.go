package firewall

import (
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/estate"
	"bastide/internal/estate/cilium"
)

const (
	tcp  = "tcp"
	udp  = "udp"
	icmp = "icmp"

	etcdPeerPort  = constants.EtcdClientPort + 1
	vxlanPort     = 4789 // of the flannel that Talos deploys; flannel's own default is another
	firstNodePort = 30000
	lastNodePort  = 32767
)

// row is a line of the table.
type row struct {
	name, protocol string
	first, last    int
	from           []party
	pods           bool
}

// table lists the openings of a pool's nodes.
func table(e *estate.Estate, pool string) []row {
	operators := []party{admins, controlPlane}
	metal := slices.ContainsFunc(e.Pools, func(p estate.Pool) bool { return p.Name == pool && p.Metal != nil })
	if len(OnDemand(e)) > 0 && !metal { // a security group opens it
		operators = []party{controlPlane}
	}
	rows := []row{
		// Talos's API. A control plane node passes talosctl's calls on to the node that they are for.
		{"apid", tcp, constants.ApidPort, constants.ApidPort, operators, false},
		// API servers ask kubelets for logs, metrics-server for measurements.
		{"kubelet", tcp, constants.KubeletPort, constants.KubeletPort, []party{nodes}, true},
	}
	rows = append(rows, networkPluginRows(e)...)
	if e.Addons.CloudController.On() && (pool != estate.ControlPlanePool || e.ControlPlane.Workloads) {
		// its load balancers lead to the ports of Services
		rows = append(rows, row{"node-ports", tcp, firstNodePort, lastNodePort, []party{balancer}, false})
	}
	if pool == estate.ControlPlanePool {
		rows = append(rows,
			// Each node gets the certificate of its Talos API here.
			row{"trustd", tcp, constants.TrustdPort, constants.TrustdPort, []party{nodes, balancer}, false},
			// Kubelets, and programs on each node by KubePrism, use the Kubernetes API too.
			row{"kube-apiserver", tcp, constants.DefaultControlPlanePort, constants.DefaultControlPlanePort,
				[]party{admins, users, nodes, balancer}, true},
			row{"etcd", tcp, constants.EtcdClientPort, etcdPeerPort, []party{controlPlane}, false},
		)
	}
	// To find the largest packet that passes, and to see whether a node is there.
	rows = append(rows, row{"ping", icmp, 0, 0, []party{admins, nodes}, false})
	switch {
	case e.Public() && e.Edge.On(pool):
		rows = append(rows, row{"http", tcp, 80, 80, []party{world}, false}, row{"https", tcp, 443, 443, []party{world}, false})
	case !e.Public() && e.CiliumGateways():
		// Cilium hands what a pod sends to a Gateway's address to the proxy of the pod's own node
		rows = append(rows, row{"gateway-http", tcp, 80, 80, []party{pods}, true},
			row{"gateway-https", tcp, 443, 443, []party{pods}, true})
	}
	return rows
}

// networkPluginRows returns the ports that the network plug-in, flannel or Cilium, uses between nodes.
func networkPluginRows(e *estate.Estate) []row {
	if !e.Addons.Cilium.On() {
		return []row{{"vxlan", udp, vxlanPort, vxlanPort, []party{nodes}, false}}
	}
	var rows []row
	for _, o := range cilium.Openings(e) {
		rows = append(rows, row{"cilium-" + o.Name, o.Protocol, int(o.First), int(o.Last), []party{nodes}, o.Pods})
	}
	return rows
}
