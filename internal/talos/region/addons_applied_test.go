//go:build cluster || soak

package region

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/addons"
	"bastide/internal/addons/applied"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/tier"
)

const widgets = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.applied.example.org}
spec:
  group: applied.example.org
  scope: Namespaced
  names: {kind: Widget, plural: widgets}
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              properties:
                size: {type: integer, default: 3}
                ratio: {type: number}
                tags: {type: array, items: {type: string}, x-kubernetes-list-type: set}
                whole: {type: object, additionalProperties: {type: string}, x-kubernetes-map-type: atomic}
                free: {type: object, x-kubernetes-preserve-unknown-fields: true}
                parts:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items: {type: object, required: [name], properties: {name: {type: string}, count: {type: integer, default: 2}}}
`

func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

// createOnceKnown applies an object until the API server takes it. A new kind needs a moment.
func createOnceKnown(t *testing.T, api *kube.Client, o *kube.Object) *kube.Object {
	for ; ; time.Sleep(20 * time.Millisecond) {
		have, err := api.Apply(t.Context(), o, kube.Applying{})
		if err == nil {
			return have
		}
		if kube.Refused(err) || t.Context().Err() != nil {
			t.Fatal(err)
		}
	}
}

// randomEdits changes one object, in the file or in the cluster.
type randomEdits struct {
	t         *testing.T
	random    *rand.Rand
	api       *kube.Client
	transport http.RoundTripper
	endpoint  string

	first *kube.Object // as the test began with it
	want  *kube.Object // as the file has it
	story []string     // what was done since the object was created
}

// next makes one edit, and adds it to the story.
func (e *randomEdits) next() {
	ctx := e.t.Context()
	have := must(e.api.Find(ctx, e.first))(e.t)
	var did string
	var err error // the server refuses many edits
	switch e.random.IntN(8) {
	case 0, 1:
		e.want, did = edited(e.random, e.want)
		did = "the file " + did
	case 2, 3:
		o, what := edited(e.random, have)
		did = "kubectl edit " + what
		err = put(e.transport, e.endpoint+must(e.api.URI(ctx, o))(e.t)+"?fieldManager=kubectl-edit", o)
	case 4:
		o, what := edited(e.random, e.want)
		did = "kubectl apply " + what
		_, err = e.api.Apply(ctx, o, kube.Applying{Force: true, As: "kubectl"})
	case 5:
		did = "up"
		_, err = e.api.Apply(ctx, e.want, kube.Applying{Force: true})
	default:
		did = e.recreate()
	}
	e.story = append(e.story, fmt.Sprint(did, " ", err))
}

// recreate deletes the object and creates it again, which begins a new story. It returns the story's first line.
func (e *randomEdits) recreate() string {
	ctx := e.t.Context()
	e.want = e.first
	e.story = nil
	if err := e.api.Remove(ctx, e.first); err != nil {
		e.t.Fatal(err)
	}
	if e.random.IntN(2) == 0 { // the file had it in another way
		o, what := edited(e.random, e.first)
		if _, err := e.api.Apply(ctx, o, kube.Applying{Force: true}); err == nil {
			return "it was created when the file " + what
		}
	}
	must(e.api.Apply(ctx, e.first, kube.Applying{Force: true}))(e.t)
	return "all is new"
}

// After random edits of the file and of the cluster, an object needs no dry run only if that would find nothing.
func sameAsDryRun(t *testing.T, w *world, transport http.RoundTripper) {
	ctx := t.Context()
	random := tier.Rand(t)
	endpoint := config.AddressesOf(w.graph, w.estate, w.gateway).Endpoint()
	api := must(kube.New(endpoint, transport, time.Minute))(t)
	objects := must(kube.Decode(append([]byte(widgets+"---\n"), must(os.ReadFile("testdata/applied.yaml"))(t)...)))(t)
	answers := map[bool]int{}
	for _, first := range objects {
		if !applied.Already(createOnceKnown(t, api, first), first) {
			t.Errorf("%s needs a dry run, although nothing has changed", first.GetKind())
		}
		if first.GetKind() == "CustomResourceDefinition" {
			continue // the widget needs it as it is
		}
		edits := randomEdits{t: t, random: random, api: api, transport: transport, endpoint: endpoint,
			first: first, want: first}
		for range tier.Pick(0, 15, 120) {
			edits.next()
			want := edits.want
			have := must(api.Find(ctx, first))(t)
			already := applied.Already(have, want)
			answers[already]++
			if !already {
				continue
			}
			would, err := api.Apply(ctx, want, kube.Applying{Try: true, Force: true})
			if err == nil && would.GetResourceVersion() != have.GetResourceVersion() {
				continue // a controller came between
			}
			if err != nil || !reflect.DeepEqual(bare(have), bare(would)) {
				t.Fatalf("%s counts as applied after\n%s\nit is    %v\nwould be %v\n%v", first.GetKind(), strings.Join(edits.story, "\n"), bare(have),
					bare(would), err)
			}
		}
	}
	t.Logf("no dry run: %d, dry run: %d", answers[true], answers[false])
	if answers[true] == 0 || answers[false] == 0 {
		t.Error("the edits show only one answer")
	}
}

func bare(o *kube.Object) map[string]any {
	out := o.DeepCopy().Object
	unstructured.RemoveNestedField(out, "metadata", "managedFields")
	unstructured.RemoveNestedField(out, "metadata", "generation") // an empty list can raise it, and no plan shows that
	return out
}

func put(transport http.RoundTripper, url string, o *kube.Object) error {
	text, err := o.MarshalJSON()
	if err != nil {
		return err
	}
	req, err := http.NewRequest(http.MethodPut, url, bytes.NewReader(text))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	answer, err := transport.RoundTrip(req)
	if err != nil {
		return err
	}
	if err := answer.Body.Close(); err != nil || answer.StatusCode == http.StatusOK {
		return err
	}
	return fmt.Errorf("refused with %d", answer.StatusCode)
}

// edited is an object with one random change, at any depth.
func edited(random *rand.Rand, o *kube.Object) (*kube.Object, string) {
	o = o.DeepCopy()
	edits := map[string]func(){"adds a label": func() { o.SetLabels(map[string]string{"app": "web", "added": "yes"}) }}
	var walk func(path string, value any, set func(any))
	walk = func(path string, value any, set func(any)) {
		add := func(what string, to any) { edits[what+" "+path] = func() { set(to) } }
		add("writes null for", nil)
		switch value := value.(type) {
		case map[string]any:
			add("empties", map[string]any{})
			edits["adds a key to "+path] = func() { value["added"] = "eWVz" }
			for _, key := range slices.Sorted(maps.Keys(value)) {
				below := value[key]
				edits["removes "+path+"."+key] = func() { delete(value, key) }
				walk(path+"."+key, below, func(to any) { value[key] = to })
			}
		case []any:
			reversed := slices.Clone(value)
			slices.Reverse(reversed)
			add("empties", []any{})
			add("reverses", reversed)
			for i, item := range value {
				add(fmt.Sprint("removes item ", i, " of"), slices.Delete(slices.Clone(value), i, i+1))
				twin := runtime.DeepCopyJSONValue(item)
				if named, is := twin.(map[string]any); is && named["name"] != nil && random.IntN(4) > 0 {
					named["name"] = "twin"
				}
				add(fmt.Sprint("copies item ", i, " of"), slices.Insert(slices.Clone(value), random.IntN(len(value)+1), twin))
				walk(fmt.Sprint(path, "[", i, "]"), item, func(to any) { value[i] = to })
			}
		case string:
			add("empties", "")
			add("changes", "Zm91")
			add("changes to a word", "other")
		case int64:
			add("empties", int64(0))
			if !strings.HasSuffix(path, "replicas") { // pods would only load the machine
				add("changes", value+1)
			}
		case bool:
			add("changes", !value)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(o.Object)) {
		if !slices.Contains([]string{"apiVersion", "kind", "metadata", "status"}, key) {
			edits["removes "+key] = func() { delete(o.Object, key) }
			walk(key, o.Object[key], func(to any) { o.Object[key] = to })
		}
	}
	meta := o.Object["metadata"].(map[string]any)
	for _, key := range []string{"labels", "annotations"} {
		walk(key, meta[key], func(to any) { meta[key] = to })
	}
	what := slices.Sorted(maps.Keys(edits))[random.IntN(len(edits))]
	edits[what]()
	return o, what
}

// counted remembers the requests that pass.
type counted struct {
	http.RoundTripper
	mu    sync.Mutex
	calls []string
}

func (c *counted) RoundTrip(r *http.Request) (*http.Response, error) {
	c.mu.Lock()
	c.calls = append(c.calls, r.Method+" "+r.URL.RequestURI())
	c.mu.Unlock()
	return c.RoundTripper.RoundTrip(r)
}

// A plan reads many objects in a few calls, tries none that is as it was applied, and still finds each change by hand.
func fewCalls(t *testing.T, w *world, transport http.RoundTripper) {
	ctx := t.Context()
	endpoint := config.AddressesOf(w.graph, w.estate, w.gateway).Endpoint()
	var text []byte
	for i := range 40 {
		text = fmt.Appendf(text,
			"---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: many-%d, namespace: kube-public, labels: {app: web}}, data: {a: b, c: d}}\n", i)
	}
	if err := os.WriteFile(filepath.Join(w.estate.Dir, "many.yaml"), text, 0o600); err != nil {
		t.Fatal(err)
	}
	w.estate.Addons = estate.Addons{Manifests: []estate.Manifests{{Name: "many", Files: []string{"many.yaml"}}}}
	seen := &counted{RoundTripper: transport}
	layer := &addons.Layer{Estate: w.estate, Step: func(string, string) {}, API: func() (*kube.Client, error) {
		return kube.New(endpoint, seen, time.Minute)
	}}
	nodes := blueprint.ID(blueprint.KindKubernetesNodes, w.estate.Name)
	id := blueprint.ID(blueprint.KindAddOn, "many")
	live := plan.Live{Steps: map[string]plan.Observed{nodes: {Step: nodes, Settled: true}}}
	must(layer.Apply(ctx, plan.Action{Step: blueprint.Step{ID: id, Kind: blueprint.KindAddOn, Name: "many"}}, live))(t)
	observe := func() (detail string, calls []string) {
		seen.calls = nil
		detail = strings.Join(must(layer.Observe(ctx, w.graph, live))(t).Steps[id].Detail.Texts(), "\n")
		return detail, slices.DeleteFunc(seen.calls, func(call string) bool {
			return strings.HasPrefix(call, "GET ") && !strings.Contains(call, "kube-public")
		})
	}
	if detail, calls := observe(); detail != "" || !slices.Equal(calls, []string{"GET /api/v1/namespaces/kube-public/configmaps?limit=80"}) {
		t.Errorf("it finds %q with %q", detail, calls)
	}

	const uri = "/api/v1/namespaces/kube-public/configmaps/many-"
	api := must(kube.New(endpoint, transport, time.Minute))(t)
	for i, err := range []error{
		api.Delete(ctx, uri+"0"),
		api.PatchAs(ctx, "kubectl-edit", uri+"1", map[string]any{"data": map[string]any{"a": nil}}),
		api.PatchAs(ctx, "kubectl-edit", uri+"2", map[string]any{"data": map[string]any{"a": "other"}}),
		api.PatchAs(ctx, "kubectl-label", uri+"3", map[string]any{"metadata": map[string]any{"labels": map[string]any{"app": "other"}}}),
		api.PatchAs(ctx, "kubectl-edit", uri+"4", map[string]any{"data": map[string]any{"theirs": "stays"}}),
	} {
		if err != nil {
			t.Fatal(i, err)
		}
	}
	detail, calls := observe()
	for _, want := range []string{"many-0: does not exist", "many-1 data.a: ", "many-2 data.a: ", "many-3 metadata.labels.app: "} {
		if !strings.Contains(detail, want) {
			t.Errorf("it does not find %q, only\n%s", want, detail)
		}
	}
	writes := slices.ContainsFunc(calls, func(call string) bool {
		return !strings.HasPrefix(call, "GET ") && !strings.Contains(call, "dryRun=All")
	})
	if all := strings.Join(calls, "\n"); writes || strings.Contains(all+detail, "many-4") || strings.Contains(all, "many-5") {
		t.Errorf("it finds\n%s\nwith\n%s", detail, all)
	}
}
