package estate

import (
	"slices"

	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
)

const controlPlaneTaint = "node-role.kubernetes.io/control-plane"

// controlPlaneSchedules says whether the file or its patches let a control plane node run applications.
func (e *Estate) controlPlaneSchedules() bool {
	p := e.Talos.Patches
	shared := e.schedulesAfter(e.ControlPlane.Workloads, slices.Concat(p.All, p.ControlPlane))
	return slices.ContainsFunc(e.Nodes(), func(n Node) bool {
		return n.Role == RoleControlPlane && e.schedulesAfter(shared, slices.Concat(p.Pools[n.Pool], p.Nodes[n.Name]))
	})
}

// schedulesAfter follows that setting through patches. It passes over wrong ones, which rendering refuses.
func (e *Estate) schedulesAfter(allowed bool, patches []string) bool {
	keys := []string{"allowSchedulingOnControlPlanes"}
	if e.Talos.Documents() {
		keys = slices.Insert(keys, 0, "allowSchedulingOnMasters") // the weaker one
	}
	for _, name := range patches {
		text, _ := input.ReadFile(e.Path(name), maxNamedFile)
		docs, _ := input.Documents(text)
		for _, doc := range docs {
			root := doc.Content[0]
			for _, key := range keys {
				if value := valueUnder(root, "cluster", key); value != nil && value.Decode(&allowed) != nil {
					allowed = false // it is deleted
				}
			}
			if kind := valueUnder(root, "kind"); kind == nil || kind.Value != "KubeNodeConfig" {
				continue
			}
			if taint := valueUnder(root, "taints", controlPlaneTaint); taint != nil {
				allowed = taint.Kind == yaml.MappingNode || taint.Value == "PreferNoSchedule"
			} else if valueUnder(root, "taints", "$patch") != nil {
				allowed = true
			}
		}
	}
	return allowed
}

// valueUnder is the value under a path of keys; nil if there is none.
func valueUnder(node *yaml.Node, keys ...string) *yaml.Node {
	if len(keys) == 0 {
		return node
	}
	for i := 0; node.Kind == yaml.MappingNode && i+1 < len(node.Content); i += 2 {
		if node.Content[i].Value == keys[0] {
			return valueUnder(node.Content[i+1], keys[1:]...)
		}
	}
	return nil
}
