//go:build cluster || soak

package region

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/plan/run/layertest"
	"bastide/internal/talos/config"
)

// changes remembers which requests changed an object: it then has another version than
// when it was read.
type changes struct {
	http.RoundTripper
	mu    sync.Mutex
	seen  map[string]string // version by path
	calls []string
}

func (c *changes) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := c.RoundTripper.RoundTrip(r)
	if err != nil || answer.StatusCode/100 != 2 || r.URL.Query().Has("dryRun") {
		return answer, err
	}
	text, err := io.ReadAll(answer.Body)
	answer.Body = io.NopCloser(bytes.NewReader(text))
	var o struct {
		metav1.ObjectMeta `json:"metadata"`
	}
	_ = json.Unmarshal(text, &o)
	c.mu.Lock()
	defer c.mu.Unlock()
	if r.Method != http.MethodGet && (o.ResourceVersion == "" || c.seen[r.URL.Path] != o.ResourceVersion) {
		c.calls = append(c.calls, r.Method+" "+r.URL.Path)
	}
	c.seen[r.URL.Path] = o.ResourceVersion
	return answer, err
}

// Add-ons keep the promises of all layers, against a real API server.
func TestAddOnsAreALayer(t *testing.T) {
	t.Parallel()
	w := newWorld(t, func(e *estate.Estate) { e.ControlPlane.Count, e.Pools = 1, nil })
	w.powerOn()
	w.up()
	transport, err := w.transport()
	if err != nil {
		t.Fatal(err)
	}
	name := 0
	layertest.Conforms(t, func(t *testing.T) layertest.World {
		name++ // each has its own objects in the one cluster
		manifest := strings.ReplaceAll(team, "team", "team-"+string(rune('a'+name)))
		if err := os.WriteFile(filepath.Join(w.estate.Dir, "team.yaml"), []byte(manifest), 0o600); err != nil {
			t.Fatal(err)
		}
		w.estate.Addons.Manifests = []estate.Manifests{{Name: "team-" + string(rune('a'+name)), Files: []string{"team.yaml"}}}
		calls := &changes{RoundTripper: transport, seen: map[string]string{}}
		return layertest.World{
			Rerun: func() (run.Layer, *blueprint.Graph, plan.Live) {
				w.rerun()
				nodes := blueprint.ID(blueprint.KindKubernetesNodes, w.estate.Name)
				step, _ := w.graph.Step(nodes)
				endpoint := config.AddressesOf(w.graph, w.estate, w.gateway).Endpoint()
				return &addons.Layer{Estate: w.estate, Step: func(string, string) {}, API: func() (*kube.Client, error) { return kube.New(endpoint, calls, time.Minute) }},
					w.graph, plan.Live{Steps: map[string]plan.Observed{nodes: {Step: nodes, Settled: true, Spec: step.Spec}}}
			},
			Steps: func(s blueprint.Step) bool {
				return s.Kind == blueprint.KindAddOn && s.Name == w.estate.Addons.Manifests[0].Name
			},
			Changes: func() []string {
				calls.mu.Lock()
				defer calls.mu.Unlock()
				return slices.Clone(calls.calls)
			},
		}
	})
	t.Run("the same as a dry run", func(t *testing.T) { sameAsDryRun(t, w, transport) })
	t.Run("few calls", func(t *testing.T) { fewCalls(t, w, transport) })
	t.Run("an unfinished destroy", func(t *testing.T) { unfinishedDestroy(t, w, transport) })
}

// controller is a request of a program in the cluster.
type controller struct{ http.RoundTripper }

func (c controller) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Impersonate-User", "system:serviceaccount:argocd:argocd-application-controller")
	r.Header.Set("Impersonate-Group", "system:masters")
	return c.RoundTripper.RoundTrip(r)
}

// While destroy runs, Argo CD cannot create load balancers again, and people can. The next up ends
// that.
func unfinishedDestroy(t *testing.T, w *world, transport http.RoundTripper) {
	endpoint := config.AddressesOf(w.graph, w.estate, w.gateway).Endpoint()
	w.estate.Addons = estate.Addons{}
	layer := &addons.Layer{Estate: w.estate, Step: func(string, string) {}, API: func() (*kube.Client, error) { return kube.New(endpoint, transport, time.Minute) }}
	if err := layer.Vacate(t.Context(), "cleanup/"+w.estate.Name, true, addons.LastSnapshot{}); err != nil {
		t.Fatal(err)
	}
	create := func(as http.RoundTripper, kind string) error {
		api, err := kube.New(endpoint, as, time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		return api.Post(t.Context(), "/api/v1/namespaces/default/services?dryRun=All", map[string]any{"apiVersion": "v1", "kind": "Service",
			"metadata": map[string]any{"name": "balanced"}, "spec": map[string]any{"type": kind, "ports": []any{map[string]any{"port": 80}}}})
	}
	until := func(refused bool) {
		for t.Context().Err() == nil { // an API server needs a moment for a new policy
			err := create(controller{transport}, "LoadBalancer")
			if refused && err != nil && strings.Contains(err.Error(), "bastide destroy deletes this cluster") || !refused && err == nil {
				return
			}
			time.Sleep(50 * time.Millisecond)
		}
	}
	until(true)
	if err := create(controller{transport}, "ClusterIP"); err != nil {
		t.Error(err)
	}
	if err := create(transport, "LoadBalancer"); err != nil {
		t.Error(err)
	}
	nodes := blueprint.ID(blueprint.KindKubernetesNodes, w.estate.Name)
	live := plan.Live{Steps: map[string]plan.Observed{nodes: {Step: nodes, Settled: true}}}
	seen, err := layer.Observe(t.Context(), w.graph, live)
	left := blueprint.ID(blueprint.KindAddOn, "unfinished-destroy")
	if o := seen.Steps[left]; err != nil || len(o.Detail) != 3 { // the policy, its binding, and the record
		t.Fatalf("%+v %v", seen, err)
	}
	step := blueprint.Step{ID: left, Kind: blueprint.KindAddOn, Name: "unfinished-destroy"}
	if _, err := layer.Apply(t.Context(), plan.Action{Step: step}, live); err != nil {
		t.Fatal(err)
	}
	until(false)
}

const team = `
apiVersion: team.example.org/v1
kind: Member
metadata: {name: first, namespace: team}
spec: {role: writer}
---
apiVersion: v1
kind: Namespace
metadata: {name: team, labels: {pod-security.kubernetes.io/enforce: restricted}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: members.team.example.org}
spec:
  group: team.example.org
  scope: Namespaced
  names: {kind: Member, plural: members, singular: member}
  versions:
    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
---
apiVersion: v1
kind: List
items:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: team}, data: {color: blue}}
`
