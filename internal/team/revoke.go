package team

import (
	"slices"
	"strings"

	"bastide/internal/outcome/advice"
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

// WithoutRevocation corrects the pending lines for a run that takes no rights away.
func (t *Layer) WithoutRevocation(pending []string) []string {
	pending = slices.DeleteFunc(slices.Clone(pending), func(line string) bool {
		return slices.Contains(t.withoutStep, line)
	})
	if names := Leaving(t.Estate, t.User.Vault()); len(names) > 0 {
		pending = append(pending, advice.Sayf("these have left the file, and keep their rights until you run `%s`: %s",
			advice.Up(), strings.Join(names, ", ")).Text)
	}
	return pending
}
