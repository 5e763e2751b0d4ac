package addons

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
)

func addOnWith(t *testing.T, name string, objects ...string) addOn {
	t.Helper()
	decoded, err := kube.Decode([]byte("---\n" + strings.Join(objects, "\n---\n")))
	if err != nil {
		t.Fatal(err)
	}
	return addOn{name: name, objects: decoded}
}

func TestWhatAnObjectWaitsFor(t *testing.T) {
	const (
		issuers = "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: a}, spec: {group: example.org, names: " +
			"{kind: Issuer}}}"
		apps = "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: b}, spec: {group: example.org, names: {kind: " +
			"Application}}}"
		issuer = "{apiVersion: example.org/v1, kind: Issuer, metadata: {name: a}}"
		web    = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: a}}"
	)
	guard := func(group, resource string) string {
		return "{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration, metadata: {name: a}, webhooks: [{clientConfig: " +
			"{service: {name: a}}, " +
			"rules: [{apiGroups: ['" + group + "'], resources: ['" + resource + "']}]}]}"
	}
	on := true
	e := &estate.Estate{Addons: estate.Addons{Cilium: estate.Cilium{Enabled: &on}}, GitOps: &estate.GitOps{}}
	for _, c := range []struct {
		name, addOn, object string
		other               addOn
		waits               bool
	}{
		{"its kind", "mine", issuer, addOnWith(t, "other", issuers), true},
		{"a webhook for its kind", "mine", "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: a}}",
			addOnWith(t, "other", guard("networking.k8s.io", "ingresses")), true},
		{"a webhook for its pods", "mine", web, addOnWith(t, "other", guard("", "pods")), true},
		{"a webhook for others", "mine", web, addOnWith(t, "other", guard("example.org", "*")), false},
		{"what the webhook may need", "mine", "{apiVersion: v1, kind: Secret, metadata: {name: a}}", addOnWith(t, "other", guard("*", "*")), false},
		{"a cycle", "mine", issuer + "\n---\n" + apps,
			addOnWith(t, "other", issuers, "{apiVersion: example.org/v1, kind: Application, metadata: {name: a}}"), false},
		{"before the nodes", estate.CiliumName, issuer, addOnWith(t, "other", issuers), false},
		{"Argo CD is the last", "mine", issuer, addOnWith(t, estate.ArgoCDName, issuers), false},
	} {
		mine := addOnWith(t, c.addOn, c.object)
		if got := dependenciesOf(e, []addOn{mine, c.other}).awaited(mine.name, mine.objects[0]); slices.Contains(got, c.other.name) != c.waits {
			t.Errorf("%s: it waits for %v", c.name, got)
		}
	}
}

// An add-on may need what waits for it, in a way that no file shows.
func TestNoWaitForAnAddOnIsForEver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := rollout{Layer: &Layer{Step: func(string, string) {}}, all: []addOn{{name: "other"}}, steps: plan.Live{}}
		start := time.Now()
		if err := r.awaitProviders(t.Context(), []string{"other"}); err != nil || time.Since(start) != forOthers {
			t.Errorf("after %s: %v", time.Since(start), err)
		}
	})
}

// A program that creates its kinds itself may take longer to start than an object is tried otherwise.
func TestAnObjectIsTriedWhileOthersStart(t *testing.T) {
	for _, starting := range []int32{0, 1} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			api, err := kube.New("https://cluster", calls(func(r *http.Request) (*http.Response, error) {
				body := `{"apiVersion":"example.org/v1","kind":"Team"}`
				if time.Since(start) > 7*time.Minute {
					body = `{"apiVersion":"example.org/v1","kind":"Team","resources":[{"name":"teams","kind":"Team"}]}`
				}
				return &http.Response{
					StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(strings.NewReader(body)),
				}, nil
			}), time.Minute)
			if err != nil {
				t.Fatal(err)
			}
			r := rollout{Layer: &Layer{Step: func(string, string) {}}, api: api,
				addOn: addOnWith(t, "teams", "{apiVersion: example.org/v1, kind: Team, metadata: {name: a}}")}
			r.starting.Add(starting)
			if err := r.put(t.Context(), r.objects[0]); (err == nil) != (starting > 0) {
				t.Errorf("while %d others start, after %s: %v", starting, time.Since(start), err)
			}
		})
	}
}
