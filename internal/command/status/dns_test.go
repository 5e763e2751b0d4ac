package status

import (
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"
	"time"

	"bastide/internal/kube"
	"bastide/internal/outcome/problem"
)

// answers are those of a Kubernetes API, by the last part of their path. An empty one is not found.
type answers map[string]string

// unavailable is the answer of an API that fails.
const unavailable = "503"

func (a answers) serve(t *testing.T) func() (*kube.Client, error) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if text := a[path.Base(r.URL.Path)]; text == "" {
			http.NotFound(w, r)
		} else if text == unavailable {
			w.WriteHeader(http.StatusServiceUnavailable)
		} else if _, err := io.WriteString(w, text); err != nil {
			t.Error(err)
		}
	}))
	t.Cleanup(server.Close)
	return func() (*kube.Client, error) { return kube.New(server.URL, server.Client().Transport, time.Hour) }
}

func (a answers) readDNS(t *testing.T) *dnsOutage {
	outage, err := readDNS(t.Context(), a.serve(t))
	if err != nil {
		t.Fatal(err)
	}
	return outage
}

func TestNoDNSIsCritical(t *testing.T) {
	noon := time.Date(2026, 12, 24, 12, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		differs         answers
		after           time.Duration
		ownDNS, doubted bool
		advice          string
	}{
		"it works":          {differs: answers{"endpointslices": `{"items": [{"endpoints": [{"conditions": {"ready": true}}]}]}`}},
		"it starts":         {after: time.Minute, doubted: true},
		"it does not start": {after: dnsGrace, advice: "describe"},
		"scaled to zero":    {differs: answers{"coredns": `{"spec": {"replicas": 0}}`}, advice: "scale"},
		"no Deployment":     {differs: answers{"coredns": ""}, advice: "get manifests"},
		"no Service":        {differs: answers{"kube-dns": ""}, advice: "get manifests"},
		"another Service":   {differs: answers{"kube-dns": ""}, ownDNS: true},
		"other pods":        {differs: answers{"coredns": ""}, ownDNS: true, after: dnsGrace, advice: "describe"},
	} {
		t.Run(name, func(t *testing.T) {
			api := answers{"coredns": "{}", "kube-dns": "{}",
				"endpointslices": `{"items": [{"endpoints": [{"conditions": {"ready": false}}]}]}`,
				"pods":           `{"items": [{"status": {"conditions": [{"type": "Ready", "lastTransitionTime": "2026-12-24T12:00:00Z"}]}}]}`}
			maps.Copy(api, c.differs)
			w := newWorld(t)
			if outage := api.readDNS(t); outage != nil {
				w.takeDNS(outage, !c.ownDNS, noon.Add(c.after))
			}
			if w.Gaps.HideAll(problem.DNSDown) != c.doubted {
				t.Errorf("unchecked: %v", w.Gaps)
			}
			if c.advice == "" {
				w.wantCauses()
				return
			}
			got := w.wantCauses("dns-down").Causes[0]
			if got.Cause.Entry().Severity != problem.Critical || !strings.Contains(got.Advice.Command.String(), c.advice) {
				t.Errorf("%+v", got)
			}
		})
	}
}
