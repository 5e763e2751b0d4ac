package team

import (
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/vault"
)

// openWatches says what outlives a reader or an operator, because Kubernetes checks rights only when a request begins.
// For other people, fromGroups says it.
func (t *Layer) openWatches(name string, have vault.Issued) []string {
	if have.Role != estate.PersonReader && have.Role != estate.PersonOperator {
		return nil
	}
	return []string{"a watch or a log that " + name + " has open goes on; to end it now, run " + t.reboots()}
}

// openDoor warns of a connection to the bastion. Scaleway does not say whether one ends when its key is removed.
func (t *Layer) openDoor(names string, hadSSHKey bool) []string {
	if !hadSSHKey || t.Estate.Public() {
		return nil
	}
	return []string{"an open door of " + names + " may still lead to new nodes, and bastide cannot close it; " +
		"if you distrust them, let neither up, autoscale nor maintain create a node while it may be open"}
}

// reboots are the commands that end all connections to the Kubernetes API.
func (t *Layer) reboots() string {
	var reboots []string
	for _, n := range t.Estate.Nodes() {
		if n.Role == estate.RoleControlPlane {
			reboots = append(reboots, advice.Sayf("`%s`", advice.Bastide("node", "reboot", advice.Env, n.Name)).Text)
		}
	}
	return strings.Join(reboots, ", then ")
}
