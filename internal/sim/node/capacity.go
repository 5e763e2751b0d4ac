package node

import (
	"maps"
	"strings"
	"sync"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"bastide/internal/sim/hardware"
)

// fillCapacity writes what the node has, and how much of it pods may request. Resources that others have added stay.
func (k *kubelet) fillCapacity(s *core.NodeStatus) {
	n := k.node
	drill := n.farm.drill()
	if drill != nil && s.NodeInfo.MachineID != n.hw.ServerID {
		n.farm.capacities.learn(n.hw, s.Capacity)
	}
	if s.Capacity == nil {
		s.Capacity = core.ResourceList{}
	}
	maps.Copy(s.Capacity, n.farm.capacities.of(n.hw))
	s.Capacity[core.ResourcePods] = *resource.NewQuantity(k.maxPods(), resource.DecimalSI)
	s.Capacity[core.ResourceEphemeralStorage] = *resource.NewQuantity(n.ephemeralSize(), resource.BinarySI)
	s.Allocatable = reservationsOf(k.specification().TypedSpec(), n.isControlPlane()).allocatable(s.Capacity)
	for name, amount := range s.Capacity {
		if drill != nil && !amount.IsZero() && (isHugePages(name) || strings.Contains(string(name), "/")) {
			drill.NodeResource(string(name))
		}
	}
}

func isHugePages(name core.ResourceName) bool {
	return strings.HasPrefix(string(name), core.ResourceHugePagesPrefix)
}

// realCapacities remembers what the restored nodes of a drill had reported. The zero value is ready.
type realCapacities struct {
	mu     sync.Mutex
	byName map[string]realCapacity // of a node or a pool
}

type realCapacity struct {
	server    hardware.Machine
	resources core.ResourceList
}

// nodeAndPool are the name of a server, with and without its number.
func nodeAndPool(hw hardware.Machine) []string {
	return []string{hw.Name, strings.TrimRight(hw.Name, "0123456789")}
}

// learn keeps the first report for a node and for its pool, unless that comes from a server of another size.
func (r *realCapacities) learn(hw hardware.Machine, reported core.ResourceList) {
	if memory := reported.Memory().Value(); memory < hw.RAMBytes*4/5 || memory > hw.RAMBytes*11/10 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byName == nil {
		r.byName = map[string]realCapacity{}
	}
	for _, name := range nodeAndPool(hw) {
		if _, known := r.byName[name]; !known {
			r.byName[name] = realCapacity{hw, reported.DeepCopy()}
		}
	}
}

// of is the capacity of a server. Without a report, it is that of the catalogue.
func (r *realCapacities) of(hw hardware.Machine) core.ResourceList {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, name := range nodeAndPool(hw) {
		if was, known := r.byName[name]; known {
			return was.on(hw)
		}
	}
	return cpuAndMemory(hw.CPUs, hw.RAMBytes)
}

// on carries a capacity over to a server. On another type, the kernel takes the same share of the memory.
func (c realCapacity) on(hw hardware.Machine) core.ResourceList {
	all := c.resources.DeepCopy()
	if hw.CommercialType == c.server.CommercialType {
		return all
	}
	share := float64(all.Memory().Value()) / float64(c.server.RAMBytes)
	maps.Copy(all, cpuAndMemory(hw.CPUs, int64(share*float64(hw.RAMBytes))))
	for name := range all {
		if strings.HasPrefix(string(name), "nvidia.com/") {
			all[name] = resource.Quantity{}
		}
	}
	return all
}

func cpuAndMemory(cpus int, bytes int64) core.ResourceList {
	return core.ResourceList{
		core.ResourceCPU:    *resource.NewQuantity(int64(cpus), resource.DecimalSI),
		core.ResourceMemory: *resource.NewQuantity(bytes, resource.BinarySI),
	}
}
