//go:build cluster || soak

package addons

import (
	"context"
	"strings"

	"bastide/internal/addons/argo"
	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/plan"
	"bastide/internal/vault"
)

func randomValues(b *bench) {
	ctx := b.t.Context()
	b.facts = func(context.Context, plan.Known) (profile.Facts, error) {
		return profile.Facts{Derived: func(purpose string) vault.Secret { return vault.NewSecret("seed of " + purpose) }}, nil
	}
	secret := func(name, fields string) string {
		return "{apiVersion: v1, kind: Secret, metadata: {name: " + name + "}, stringData: {" + fields + "}}"
	}
	data := func(kind, name, key string) string {
		return object.Text(b.find("/api/v1/namespaces/random/"+kind+"/"+name), "data", key)
	}
	migrate := hook(job("migrate-{{ randAlpha 5 | lower }}"), "pre-install,pre-upgrade", 0, "hook-succeeded")
	pin := `{apiVersion: v1, kind: ConfigMap, metadata: {name: pin}, data: {pin: "{{ randNumeric 12 }}"}}`

	// Helm has installed one of the Secrets.
	b.applyAs("helm", "random", namespace("random"), `{apiVersion: v1, kind: Secret, metadata: {name: old}, data: {password: ZnJvbUhlbG0=}}`)
	b.chart("random", "random", secret("db", "password: {{ randAlphaNum 16 }}"), secret("old", "password: {{ randAlphaNum 16 }}"), pin,
		configMap("plain", "1"), migrate)
	b.up()
	password := data("secrets", "db", "password")
	number := data("configmaps", "pin", "pin")
	if old := data("secrets", "old", "password"); old != "ZnJvbUhlbG0=" || strings.HasPrefix(password, "YWFh") || number == "111111111111" {
		b.t.Fatalf("the values are %q, %q and %q", old, password, number)
	}

	// The next version of the chart has other calls, and a Secret was lost.
	next := []string{secret("first", "a: {{ uuidv4 }}"), secret("db", "added: {{ randAlphaNum 16 }}, password: {{ randAlphaNum 16 }}"),
		secret("old", "password: {{ randAlphaNum 32 }}"), pin, configMap("plain", "1"), migrate}
	b.chart("random", "random", next...)
	succeed(b.t, b.api.Delete(ctx, "/api/v1/namespaces/random/secrets/db"))
	b.says(b.plan(), "Secret random/first", "!Secret random/old", "!ConfigMap")
	b.up()
	if data("secrets", "db", "password") != password || data("secrets", "old", "password") != "ZnJvbUhlbG0=" {
		b.t.Error("an upgrade has changed a password")
	}

	// Argo CD gets only the objects without a secret.
	b.applyAs(argo.Manager, "random", namespace("random"), configMap("plain", "1"))
	l, _, live := b.survey(ctx)
	gift := must(l.Gift(ctx, live, "random", false))(b.t)
	b.says(strings.Join(gift.Missing, "\n"), "!random/")
	succeed(b.t, gift.HandOver(ctx))
	succeed(b.t, b.api.Delete(ctx, "/api/v1/namespaces/random/configmaps/pin"))
	b.up()
	if data("configmaps", "pin", "pin") != number {
		b.t.Error("the ConfigMap has come back with another value")
	}
}
