package rehearsal

import (
	"slices"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
)

// withoutReceivers is the file as one text, without maintenance.alerts. A rehearsal has the estate's name, so it would
// wake people and resolve their real alerts, and its heartbeat would hide that the real maintain has stopped.
func withoutReceivers(whole estate.Whole) ([]byte, error) {
	if i := keyIn(whole.Root, "maintenance"); i >= 0 {
		section := whole.Root.Content[i+1]
		if i := keyIn(section, "alerts"); i >= 0 {
			section.Content = slices.Delete(section.Content, i, i+2)
			return whole.YAML(false)
		}
	}
	return whole.Standalone()
}

// keyIn returns the index of a key in the content of a mapping, or -1.
func keyIn(mapping *yaml.Node, key string) int {
	for i := 0; i+1 < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return i
		}
	}
	return -1
}
