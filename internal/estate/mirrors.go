package estate

import "bastide/internal/input"

// PullsThroughMirror reports whether a patch gives nodes a registry mirror. It ignores invalid patches, which
// rendering refuses.
func (e *Estate) PullsThroughMirror() bool {
	for _, name := range e.PatchFiles() {
		text, _ := input.ReadFile(e.Path(name), maxNamedFile)
		docs, _ := input.Documents(text)

		for _, doc := range docs {
			kind := valueAt(doc.Content[0], "kind")
			isMirror := kind != nil && kind.Value == "RegistryMirrorConfig"
			if isMirror || valueAt(doc.Content[0], "machine", "registries", "mirrors") != nil {
				return true
			}
		}
	}
	return false
}
