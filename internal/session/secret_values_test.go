package session_test

import (
	"fmt"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/test/dataloss/estatetest"
)

// useSecret adds the add-on shop, which refers to the secret TOKEN.
func (w world) useSecret(source string) {
	w.Write("shop.yaml", "{apiVersion: v1, kind: Secret, metadata: {name: shop, namespace: default}, stringData: {token: '${TOKEN}'}}")
	w.Patch("{secrets: {values: {TOKEN: " + source + "}}, addons: {manifests: [{name: shop, files: [shop.yaml]}]}}")
}

func only(op plan.Op, kind blueprint.Kind, name string) plan.Plan {
	return plan.Plan{Actions: []plan.Action{{Op: op, Step: blueprint.Step{ID: blueprint.ID(kind, name), Kind: kind, Name: name, Node: name}}}}
}

func TestAMissingSecretBlocksOnlyTheStepsThatSendIt(t *testing.T) {
	withFile(t, func(w world) {
		w.useSecret("{}")
		w.Write("workers.yaml", "machine: {env: {TOKEN: '${TOKEN}'}}")
		w.Patch("talos: {patches: {workers: [workers.yaml]}}")
		v := w.survey(session.Request{})
		w.WantError(v.MissingSecrets(), outcome.Refused, "TOKEN")
		w.WantNo("TOKEN", w.User.Heard())
		w.wantBool("it is among all missing secrets", len(v.SecretProblems(plan.Plan{}, true)) == 1, true)

		for _, c := range []struct {
			op     plan.Op
			kind   blueprint.Kind
			name   string
			blocks bool
		}{
			{plan.Create, blueprint.KindAddOn, "shop", true},
			{plan.Update, blueprint.KindAddOn, "shop", true},
			{plan.Delete, blueprint.KindAddOn, "shop", false},
			{plan.Update, blueprint.KindAddOn, "other", false},
			{plan.Update, blueprint.KindMachine, "staging-web-1", true},
			{plan.Update, blueprint.KindMachine, "staging-cp-1", false},
			{plan.Update, blueprint.KindKubernetes, "staging", true},
			{plan.Update, blueprint.KindServer, "staging-web-1", false},
		} {
			problems := v.SecretProblems(only(c.op, c.kind, c.name), false)
			w.wantBool(fmt.Sprintf("it blocks %s %s/%s", c.op, c.kind, c.name), len(problems) > 0, c.blocks)
		}
	})
}

func TestARunningEstateDoesWithoutAMissingSecret(t *testing.T) {
	const warning = "are not compared and stay as they are"
	withEstate(t, func(w world) {
		w.useSecret("{}")
		w.survey(session.Request{Strict: true})
		w.WantNo(warning, w.User.Heard())
		w.survey(session.Request{}, quiet)
		w.WantNo(warning, w.User.Heard())
		v := w.survey(session.Request{})
		w.Want(warning, w.User.Heard())

		v.Request.Recovery = &talos.Recovery{}
		_, err := v.Layers[blueprint.LayerAddOns].Apply(w.Context(), only(plan.Update, blueprint.KindAddOn, "shop").Actions[0], v.Live)
		w.Must(err)
		w.Want("the add-on shop stays as it is", w.User.Heard())
	})
}

func TestAnAddOnGetsAPasswordThatTheSameRunCreates(t *testing.T) {
	withFile(t, func(w world) {
		w.useSecret("{secretManager: " + blueprint.PasswordsPath("staging") + "/app, key: password}")
		v := w.survey(session.Request{})
		w.Must(v.MissingSecrets())
		step, _ := v.Graph.Step(blueprint.ID(blueprint.KindAddOn, "shop"))
		w.Want("postgres-user/app", step.Needs...)

		for user, want := range map[string]bool{"app": true, "other": false} {
			w.wantBool("a change of "+user+" renews the secret", v.RenewsSecret(only(plan.Update, blueprint.KindPostgresUser, user)), want)
		}

		w.up()
		w.wantChanges(w.survey(session.Request{}))
	}, estatetest.Database)
}
