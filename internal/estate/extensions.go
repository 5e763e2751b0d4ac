package estate

import (
	"maps"
	"path"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation"
)

// KataExtension brings Kata Containers to the nodes.
const KataExtension = "siderolabs/kata-containers"

// Of returns these settings of Talos with the extensions of a node's pool added.
func (t Talos) Of(n Node) Talos {
	for _, name := range n.Extensions {
		if !slices.Contains(t.Extensions, name) {
			t.Extensions = append(slices.Clip(t.Extensions), name)
		}
	}
	return t
}

// Lacks says whether a node has extensions that t does not have.
func (t Talos) Lacks(n Node) bool { return len(t.Of(n).Extensions) > len(t.Extensions) }

// ExtensionsOf lists all extensions that the nodes of a pool, or of ControlPlanePool, have.
func (e *Estate) ExtensionsOf(pool string) []string {
	for _, p := range e.Pools {
		if p.Name == pool {
			return e.Talos.Of(Node{Extensions: p.Extensions}).Extensions
		}
	}
	return e.Talos.Extensions
}

// Has says whether the nodes of a pool, or of ControlPlanePool, have an extension.
func (e *Estate) Has(pool, extension string) bool {
	return slices.Contains(e.ExtensionsOf(pool), extension)
}

// PoolsWith names the pools of workers that have an extension.
func (e *Estate) PoolsWith(extension string) []string {
	var names []string
	for _, p := range e.Pools {
		if e.Has(p.Name, extension) {
			names = append(names, p.Name)
		}
	}
	return names
}

// AnyPoolHas says whether the control plane or a pool has an extension.
func (e *Estate) AnyPoolHas(extension string) bool {
	return e.Has(ControlPlanePool, extension) || len(e.PoolsWith(extension)) > 0
}

// ExtensionLabel returns the label that is "true" on the nodes of a pool that lists the extension itself. Talos's
// own label would not do, because its value is the extension's version, which a selector cannot know.
func ExtensionLabel(extension string) string { return "extensions.bastide/" + path.Base(extension) }

// withExtensionLabels returns a pool's labels with an ExtensionLabel added for each of its own extensions.
func withExtensionLabels(labels map[string]string, extensions []string) map[string]string {
	if len(extensions) == 0 {
		return labels
	}
	out := map[string]string{}
	maps.Copy(out, labels)
	for _, name := range extensions {
		out[ExtensionLabel(name)] = "true"
	}
	return out
}

// NodesWith returns the labels that select the nodes with an extension. It returns nil if all nodes have it.
func (e *Estate) NodesWith(extension string) map[string]string {
	if slices.Contains(e.Talos.Extensions, extension) {
		return nil
	}
	return map[string]string{ExtensionLabel(extension): "true"}
}

func (s *source) validatePoolExtensions(path string, e *Estate, p *Pool) {
	before := len(s.problems)
	s.validateExtensions(path, p.Extensions)
	for i, name := range p.Extensions {
		if extensionName.MatchString(name) && len(validation.IsQualifiedName(ExtensionLabel(name))) > 0 {
			s.refuse(indexed(path, i), quoted(name)+" is too long",
				"it becomes a label of the nodes, which has at most 63 characters",
				"write it as the image factory lists it, such as siderolabs/gvisor")
		}
	}
	if e.Talos.Lacks(Node{Extensions: p.Extensions}) && len(s.problems) == before && e.Talos.Snapshot != "" &&
		!IsMetal(p.Type) {
		s.refuse(path, "does not go with talos.snapshot", "all Instances boot that one disk, and this pool needs its own",
			"remove talos.snapshot, and bastide builds an image for each; nodes that exist keep their disks")
	}
}
