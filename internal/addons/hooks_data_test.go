//go:build cluster || soak

package addons

import (
	"context"
	"fmt"
	"strings"

	"bastide/internal/addons/argo"
	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/vault"
)

// Longhorn's hook refuses an upgrade that skips a version. The old release still needs its definitions then.
func hookGuardsDefinitions(b *bench) {
	const uri = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/disks.example.org"
	release := func(version string, more ...string) {
		b.chart("store", "guard", append(more, annotated(definition("Disk", "Cluster"), "version: "+version), hook(job("check"), "pre-upgrade", 0, ""))...)
	}
	release("first")
	b.up()
	release("third", definition("Replica", "Cluster"))
	b.fails = "check"
	changes, err := b.try(b.t.Context())
	b.says(fmt.Sprint(err), "hook Job guard/check failed")
	b.did(changes, "customresource", "create customresourcedefinitions/replicas.example.org")
	b.says(b.find(uri).GetAnnotations()["version"], "first")
	b.fails = ""
	b.up()
}

// An add-on creates the definition of another one, whose chart makes a secret for it.
func borrowedDefinition(b *bench) {
	b.facts = func(context.Context, plan.Known) (profile.Facts, error) {
		return profile.Facts{Derived: func(purpose string) vault.Secret { return vault.NewSecret("seed of " + purpose) }}, nil
	}
	b.manifest("borrower", resource("Loan", "name: a"))
	b.chart("lender", "default", annotated(definition("Loan", "Cluster"), "token: {{ randAlpha 16 }}"))
	l, _, live := b.survey(b.t.Context())
	l.Step = func(string, string) {}
	all := must(l.read(b.t.Context(), live))(b.t)
	r := rollout{Layer: l, api: b.api, all: all, step: blueprint.ID(blueprint.KindAddOn, "borrower"), addOn: addOn{name: "borrower"}}
	succeed(b.t, r.run(b.t.Context()))
	b.says(b.find("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/loans.example.org").GetAnnotations()["token"], "!aaaa")
	b.up()
}

// Many hooks run kubectl, to write a key into a Secret that the chart leaves empty.
func keyOfHook(b *bench) {
	const secrets = "/api/v1/namespaces/keys/secrets/"
	empty := func(name string) string {
		return "{apiVersion: v1, kind: Secret, metadata: {name: " + name + "}, stringData: {key: '', user: admin}}"
	}
	b.chart("vault", "keys", empty("plain"), hook(empty("root"), "pre-install", 0, ""), hook(job("generate"), "post-install", 0, ""))
	b.up()
	for _, name := range []string{"plain", "root"} {
		b.edit("kubectl-patch", secrets+name, `{"data":{"key":"a2V5"}}`)
	}
	warnings := func() string {
		_, _, live := b.survey(b.t.Context())
		return strings.Join(live.Warnings, "\n")
	}
	b.says(warnings(), "kubectl-patch has filled in data.key of Secret keys/plain", "!keys/root")
	b.up()
	b.says(object.Text(b.find(secrets+"plain"), "data", "key"), "a2V5")

	// No upgrade applies the hook, and the plan has to say so.
	b.chart("vault", "keys", empty("plain"), hook(strings.Replace(empty("root"), "admin", "other", 1), "pre-install", 0, ""))
	b.says(warnings(), "Secret keys/root differs from the chart", "only at pre-install")

	b.chart("vault", "keys", empty("plain"))
	b.says(b.plan(), "Secret keys/root: stays")
	b.did(b.up(), "delete secrets")
}

// git has a Namespace without the annotations that make it a hook.
func namespaceHookInGit(b *bench) {
	b.chart("shop", "git", hook(namespace("git"), "pre-install", 0, ""), configMap("settings", "1"))
	b.up()
	b.applyAs(argo.Manager, "git", string(must(Render(b.estate, profile.Facts{}, "shop", WithoutSecrets, ""))(b.t)[0].Text))
	l, _, live := b.survey(b.t.Context())
	if missing := must(l.Gift(b.t.Context(), live, "shop", false))(b.t).Missing; len(missing) > 0 {
		b.t.Errorf("the hand-over lacks %q", missing)
	}
}

// Flux's hook moves objects out of a version that the new definition lacks.
func hookMigratesVersions(b *bench) {
	release := func(versions ...string) {
		text := strings.Replace(definition("Repo", "Cluster"), "name: v1, served: true, storage: true",
			strings.Join(versions, ", schema: {openAPIV3Schema: {type: object}}}, {"), 1)
		b.chart("flux", "migrate", text, hook(job("migrate"), "pre-upgrade", 0, ""))
	}
	release("name: v1beta1, served: true, storage: true")
	b.up()
	release("name: v1beta1, served: true, storage: false", "name: v1, served: true, storage: true")
	b.up()
	release("name: v1, served: true, storage: true")
	b.says(b.plan(), "update flux", "repos.example.org is applied without a comparison, after the pre-upgrade hook")
	b.after = func(change string) {
		if change == "create jobs/migrate" {
			b.edit("flux", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/repos.example.org/status", `{"status":{"storedVersions":["v1"]}}`)
		}
	}
	b.up()
}

// The first release of bastide did not note in which namespace a chart was installed.
func movedWithoutRecord(b *bench) {
	objects := []string{configMap("settings", "1"), hook("{apiVersion: v1, kind: ServiceAccount, metadata: {name: runner}}", "pre-install", 0, "")}
	b.chart("mover", "before", objects...)
	b.up()
	b.edit(kube.Manager, "/api/v1/namespaces/kube-system/configmaps/bastide-addon-mover", `{"data":{"hooks":null}}`)
	b.chart("mover", "after", objects...)
	b.did(b.up(), "create serviceaccounts", "create serviceaccounts/runner")
}
