package rehearsal

import (
	"slices"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/secretref"
)

// withoutReceivers is the file as one text, without maintenance.alerts. A rehearsal has the estate's name, so it would
// wake people and resolve their real alerts, and its heartbeat would hide that the real maintain has stopped. The pod's
// key of the replica goes too, and so do the secrets that nothing else refers to.
func withoutReceivers(whole estate.Whole, e *estate.Estate) ([]byte, error) {
	alerts := removeField(whole.Root, "maintenance", "alerts")
	key := removeField(whole.Root, "maintenance", "pod", "replicaKey")
	if !alerts && !key {
		return whole.Standalone()
	}
	acknowledgeLostHeartbeat(whole.Root, e)
	needed := rehearsedUses(e).Names()
	for name := range e.Secrets.Values {
		if !slices.Contains(needed, name) {
			removeField(whole.Root, "secrets", "values", name)
		}
	}
	return whole.YAML(false)
}

// acknowledgeLostHeartbeat keeps the copy from warning of a heartbeat that the real file has.
func acknowledgeLostHeartbeat(root *yaml.Node, e *estate.Estate) {
	const field = "maintenance.alerts.heartbeat"
	if e.Maintenance.InCluster && e.Maintenance.Alerts.Heartbeat != "" && !slices.Contains(e.Acknowledged, field) {
		list := value(root, "acknowledged", yaml.SequenceNode)
		list.Content = append(list.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: field})
	}
}

// rehearsedUses are the references to secrets that withoutReceivers leaves.
func rehearsedUses(e *estate.Estate) secretref.Uses {
	rehearsed := *e
	rehearsed.Maintenance.Alerts = estate.Alerts{}
	rehearsed.Maintenance.Pod.ReplicaKey = nil
	return secretref.UsesOf(&rehearsed)
}

// removeField says whether the field was there.
func removeField(mapping *yaml.Node, path ...string) bool {
	i := keyIn(mapping, path[0])
	if i < 0 {
		return false
	}
	if len(path) > 1 {
		return removeField(mapping.Content[i+1], path[1:]...)
	}
	mapping.Content = slices.Delete(mapping.Content, i, i+2)
	return true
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
