package session

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"bastide/internal/addons"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/preflight"
	"bastide/internal/scaleway"
	"bastide/internal/secretref"
	"bastide/internal/session/values"
)

// A secret without a value stops only the steps that would send it. Nodes and add-ons keep the value that
// they have, so status, a plan with an API key that only lists secrets, and most repairs work without it.

// surveyValues reads the secrets that the files refer to.
func (s *Session) surveyValues(ctx context.Context, v *Survey) {
	v.uses = secretref.UsesOf(v.Estate)
	s.renewPasswords(ctx)

	for _, u := range s.Values.Read(ctx, v.uses.Names()) {
		if u.Missing && v.comesLater(u.Name) {
			continue
		}
		v.unread = append(v.unread, u)

		needsWarning := v.Reader == nil
		if u.Missing {
			needsWarning = !v.Request.Strict
		}
		if v.Inventory.HasServers() && !s.config.Quiet && needsWarning {
			s.Warn([]string{
				"warning: " + u.What + ", so the fields that have it are not compared and stay as they are\n  why:   " + u.Why +
					"\n  do:    " + u.Do.Text,
			})
		}
	}

	// An add-on that uses a database password waits for the step that creates it.
	for _, u := range v.uses {
		step, ok := v.Graph.Step(blueprint.ID(blueprint.KindAddOn, u.AddOn))
		passwordStep := values.PasswordStep(v.Estate, u.Name)
		if ok && passwordStep != "" && !slices.Contains(step.Needs, passwordStep) {
			step.Needs = append(slices.Clone(step.Needs), passwordStep)
			v.Graph.Replace(step)
		}
	}
}

// renewPasswords reads the database's passwords again, if this run might have created them.
func (s *Session) renewPasswords(ctx context.Context) {
	if s.Wrote() {
		s.Values.RenewPasswords(ctx)
	}
}

// comesLater reports whether the run creates a secret before it is needed. Nodes are rendered too early for that.
func (v *Survey) comesLater(name string) bool {
	if values.PasswordStep(v.Estate, name) == "" {
		return false
	}

	uses := v.uses.Of(name)
	return len(uses) == len(uses.OfAddOn("")) // only add-ons use it
}

// RenewsSecret reports whether a plan might change a password that the files refer to. Only the next plan knows the new
// password. The same goes for the certificate and the address after an upgrade of the database.
func (v *Survey) RenewsSecret(p plan.Plan) bool {
	return p.MovesDatabase() || slices.ContainsFunc(p.Having(plan.Update), func(a plan.Action) bool {
		return slices.ContainsFunc(v.uses, func(u secretref.Use) bool {
			return values.PasswordStep(v.Estate, u.Name) == a.Step.ID
		})
	})
}

// newPasswords returns the names of the secrets whose database password is about to change, by the user's step.
// The certificates that an upgrade replaces are under the instance's step.
func (v *Survey) newPasswords(known plan.Known) map[string][]string {
	out := map[string][]string{}
	instance, _ := known.Get(blueprint.ID(blueprint.KindPostgres, blueprint.PostgresName(v.Estate.Name)))
	for name, value := range v.Estate.SecretValues() {
		if value.Key == estate.LoginCertificate && instance.Cost == plan.Restart { // only an upgrade costs that
			out[instance.Step] = append(out[instance.Step], name)
		}

		step := values.PasswordStep(v.Estate, name)
		user, _ := known.Get(step)
		containsPassword := value.Key == "" || value.Key == "password"
		if user.Cost == plan.Brief && containsPassword { // no other change interrupts a user
			out[step] = append(out[step], name)
		}
	}
	return out
}

// MissingSecrets returns an error that names all secrets that were not set.
func (v *Survey) MissingSecrets() error {
	var all []error
	for _, u := range v.unread {
		if u.Missing {
			all = append(all, u.Error)
		}
	}
	return errors.Join(all...)
}

// SecretProblems lists the secrets without a value that a plan would send. With allMissing, it also lists all other
// secrets that were not set.
func (v *Survey) SecretProblems(p plan.Plan, allMissing bool) preflight.List {
	var out preflight.List
	for _, u := range v.unread {
		uses := v.uses.Of(u.Name)
		if v.Reader != nil && !u.Missing {
			continue // the steps say that they were not compared
		}

		listedAnyway := allMissing && u.Missing
		sendsIt := func(a plan.Action) bool { return v.sends(a, uses) }
		if listedAnyway || slices.ContainsFunc(p.Actions, sendsIt) {
			out = append(out, preflight.Precondition{
				Problem: problem.Problem{Cause: problem.SecretWithoutValue, Subject: u.Name, What: u.What, Why: u.Why,
					Advice: u.Do},
				Blocks: true,
				Local:  !u.Missing,
				Err:    u.Error,
			})
		}
	}
	return out
}

// sends reports whether an action would send the value of a secret with these uses to the cluster.
func (v *Survey) sends(a plan.Action, uses secretref.Uses) bool {
	if a.Op != plan.Create && a.Op != plan.Update {
		return false
	}

	switch a.Step.Kind {
	case blueprint.KindAddOn: // after a restore, the add-on keeps the value from the etcd snapshot
		return v.Request.Recovery == nil && len(uses.OfAddOn(a.Step.Name)) > 0
	case blueprint.KindMachine, blueprint.KindKubernetes, blueprint.KindForm:
		return slices.ContainsFunc(v.Estate.Nodes(), func(n estate.Node) bool {
			affected := a.Step.Kind != blueprint.KindMachine || a.Step.Node == n.Name
			return affected && len(uses.OfNode(v.Estate, n)) > 0
		})
	}
	return false
}

// skipUnreadable wraps the layer of add-ons. It leaves an add-on as it is if one of its secrets has no value, and the
// preflight did not refuse the plan for that, as after a restore. It does the same if a secret has become unreadable.
func (s *Session) skipUnreadable(v *Survey, addOns run.Executor) run.Func {
	return func(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
		uses := v.uses.OfAddOn(a.Step.Name)
		i := slices.IndexFunc(v.unread, func(u values.Unread) bool { return len(uses.Of(u.Name)) > 0 })
		lacksValue := i >= 0 && !v.sends(a, uses)
		if lacksValue && a.Op != plan.Delete && !blueprint.IsMaintainPod(a.Step) {
			return s.leaveAsItIs(a, v.unread[i].What), nil
		}

		seen, err := addOns.Apply(ctx, a, known)
		if _, leftOut := errors.AsType[addons.LeftOutError](err); leftOut {
			why, _ := outcome.Explain(err)
			return s.leaveAsItIs(a, why), nil
		}
		return seen, err
	}
}

// leaveAsItIs warns that an add-on is not applied, and returns the result of its step.
func (s *Session) leaveAsItIs(a plan.Action, why string) plan.Observed {
	s.Warn([]string{fmt.Sprintf("the add-on %s stays as it is, because %s; run `%s` when that is solved",
		a.Step.Name, why, advice.Up())})
	return plan.Observed{Step: a.Step.ID, Status: "left as it is", Settled: true, Spec: a.Step.Spec}
}

// ValueGaps returns a gap for each secret that an admin could not read, with the add-ons that use it.
func (v *Survey) ValueGaps() (gaps problem.Gaps) {
	for _, u := range v.unread {
		if u.Missing || v.Reader != nil {
			continue
		}

		gap := problem.Gap{Name: "the fields that use the secret " + u.Name, Err: u.Error,
			Reported: v.Inventory.LeftOut[scaleway.SecretManager] != nil}
		for _, use := range v.uses.Of(u.Name) {
			gap.Subjects = append(gap.Subjects, blueprint.ID(blueprint.KindAddOn, use.AddOn))
		}
		gaps = append(gaps, gap)
	}
	return gaps
}
