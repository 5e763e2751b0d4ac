package rehearsal

import (
	"slices"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
)

// withoutReceivers is the file as one text, without maintenance.alerts. A rehearsal has the estate's name, so it
// would wake people, end their real alerts, and beat for a watcher that may be dead.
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

func keyIn(mapping *yaml.Node, key string) int {
	for i := 0; i+1 < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return i
		}
	}
	return -1
}
