//go:build soak

package addons

import (
	"context"
	"slices"
	"strings"
	"testing"

	"bastide/internal/addons/profile"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/vault"
)

// The dry runs of a real API server are the witness for what a reader foresees.
//
//nolint:lll // it has long lines of data
func TestAReaderSeesWhatAnAdminSeesOrSaysSo(t *testing.T) {
	b := startServer(t).bench(t)
	web := `{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, labels: {team: a}}, spec: {replicas: 1, selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: "web:1", args: [a, b], env: [{name: A, value: b}, {name: B, value: c}],
  ports: [{containerPort: 80}], resources: {limits: {cpu: "0.5"}}}]}}}}`
	secret := `{apiVersion: v1, kind: Secret, metadata: {name: password}, stringData: {a: one}}`
	b.manifest("web", web)
	limits := `{apiVersion: v1, kind: LimitRange, metadata: {name: limits}, spec: {limits: []}}`
	b.manifest("hidden", secret, limits)
	b.chart("random", "default", `{apiVersion: v1, kind: Secret, metadata: {name: drawn}, stringData: {a: {{ randAlphaNum 12 | quote }} }}`)
	b.facts = func(context.Context, plan.Known) (profile.Facts, error) {
		return profile.Facts{Derived: vault.NewSecret}, nil
	}
	b.up()
	got := b.asReader()
	if got["web"].Shown() != plan.Keep || got["hidden"].Shown() != plan.NotCompared || len(got["hidden"].Uncompared) != 2 ||
		got["random"].Shown() != plan.NotCompared {
		t.Fatalf("after up, a reader sees %+v", got)
	}
	for _, edit := range [][2]string{{"web:1", "web:2"}, {"replicas: 1", "replicas: 2"}, {"team: a", "owner: b"}, {"[a, b]", "[a]"}, {`"0.5"`, `"1"`},
		{", {name: B, value: c}", ""}, {"value: b}", "value: d}"}, {"value: c}", "value: c}, {name: C, value: e}"}} {
		b.manifest("web", strings.Replace(web, edit[0], edit[1], 1))
		_, p, _ := b.survey(t.Context())
		admin := addOnsIn(p)["web"]
		reader := b.asReader()["web"]
		if admin.Op != plan.Update || reader.Op != plan.Update || reader.Disruption != admin.Disruption || !slices.Equal(reader.Detail, admin.Detail) {
			t.Errorf("%q: an admin sees %s %q, a reader %s %q", edit, admin.Op, admin.Detail, reader.Op, reader.Detail)
		}
	}
	b.manifest("web", web)
	b.edit("kubectl-edit", "/apis/apps/v1/namespaces/default/deployments/web", `{"metadata": {"labels": {"team": "by-hand"}}}`)
	b.manifest("hidden", strings.Replace(secret, "name: password", "name: renamed", 1), limits)
	got = b.asReader()
	b.says(strings.Join(got["web"].Detail.Texts(), "\n"), "metadata.labels.team")
	b.says(strings.Join(got["hidden"].Detail.Texts(), "\n"), "renamed: does not exist", "password: is deleted")

	// A webhook may be why a value differs.
	webhook := must(kube.Decode([]byte(`{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration, metadata: {name: rewrites},
  webhooks: [{name: a.example.org, sideEffects: None, admissionReviewVersions: [v1], clientConfig: {service: {namespace: default, name: none}},
    rules: [{apiGroups: [apps], apiVersions: ["*"], resources: [deployments], operations: [UPDATE]}]}]}`)))(t)
	must(b.api.Apply(t.Context(), webhook[0], kube.Applying{}))(t)
	if got := b.asReader()["web"]; got.Shown() != plan.NotCompared {
		t.Errorf("with a webhook, a reader sees %s %q", got.Op, got.Detail)
	}
}
