package status

import (
	"maps"
	"slices"
	"strings"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/team"
	"bastide/internal/vault"
)

// issueAgain returns the advice for a person whose credentials are missing or expire soon.
func issueAgain(name string) advice.Advice {
	return advice.Sayf("an admin runs `%s`, and commits %s", advice.Up(), shell.Word(vault.PeopleFolder+"/"+name+".age"))
}

// peopleExpiries lists when people's credentials expire, including those that a renewal has replaced. The maintenance
// pod has no team layer, and reads the dates from the bucket instead.
func peopleExpiries(t *team.Layer, memory *team.Memory) (current, replaced []Expiry, err error) {
	var all map[string]vault.Term
	if t != nil {
		all = t.Expiries()
	} else {
		all, err = memory.Expiries()
		if err != nil {
			return nil, nil, err
		}
	}

	for _, name := range slices.Sorted(maps.Keys(all)) {
		renew := advice.Sayf("%s; then replace the kubeconfigs of %s", issueAgain(name), name)
		current = append(current,
			Expiry{What: "the certificate of " + name, At: all[name].Expires, Early: team.RenewBefore, Renew: renew})

		if at := all[name].EarlierExpires; !at.IsZero() {
			replaced = append(replaced,
				Expiry{What: "the earlier kubeconfigs of " + name, At: at, Early: 7 * day, Renew: team.ReplaceKubeconfig(name)})
		}
	}
	return current, replaced, nil
}

// credentials turns the steps that issue credentials into notes. The estate is healthy without them, and this copy of
// the folder might only lack a commit.
func (j *judge) credentials() {
	j.actions = slices.DeleteFunc(j.actions, func(a plan.Action) bool {
		if a.Step.Kind != blueprint.KindCredentials || a.Op == plan.Delete {
			return false
		}
		j.out.Pending = append(j.out.Pending, a.Step.Name+" has no current credentials; "+issueAgain(a.Step.Name).Text)
		return true
	})
	j.out.Pending = append(j.out.Pending, j.Survey.Team.Reminders()...)
}

// RotationDue returns a problem for each secret that was not replaced after a person lost access to it. Only an admin's
// current secrets bundle shows that.
func RotationDue(v *session.Survey) (out []problem.Problem) {
	if v.Reader != nil || v.WrongCluster != nil {
		return nil
	}

	add := func(subject string, names []string, what string) {
		if len(names) > 0 {
			out = append(out, problem.Problem{Cause: problem.RotationDue, Subject: subject, What: "a rotation is due",
				Why:    strings.Join(names, ", ") + " could read " + what,
				Advice: advice.Sayf("run `%s`", advice.Bastide("secrets", "rotate", advice.Env))})
		}
	}

	add("the secrets bundle", v.KnowSecrets, "the cluster's current secrets with a key that has left")
	add("the join token", v.KnowToken, "the token with which nodes join")
	return out
}

// leavers reports a rotation that is due, and a file that would give a removed person access again. Each command that
// applies such a file refuses, so that problem ranks above all differences from the file.
func (j *judge) leavers() {
	for _, p := range RotationDue(j.Survey) {
		j.add(ranked(rankRest, p))
	}
	if len(j.Barred) > 0 {
		j.add(newFinding(rankControlPlane, problem.KeyHasLeft, "the file's keys", j.Barred.Error()).advise(j.Barred.Advice()))
		j.postpone()
	}
}
