package status

import (
	"maps"
	"slices"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/team"
	"bastide/internal/vault"
)

// issueAgain is the advice for a person whose credentials are missing or end soon.
func issueAgain(name string) advice.Advice {
	return advice.Sayf("an admin runs `%s`, and commits %s", advice.Up(), shell.Word(vault.PeopleFolder+"/"+name+".age"))
}

// peopleExpiries are the ends of people's credentials.
func peopleExpiries(t *team.Layer) (out []Expiry) {
	all := t.Expiries()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		out = append(out,
			Expiry{What: "the certificate of " + name, At: all[name], Early: team.RenewBefore, Renew: issueAgain(name)})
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
		j.out.Pending = append(j.out.Pending, a.Step.Name+" has no current credentials; "+issueAgain(a.Step.Name).Text)
		return true
	})
}
