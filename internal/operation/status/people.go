package status

import (
	"maps"
	"slices"

	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/team"
	"bastide/internal/vault"
)

func issueAgain(env, name string) string {
	return "an admin runs `bastide up " + env + "`, and commits " + shell.Word(vault.PeopleFolder+"/"+name+".age")
}

// peopleExpiries are the ends of people's credentials.
func peopleExpiries(t *team.Layer, env string) (out []Expiry) {
	all := t.Expiries()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		out = append(out, Expiry{What: "the certificate of " + name, At: all[name], Early: team.RenewBefore, Renew: issueAgain(env, name)})
	}
	return out
}

// credentials takes out the steps that issue credentials. The estate is healthy without them, and this copy of the
// folder may only lack a commit.
func (j *judge) credentials() {
	j.actions = slices.DeleteFunc(j.actions, func(a plan.Action) bool {
		if a.Step.Kind != blueprint.KindCredentials || a.Op == plan.Delete {
			return false
		}
		j.out.Pending = append(j.out.Pending, a.Step.Name+" has no current credentials; "+issueAgain(j.Env, a.Step.Name))
		return true
	})
}
