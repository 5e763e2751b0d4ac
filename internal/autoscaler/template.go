package autoscaler

import (
	"cmp"
	"maps"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"bastide/internal/estate"
)

// template estimates the Kubernetes node of a pool. The autoscaler needs it until it has seen a real one. The
// estimate is low, because a node that is too small for its pod would be bought again and again.
// It leaves out GPUs and the effects of Talos patches.
func template(n estate.Node) *core.Node {
	t := n.InstanceType()
	disk := n.Disk.Size - 4*estate.GiB // Talos's own partitions
	if n.Ephemeral != nil {
		disk = n.Ephemeral.Size
	}
	node := &core.Node{Status: core.NodeStatus{
		Capacity: resources(t.Cores*1000, t.Memory, disk),
		// The kernel takes a share of the memory, Talos reserves some of everything, and the kubelet keeps a margin.
		Allocatable: resources(t.Cores*1000-50, t.Memory*94/100-512*estate.MiB, disk*85/100),
		Conditions:  []core.NodeCondition{{Type: core.NodeReady, Status: core.ConditionTrue}},
	}}
	node.Name = n.Name
	node.Labels = map[string]string{
		core.LabelHostname: n.Name, core.LabelOSStable: "linux", core.LabelArchStable: cmp.Or(n.Arch(), "amd64"),
		core.LabelInstanceTypeStable: n.Type, core.LabelTopologyZone: n.Zone,
		"topology.csi.scaleway.com/zone": n.Zone, // volumes select their nodes by it
	}
	maps.Copy(node.Labels, n.Labels)
	for _, taint := range n.Taints {
		node.Spec.Taints = append(node.Spec.Taints, core.Taint{Key: taint.Key, Value: taint.Value, Effect: core.TaintEffect(taint.Effect)})
	}
	return node
}

func resources(milliCores int, memory, disk estate.Size) core.ResourceList {
	return core.ResourceList{
		core.ResourceCPU:              *resource.NewMilliQuantity(int64(milliCores), resource.DecimalSI),
		core.ResourceMemory:           *resource.NewQuantity(int64(memory), resource.BinarySI),
		core.ResourceEphemeralStorage: *resource.NewQuantity(int64(disk), resource.BinarySI),
		core.ResourcePods:             resource.MustParse("110"),
	}
}
