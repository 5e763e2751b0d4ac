package workload

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/poll"
)

// fakeKube is a Kubernetes API with the workers web-1 and web-2. Tests play its controllers.
type fakeKube struct {
	t         *testing.T
	nodes     []core.Node
	pods      []core.Pod
	answers   map[string]string // JSON by path; one with a code is an error
	moved     map[string]string // the data of bastide's ConfigMap
	evicted   []string
	successor func(old core.Pod) []core.Pod // optional: what replaces an evicted pod
	before    func(r *http.Request)         // optional
	said      []string
}

func newKube(t *testing.T, pods ...core.Pod) *fakeKube {
	k := &fakeKube{t: t, pods: pods, answers: map[string]string{}}
	for _, name := range []string{"web-1", "web-2"} {
		k.nodes = append(k.nodes, core.Node{ObjectMeta: metav1.ObjectMeta{Name: name},
			Status: core.NodeStatus{Conditions: []core.NodeCondition{{Type: core.NodeReady, Status: core.ConditionTrue}}}})
	}
	return k
}

// readyPod is a pod whose controller has its name up to the first dash.
func readyPod(name, kind, node string) core.Pod {
	owner, _, _ := strings.Cut(name, "-")
	return core.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: "shop", UID: types.UID(name),
			OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: kind, Name: owner, Controller: new(true)}}},
		Spec:   core.PodSpec{NodeName: node, RestartPolicy: core.RestartPolicyAlways},
		Status: core.PodStatus{Phase: core.PodRunning, Conditions: []core.PodCondition{{Type: core.PodReady, Status: core.ConditionTrue}}},
	}
}

// run is a new run of bastide, whose waits end after patience. stay are the nodes of its file.
func (k *fakeKube) run(patience time.Duration, stay ...string) (*Drainer, *kube.Client) {
	c := newDrainer(patience)
	for _, name := range stay {
		c.Nodes = append(c.Nodes, estate.Node{Name: name, Role: estate.RoleWorker})
	}
	c.Candidates = c.Nodes
	api, err := kube.New("https://172.16.0.3:6443", k, time.Minute)
	if err != nil {
		k.t.Fatal(err)
	}
	return c, api
}

// Waits of tests: one that has to end by itself, and one that has to expire.
const (
	endless = time.Hour
	instant = 20 * time.Millisecond
)

func (k *fakeKube) say(text string) { k.said = append(k.said, text) }

func (k *fakeKube) remove(patience time.Duration, node string, stay ...string) error {
	c, api := k.run(patience, stay...)
	return drainNamed(k.t, c, api, node, k.say)
}

func (k *fakeKube) RoundTrip(r *http.Request) (*http.Response, error) {
	defer oneEvictionAtATime(r)()
	if k.before != nil {
		k.before(r)
	}
	text := k.answer(r)
	status := struct{ Code int }{http.StatusOK}
	if err := json.Unmarshal([]byte(text), &status); err != nil {
		return nil, err
	}
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status.Code)
	_, err := w.WriteString(text)
	return w.Result(), err
}

func failure(code int, reason, message, more string) string {
	return fmt.Sprintf(`{"kind":"Status","apiVersion":"v1","status":"Failure","code":%d,"reason":%q,"message":%q%s}`, code, reason, message, more)
}

var notThere = failure(http.StatusNotFound, "NotFound", "not found", "")

func asJSON[T any](t *testing.T, value T) string {
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func bodyOf[T any](t *testing.T, r *http.Request) (body T) {
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		t.Fatal(err)
	}
	return body
}

func (k *fakeKube) answer(r *http.Request) string {
	at := r.URL.Path
	if text, given := k.answers[at]; given {
		return text
	}
	switch {
	case at == "/api/v1/nodes":
		return asJSON(k.t, core.NodeList{Items: k.nodes})
	case path.Dir(at) == "/api/v1/nodes":
		return k.node(r)
	case path.Base(at) == "pods":
		node, chosen := strings.CutPrefix(r.URL.Query().Get("fieldSelector"), "spec.nodeName=")
		return asJSON(k.t, core.PodList{Items: slices.DeleteFunc(slices.Clone(k.pods), func(p core.Pod) bool { return chosen && p.Spec.NodeName != node })})
	case path.Base(path.Dir(at)) == "pods" && r.Method == http.MethodDelete:
		return k.evict(policy.Eviction{ObjectMeta: metav1.ObjectMeta{Name: path.Base(at)}, DeleteOptions: new(bodyOf[metav1.DeleteOptions](k.t, r))})
	case path.Base(at) == "eviction":
		return k.evict(bodyOf[policy.Eviction](k.t, r))
	case strings.Contains(at, "/configmaps"):
		return k.configMap(r)
	case at == "/apis/apps/v1":
		return `{"resources":[{"name":"statefulsets","kind":"StatefulSet","namespaced":true},{"name":"deployments","kind":"Deployment","namespaced":true}]}`
	case strings.HasPrefix(at, "/apis/apps/v1/"):
		return `{"apiVersion":"apps/v1","kind":"StatefulSet","metadata":{"namespace":"shop"}}`
	}
	return "{}"
}

func (k *fakeKube) node(r *http.Request) string {
	i := slices.IndexFunc(k.nodes, func(n core.Node) bool { return n.Name == path.Base(r.URL.Path) })
	if i < 0 {
		return notThere
	}
	n := &k.nodes[i]
	if r.Method == http.MethodPatch {
		n.Spec.Unschedulable = bodyOf[core.Node](k.t, r).Spec.Unschedulable
		n.ManagedFields = []metav1.ManagedFieldsEntry{managed(r.URL.Query().Get("fieldManager"), `{"f:spec":{"f:unschedulable":{}}}`)}
	}
	return asJSON(k.t, n)
}

func managed(by, fields string) metav1.ManagedFieldsEntry {
	return metav1.ManagedFieldsEntry{Manager: by, FieldsV1: &metav1.FieldsV1{Raw: []byte(fields)}}
}

func (k *fakeKube) evict(e policy.Eviction) string {
	i := slices.IndexFunc(k.pods, func(p core.Pod) bool { return p.Name == e.Name })
	if i < 0 {
		return notThere
	}
	old := k.pods[i]
	if o := e.DeleteOptions; o != nil && o.Preconditions != nil && *o.Preconditions.UID != old.UID {
		return failure(http.StatusConflict, "Conflict", "the UID in the precondition does not match the UID in record", "")
	}
	if k.evicted = append(k.evicted, string(old.UID)); len(k.evicted) > 20 {
		panic(fmt.Sprint("the evictions do not end: ", k.evicted)) // this is not the goroutine of the test
	}
	k.pods = slices.Delete(k.pods, i, i+1)
	if k.successor != nil {
		old.UID += "+"
		k.pods = append(k.pods, k.successor(old)...)
	}
	return "{}"
}

func (k *fakeKube) configMap(r *http.Request) string {
	if r.Method == http.MethodPost {
		k.moved = map[string]string{}
	}
	if k.moved == nil {
		return notThere
	}
	if r.Method != http.MethodGet {
		for key, value := range bodyOf[struct{ Data map[string]*string }](k.t, r).Data {
			delete(k.moved, key)
			if value != nil {
				k.moved[key] = *value
			}
		}
	}
	return asJSON(k.t, core.ConfigMap{Data: k.moved})
}

func wantWords(t *testing.T, text string, words ...string) {
	t.Helper()
	for _, w := range words {
		if !strings.Contains(text, w) {
			t.Errorf("%q lacks %q", text, w)
		}
	}
}

func newDrainer(patience time.Duration) *Drainer {
	return &Drainer{Warn: func(string) {}, Limits: Limits{Call: time.Minute, Drain: patience, Patience: patience,
		Silence: patience, Shutdown: 30 * time.Second, Pauses: poll.Pauses{Min: time.Millisecond, Max: time.Millisecond}}}
}

// drainNamed drains a node as the API has it now.
func drainNamed(t *testing.T, c *Drainer, api *kube.Client, node string, say func(text string)) error {
	k, there, err := kube.ReadNode(t.Context(), api, node)
	if err != nil || !there {
		t.Fatalf("the node %s was not read: %v", node, err)
	}
	return c.Drain(t.Context(), api, k, say)
}

var evictions sync.Mutex

// oneEvictionAtATime protects the fakes from the only calls that a drain makes side by side.
func oneEvictionAtATime(r *http.Request) (done func()) {
	if !strings.HasSuffix(r.URL.Path, "/eviction") {
		return func() {}
	}
	evictions.Lock()
	return evictions.Unlock
}
