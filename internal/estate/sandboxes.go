package estate

import "slices"

// NodeLabels has the labels of the nodes that Kubernetes knows, by their names. Nil stands for the file alone.
type NodeLabels map[string]map[string]string

// OfPool returns the labels of each node of a pool.
func (l NodeLabels) OfPool(e *Estate, pool string) (all []map[string]string) {
	for name, labels := range l {
		if in, _, ok := e.ParseName(name); ok && in == pool {
			all = append(all, labels)
		}
	}
	return all
}

// SandboxPools names the pools on which a pod of a RuntimeClass, such as RuntimeKata, can start.
func SandboxPools(e *Estate, runtime string, live NodeLabels) (names []string) {
	for _, p := range poolsWithSandbox(e, runtime) {
		if p.most() > 0 && (runtime != RuntimeKata || hasKVM(e, p, live)) {
			names = append(names, p.Name)
		}
	}
	return names
}

// poolsWithSandbox returns the pools that have the extension of a RuntimeClass. A control plane that runs applications
// counts as a pool.
func poolsWithSandbox(e *Estate, runtime string) []Pool {
	extension := runtimeExtensions[runtime]
	pools := slices.DeleteFunc(slices.Clone(e.Pools), func(p Pool) bool { return !e.Has(p.Name, extension) })
	if e.Has(ControlPlanePool, extension) && e.ControlPlaneRunsApplications() {
		pools = append(pools, Pool{Name: ControlPlanePool, Count: e.ControlPlane.Count, Labels: e.ControlPlane.Labels})
	}
	return pools
}

// hasKVM believes the nodes of a pool before the file, because the scheduler does. A patch can label them too.
func hasKVM(e *Estate, p Pool, live NodeLabels) bool {
	if nodes := live.OfPool(e, p.Name); len(nodes) > 0 {
		return slices.ContainsFunc(nodes, saysKVM)
	}
	return saysKVM(p.Labels)
}

func saysKVM(labels map[string]string) bool { return labels[KVMLabel] == "yes" }
