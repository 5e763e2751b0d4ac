package addons

import (
	"fmt"
	"io"
	"net/http"
	"path"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
)

// A small API server can need a minute under load. If it never answers for one add-on, the others
// are still read.
func TestSlowAnswersAreAwaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answer := func(code int, body string) *http.Response {
			return &http.Response{StatusCode: code, Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(strings.NewReader(body))}
		}
		server := calls(func(r *http.Request) (*http.Response, error) {
			switch name := path.Base(r.URL.Path); name {
			case "v1":
				return answer(http.StatusOK, `{"resources": [{"name": "configmaps", "kind": "ConfigMap", "namespaced": true}]}`), nil
			case "configmaps":
				return answer(http.StatusOK, `{"items": [{"metadata": {"name": "`+inventoryPrefix+`silent"}, "data": {"objects": "[]"}}]}`), nil
			case "silent":
				<-r.Context().Done()
				return nil, r.Context().Err()
			default:
				select {
				case <-time.After(time.Minute):
				case <-r.Context().Done():
					return nil, r.Context().Err()
				}
				return answer(http.StatusOK, fmt.Sprintf(`{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": %q, "namespace": "default"}}`, name)), nil
			}
		})
		var all []addOn
		for _, name := range []string{"silent", "slow"} {
			objects, err := kube.Decode([]byte("{apiVersion: v1, kind: ConfigMap, metadata: {name: " + name + "}}"))
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, addOn{name: name, objects: objects})
		}
		l := Layer{Estate: &estate.Estate{}, API: func() (*kube.Client, error) { return kube.New("https://cluster", server, 15*time.Second) }}
		out := plan.Live{Steps: map[string]plan.Observed{}, Unreachable: map[string]string{}}
		if err := l.observe(t.Context(), all, plan.Live{}, &out); err != nil {
			t.Fatal(err)
		}
		if len(out.Steps) != 1 || !out.Steps["add-on/slow"].Settled || len(out.Unreachable) != 1 || out.Unreachable["add-on/silent"] == "" {
			t.Errorf("read %+v, and not %v", out.Steps, out.Unreachable)
		}
	})
}
