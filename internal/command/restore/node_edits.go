package restore

import (
	"regexp"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/talos/snapshot"
)

// lostNodeEdits names, for the confirmation prompt, the labels and taints that were set by hand on nodes that will
// register again.
func lostNodeEdits(e *estate.Estate, etcd *Data, keys snapshot.Keys) []string {
	const text = "Nodes register again, so reapply any labels and taints that you set by hand"

	nodes, err := typedObjects(etcd.file, keys, isNodeKey)
	if err != nil {
		return []string{text}
	}

	var edited []string
	for _, o := range nodes {
		n, ok := o.(*core.Node)
		if !ok {
			continue
		}
		if edits := editsOf(e, n); len(edits) > 0 {
			edited = append(edited, n.Name+" ("+strings.Join(edits, ", ")+")")
		}
	}
	if len(edited) == 0 {
		return nil
	}

	slices.Sort(edited)
	return []string{text + ": " + strings.Join(edited, ", ")}
}

var controllerTaint = regexp.MustCompile(`kubernetes\.io/|cilium\.io/|ClusterAutoscaler$`)

// editsOf finds the labels that kubectl has set, and the taints that are neither from the file nor from a controller.
// Taints have no field manager of their own.
func editsOf(e *estate.Estate, n *core.Node) (edits []string) {
	for _, entry := range n.ManagedFields {
		for key, value := range n.Labels {
			if strings.HasPrefix(entry.Manager, "kubectl") && strings.Contains(entry.FieldsV1.GetRawString(), `"f:`+key+`"`) {
				edits = append(edits, key+"="+value)
			}
		}
	}

	for _, taint := range n.Spec.Taints {
		inFile := slices.ContainsFunc(e.Nodes(), func(node estate.Node) bool {
			return node.Name == n.Name &&
				slices.ContainsFunc(node.Taints, func(t estate.Taint) bool { return t.Key == taint.Key })
		})
		if !inFile && !controllerTaint.MatchString(taint.Key) {
			edits = append(edits, taint.ToString())
		}
	}

	slices.Sort(edits)
	return slices.Compact(edits)
}
