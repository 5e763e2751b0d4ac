package talos

import (
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/quorum"
)

// observeRemoved adds what Kubernetes knows of nodes that left the file: which must stay, and
// which have no server.
func (c *Cluster) observeRemoved(live *plan.Live, cloud plan.Live, health etcd.Health, known []kube.Node) {
	for _, k := range known {
		pool, index, ours := c.estate.ParseName(k.Name)
		id := blueprint.ID(blueprint.KindRemovedNode, k.Name)
		o, there := cloud.Steps[id]
		if _, asked := c.Reach.Node(k.Name); !ours || asked && !there { // with both, it is replaced
			continue
		}
		if !there {
			o = plan.Observed{Step: id, Status: "without a server", Settled: true,
				Spec: blueprint.RemovedNode{Node: k.Name, Pool: pool, Index: index}}
			o.Detail = plan.Notes("only its Kubernetes node is left")
		}
		o.Broken = c.indispensable(k, health)
		live.Steps[id] = o
	}
}

// indispensable says why bastide must not remove a node, whatever its tags say. A control plane node
// goes only by its own name: then it first leaves etcd.
func (c *Cluster) indispensable(k kube.Node, health etcd.Health) string {
	if pool, _, _ := c.estate.ParseName(k.Name); pool == estate.ControlPlanePool {
		return ""
	}
	if _, control := k.Object.Labels[constants.LabelNodeRoleControlPlane]; control {
		return "Kubernetes says that it is a control plane node, and its name is that of a worker"
	}
	if slices.ContainsFunc(health.Members, func(m quorum.Member) bool { return m.Name == k.Name }) {
		return "etcd has a member of that name"
	}
	return ""
}
