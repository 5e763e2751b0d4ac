package team

import (
	"maps"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/rbac"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/vault"
)

// grant tells the summary of the plan that a step gives somebody rights.
func (t *Layer) grant(step, rights string, names ...string) {
	if len(names) == 0 {
		return
	}
	stakes := map[string]plan.Stake{}
	maps.Copy(stakes, t.live.Stakes)
	stake := stakes[step]
	if stake.Grant == "" {
		stake.Grant = rights + " to " + strings.Join(names, ", ")
	}
	stakes[step] = stake
	t.live.Stakes = stakes
}

// grantRole names credentials for a new key or another role. It leaves out those that are only renewed.
func (t *Layer) grantRole(step, name string, have, want vault.Issued) {
	if rights := gainedRights(have, want); rights != "" {
		t.grant(step, rights, name)
	}
}

func gainedRights(have, want vault.Issued) string {
	if have.AgeKey == want.AgeKey && have.Role == want.Role && (have.Talos || !want.Talos) {
		return ""
	}
	rights := "the role " + want.Role
	if want.Role == "" {
		rights = "a tenant's rights"
	} else if want.HasGroups() {
		rights = "the " + want.Role
	}
	if want.Talos {
		rights += " and access to Talos"
	}
	return rights
}

// grantSSH names the SSH keys that a running estate gains.
func (t *Layer) grantSSH() {
	if !t.Inventory.HasServers() {
		return
	}
	keys := vault.KeysOf(t.Estate)
	for _, step := range t.graph.Steps {
		if key, is := step.Spec.(blueprint.SSHKey); is {
			owner, _ := keys.Find(vault.ShortDigest(key.PublicKey))
			t.grant(step.ID, "SSH access", owner.Name)
		}
	}
}

// grantBindings names the people who get a binding or a group although their file of credentials stays. An old checkout
// has that file in its old form too.
func (t *Layer) grantBindings() {
	step := blueprint.ID(blueprint.KindAddOn, estate.PeopleName)
	addOn, installed := t.live.Steps[step]
	if t.live.Unreachable[step] != "" {
		return
	}
	if spec, _ := addOn.Spec.(blueprint.AddOn); spec.Objects == 0 && spec.Old > 0 && addOn.Broken == "" {
		installed = false // it has only objects that left the file, and then no line names the missing ones
	}
	var names []string
	for _, p := range t.Estate.Members() {
		gains := !installed && (p.Role != "" || len(p.Groups) > 0)
		for _, l := range addOn.Detail.Of(plan.ObjectMissing) {
			gains = gains || strings.Contains(l.Object.Name, rbac.PersonPrefix+p.Name+":")
		}
		for _, l := range addOn.Detail.Of(plan.ObjectChanged) { // this role lists the person's groups
			gains = gains || (l.Object.Name == rbac.PersonPrefix+p.Name && strings.HasPrefix(l.Field.Path, "rules") &&
				l.Field.To != "")
		}
		if gains && t.live.Stakes[blueprint.ID(blueprint.KindCredentials, p.Name)].Grant == "" {
			names = append(names, p.Name)
		}
	}
	t.grant(step, "rights in Kubernetes", names...)
}
