package addons

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

// answers is a Kubernetes API that has JSON for some paths, and empty lists for all others.
type answers map[string]string

func (a answers) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	text, known := a[r.URL.Path]
	if !known {
		text = "{}"
	}
	_, err := w.WriteString(text)
	return w.Result(), err
}

// timedOut is a context that ends as at --timeout when it is cancelled.
type timedOut struct{ context.Context }

func (c timedOut) Err() error {
	if c.Context.Err() != nil {
		return context.DeadlineExceeded
	}
	return nil
}

// A wait shows the reason while it lasts, and when --timeout ends it.
func TestWaitsShowTheReasonOfKubernetes(t *testing.T) {
	const exporter = `{"apiVersion":"apps/v1","kind":"DaemonSet","metadata":{"name":"exporter","namespace":"monitoring","generation":1},
		"spec":{"selector":{"matchLabels":{"app":"exporter"}},"template":{"spec":{"containers":[{"env":[{"name":"KEY","value":"Zr8-q1Lk-77xP"}]}]}}},
		"status":{"observedGeneration":1,"desiredNumberScheduled":1}}`
	for name, c := range map[string]struct {
		pods, reason, message string
		says                  []string
	}{
		"Pod Security": {"", "FailedCreate", `Error creating: pods "exporter-x" is forbidden: violates PodSecurity "baseline:latest": host namespaces`,
			[]string{"violates PodSecurity",
				"`bastide kubectl ENV label namespace monitoring pod-security.kubernetes.io/enforce=privileged --overwrite`",
				"`podSecurity: privileged` for metrics"}},
		"a volume": {`{"metadata":{"name":"exporter-x","namespace":"monitoring"},"status":{"phase":"Pending"}}`, "FailedMount", `secret "tls" not found`,
			[]string{`pod exporter-x: FailedMount: secret "tls" not found`}},
		"an event that quotes a secret": {"", "FailedCreate", `Invalid value: "Zr8-q1Lk-77xP"`, []string{"FailedCreate: Invalid value"}},
	} {
		t.Run(name, func(t *testing.T) {
			api, err := kube.New("https://172.16.0.3:6443", answers{
				"/apis/apps/v1": `{"resources":[{"name":"daemonsets","kind":"DaemonSet","namespaced":true}]}`,
				"/apis/apps/v1/namespaces/monitoring/daemonsets/exporter": exporter,
				"/api/v1/namespaces/monitoring/pods":                      `{"items":[` + c.pods + `]}`,
				"/api/v1/namespaces/monitoring/events":                    fmt.Sprintf(`{"items":[{"reason":%q,"message":%q}]}`, c.reason, c.message),
			}, time.Minute)
			if err != nil {
				t.Fatal(err)
			}
			objects, err := kube.Decode([]byte(exporter))
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var said string
			e := &estate.Estate{Addons: estate.Addons{Charts: []estate.Chart{{Name: "metrics", Namespace: "monitoring"}}}}
			r := rollout{Layer: &Layer{Estate: e, Step: func(_, text string) { said = text; cancel() }}, api: api, addOn: addOn{name: "metrics"}}
			err = r.Insist(timedOut{ctx}, objects[0], "is not ready", forReady, func(ctx context.Context) error { return r.ready(ctx, objects[0]) })
			for _, text := range []string{said, fmt.Sprint(err)} {
				for _, words := range c.says {
					if !strings.Contains(text, words) || strings.Contains(text, "Zr8") {
						t.Errorf("%q lacks %q, or shows a secret", text, words)
					}
				}
			}
		})
	}
}
