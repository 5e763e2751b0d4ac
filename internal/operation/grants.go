package operation

import (
	"errors"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// Some grants need more than a valid file: a non-admin's new SSH key, database logins in a file with tenants, and what
// the file inherits without a mention. plan and up refuse them. Other commands leave them out and continue, so that no
// repair depends on a change of the file.

// RefuseOpenLogins refuses a file with which a tenant's database login could open more than the file names.
func RefuseOpenLogins(e *estate.Estate) error {
	if len(e.OpenLogins()) == 0 {
		return nil
	}
	return outcome.Refuse(e.File+" cannot be applied", "", "").Because(e.OpenLogins())
}

// RefuseToApply is the refusal of plan and up. It also covers what the file lacks for a default.
func (v *Survey) RefuseToApply() error {
	if unmet := v.Estate.Unmet(); len(unmet) > 0 {
		return errors.Join(outcome.Refuse(v.Estate.File+" cannot be applied", "", "").Because(unmet), v.refuseGrants())
	}
	if v.AddOns != nil && v.AddOns.Refusal != nil {
		return errors.Join(v.AddOns.Refusal, v.refuseGrants())
	}
	return v.refuseGrants()
}

func (v *Survey) refuseGrants() error {
	var names, entries []string
	for _, a := range v.Planned.Actions {
		for _, p := range v.ownersOfNewKey(a.Step) {
			names = append(names, p.Name)
			entries = append(entries, p.SSHKeyEntry())
		}
	}
	if len(names) == 0 {
		return RefuseOpenLogins(v.Estate)
	}

	slices.Sort(names)
	slices.Sort(entries)
	return errors.Join(RefuseOpenLogins(v.Estate), outcome.Refuse(
		"an sshKey would let "+strings.Join(names, ", ")+" reach nodes that have no configuration yet",
		"anyone who configures one first can be sent the cluster's keys",
		"remove the sshKey, and give access to kubectl with kubernetes.publicApi; if you trust them like an admin, "+
			"write `"+v.Estate.AcknowledgementWith(entries...)+"` in the file"))
}

// ownersOfNewKey returns whose acknowledgement is missing, if the step is an SSH key that is not granted yet.
func (v *Survey) ownersOfNewKey(step blueprint.Step) []estate.Person {
	want, isKey := step.Spec.(blueprint.SSHKey)
	if !isKey {
		return nil
	}

	seen, registered := v.Live.Steps[step.ID]
	if have, _ := seen.Spec.(blueprint.SSHKey); registered && !have.Disabled {
		return nil
	}
	return v.Estate.UnacknowledgedOwners(want.PublicKey)
}

// withholdGrants takes what refuseGrants refuses out of the plan, and says so. Unless the command asks, as up does,
// it also takes out the rights that an old file gives back, and the loss of an application's database.
func (v *Survey) withholdGrants(asks bool) {
	// A restore may have to create the database's users again, or the applications would not work.
	restores := v.Request.Recovery != nil || v.Request.Purpose == session.ForRestore
	unasked := !asks && !restores
	losesDatabase := slices.ContainsFunc(v.Planned.Actions, func(a plan.Action) bool {
		return len(SecretsLosingDatabase(a)) > 0
	})
	for _, thing := range v.Inherited {
		if thing.IsSetting() {
			v.sayWithheld(leftOut(thing))
		}
	}

	for i, a := range v.Planned.Actions {
		var what string
		handedOut := slices.IndexFunc(v.Inherited, func(thing estate.Inherited) bool { return v.handsOut(a, thing) })
		switch owners := v.ownersOfNewKey(a.Step); {
		case a.Op != plan.Create && a.Op != plan.Update:
			continue
		case handedOut >= 0:
			what = leftOut(v.Inherited[handedOut])
			if a.Op == plan.Create && a.Step.ID == blueprint.ID(blueprint.KindAddOn, estate.MaintainName) {
				what += ", and with it the maintenance pod, so the cluster takes no backups and sends no alerts"
			}
		case len(owners) > 0:
			what = "the SSH key of " + owners[0].Name + " is not registered"
		case unasked && a.Grant != "" && v.Team.FileIsOld():
			what = "this file is older than the one that was applied last, so it does not give " + a.Grant
		case isLogin(a.Step) && ((!restores && len(v.Estate.OpenLogins()) > 0) || (unasked && losesDatabase)):
			what = "the database's users and their Secrets are left as they are"
		default:
			continue
		}

		v.Planned.Actions[i] = plan.Action{Step: a.Step, Op: plan.Keep, Disruption: plan.None}
		v.sayWithheld(what)
	}
}

func leftOut(thing estate.Inherited) string { return "the inherited " + thing.Path + " is left out" }

func (v *Survey) sayWithheld(what string) {
	line := advice.Sayf("%s; `%s` says more", what, advice.Bastide("plan", advice.Env)).Text
	if !slices.Contains(v.Live.Pending, line) {
		v.Live.Pending = append(slices.Clip(v.Live.Pending), line)
		v.Planned.Pending = append(slices.Clip(v.Planned.Pending), line)
	}
}

// isLogin is true for all users and their Secrets, because a new password must reach both or neither.
func isLogin(step blueprint.Step) bool {
	return step.Kind == blueprint.KindPostgresUser || (step.Kind == blueprint.KindAddOn && step.Name == estate.LoginsName)
}

// SecretsLosingDatabase names the Secrets of database users whose database a step removes or changes.
func SecretsLosingDatabase(a plan.Action) (secrets []string) {
	if a.Op == plan.Keep || a.Step.ID != blueprint.ID(blueprint.KindAddOn, estate.LoginsName) {
		return nil
	}
	for _, l := range a.Detail.Of(plan.ObjectChanged) {
		if l.Field.Path == "data.PGDATABASE" && l.Field.From != "" {
			secrets = append(secrets, l.Object.Namespace+"/"+l.Object.Name)
		}
	}
	return secrets
}
