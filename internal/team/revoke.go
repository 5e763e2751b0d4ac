package team

import (
	"slices"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/vault"
)

// RemovedSSHKeys names the SSH keys that bastide has registered, and that the file no longer has. It leaves out
// those that stay as colleagues'.
func (m *Memory) RemovedSSHKeys(file vault.File, g *blueprint.Graph, live plan.Live) (names []string) {
	for _, s := range live.Strays {
		if key := removedKey(g, s); key != "" && !m.mayBeShared(file, s) {
			names = append(names, vault.SSHRecord(key).Name)
		}
	}
	return names
}

// Revocations is the part of a plan that takes rights away, and needs no node. If it deletes an SSH key, it has the new
// ones too, because one of them may be the user's next way in.
func (t *Layer) Revocations(p plan.Plan) plan.Plan {
	deletesKey := slices.ContainsFunc(p.Having(plan.Delete), func(a plan.Action) bool {
		return a.Step.Kind == blueprint.KindSSHKey
	})
	return p.Only(func(a plan.Action) bool {
		switch a.Step.Kind {
		case blueprint.KindSSHKey:
			return deletesKey
		case blueprint.KindRecipients:
			return t.adminLeft
		case blueprint.KindCredentials: // a person who becomes an admin loses nothing
			return a.Op == plan.Delete && !slices.Contains(vault.KeysOf(t.Estate).Names(), a.Step.Name)
		}
		return false
	})
}

// Unremoved names the keys that have left the file, and that this user cannot remove. The plan says why.
func (t *Layer) Unremoved() []string {
	turnover, _ := t.User.Vault().Turnover() // Observe has reported the error
	return append(t.Memory.RemovedSSHKeys(t.User.Vault(), t.graph, *t.live), turnover.Left...)
}
