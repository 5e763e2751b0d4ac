package estate

import (
	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
)

// PullsThroughMirror reports whether a patch gives nodes a mirror of a registry, such as docker.io. It ignores
// invalid patches, which rendering refuses.
func (e *Estate) PullsThroughMirror(registry string) bool {
	for _, name := range e.PatchFiles() {
		text, _ := input.ReadFile(e.Path(name), maxNamedFile)
		docs, _ := input.Documents(text)

		for _, doc := range docs {
			if mirrors(doc.Content[0], registry) || mirrors(doc.Content[0], "*") {
				return true
			}
		}
	}
	return false
}

// mirrors reports whether a document of a patch has a mirror with that name, in either form.
func mirrors(root *yaml.Node, registry string) bool {
	if kind := valueAt(root, "kind"); kind != nil && kind.Value == "RegistryMirrorConfig" {
		name := valueAt(root, "name")
		return name != nil && name.Value == registry
	}
	return valueAt(root, "machine", "registries", "mirrors", registry) != nil
}
