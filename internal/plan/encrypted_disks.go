package plan

import (
	"slices"
	"strings"

	"bastide/internal/plan/blueprint"
)

// unlockNotes tells the user how new servers get the key of encrypted disks that a deleted server left.
func unlockNotes(live Live, actions []Action) []string {
	locked := func(step string) bool {
		v, _ := live.Steps[step].Spec.(blueprint.Volume)
		return v.Key.Locked
	}
	var nodes []string
	for _, a := range actions {
		if s, ok := a.Step.Spec.(blueprint.Server); ok && a.Op == Create && slices.ContainsFunc(s.Volumes, locked) {
			nodes = append(nodes, a.Step.Node)
		}
	}
	if len(nodes) == 0 {
		return nil
	}
	return []string{"the encrypted disks of " + strings.Join(nodes, ", ") + " open with the ID of their old server: " +
		"a temporary Instance, with SSH open to the admins, writes it to the system disk in clear"}
}
