package estate

import (
	"slices"

	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
)

const controlPlaneTaint = "node-role.kubernetes.io/control-plane"

// ApplicationNodes returns the nodes that can run applications: all workers, and the control plane nodes that the file
// or its patches open to them. A worker's taints do not count, because the applications of its pool tolerate them.
func (e *Estate) ApplicationNodes() []Node {
	p := e.Talos.Patches
	shared := e.schedulesAfter(e.ControlPlane.Workloads, slices.Concat(p.All, p.ControlPlane))
	return slices.DeleteFunc(e.Nodes(), func(n Node) bool {
		return n.IsControlPlane() && !e.schedulesAfter(shared, slices.Concat(p.Pools[n.Pool], p.Nodes[n.Name]))
	})
}

// ControlPlaneRunsApplications reports whether one of those nodes belongs to the control plane.
func (e *Estate) ControlPlaneRunsApplications() bool {
	return slices.ContainsFunc(e.ApplicationNodes(), Node.IsControlPlane)
}

// IsControlPlane reports whether the node runs etcd and the Kubernetes API.
func (n Node) IsControlPlane() bool { return n.Role == RoleControlPlane }

// KeepsPodsAway reports whether a pod needs a toleration for the taints of the node's pool.
func (n Node) KeepsPodsAway() bool { return Pool{Taints: n.Taints}.keepsPodsAway() }

// schedulesAfter reports whether control plane nodes may run applications after the patches. allowed is the setting
// before them. It ignores invalid patches, which rendering refuses.
func (e *Estate) schedulesAfter(allowed bool, patches []string) bool {
	keys := []string{"allowSchedulingOnControlPlanes"}
	if e.Talos.Documents() {
		keys = slices.Insert(keys, 0, "allowSchedulingOnMasters") // read first, so that the other key wins
	}
	for _, name := range patches {
		text, _ := input.ReadFile(e.Path(name), maxNamedFile)
		docs, _ := input.Documents(text)
		for _, doc := range docs {
			root := doc.Content[0]
			for _, key := range keys {
				if value := valueAt(root, "cluster", key); value != nil && value.Decode(&allowed) != nil {
					allowed = false // the patch deletes the key
				}
			}
			if kind := valueAt(root, "kind"); kind == nil || kind.Value != "KubeNodeConfig" {
				continue
			}
			if taint := valueAt(root, "taints", controlPlaneTaint); taint != nil {
				allowed = taint.Kind == yaml.MappingNode || taint.Value == "PreferNoSchedule"
			} else if valueAt(root, "taints", "$patch") != nil {
				allowed = true
			}
		}
	}
	return allowed
}
