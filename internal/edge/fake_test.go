package edge

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll"
)

// Waits of tests: one that has to end by itself, and one that has to expire.
const (
	endless = time.Hour
	instant = 20 * time.Millisecond
)

// publicEdge is the Kubernetes API and the DNS record of an edge whose nodes each begin with a proxy of revision 1.
type publicEdge struct {
	t         *testing.T
	names     []string
	dead      string
	addresses map[string]netip.Addr

	listed []netip.Addr  // the addresses in DNS
	ttl    time.Duration // how long clients keep them

	warnings []string

	pods      []core.Pod
	deleted   []string                    // names of pods
	successor func(old core.Pod) core.Pod // what replaces a deleted pod
	answers   map[string]string           // JSON by path; one with a code is an error
}

func newPublicEdge(t *testing.T, names ...string) *publicEdge {
	e := &publicEdge{t: t, names: names, addresses: map[string]netip.Addr{}, answers: map[string]string{}}
	for i, name := range names {
		e.addresses[name] = netip.AddrFrom4([4]byte{192, 0, 2, byte(i + 1)})
		p := readyPod("edge-"+name, name)
		p.Labels = revisionLabel(1)
		e.pods = append(e.pods, p)
		e.listed = append(e.listed, e.addresses[name])
	}
	return e
}

func readyPod(name, node string) core.Pod {
	ready := core.PodCondition{Type: core.PodReady, Status: core.ConditionTrue}
	return core.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: estate.EdgeNamespace},
		Spec:       core.PodSpec{NodeName: node},
		Status:     core.PodStatus{Phase: core.PodRunning, Conditions: []core.PodCondition{ready}},
	}
}

func revisionLabel(n int64) map[string]string {
	return map[string]string{apps.ControllerRevisionHashLabelKey: fmt.Sprint(n)}
}

// revise changes the DaemonSet. Its new pods get ready only if they work.
func (e *publicEdge) revise(n int64, works bool) {
	revision := apps.ControllerRevision{ObjectMeta: metav1.ObjectMeta{Labels: revisionLabel(n)}, Revision: n}
	e.answers["/apis/apps/v1/namespaces/"+estate.EdgeNamespace+"/controllerrevisions"] = asJSON(e.t,
		apps.ControllerRevisionList{Items: []apps.ControllerRevision{revision}})
	e.successor = func(old core.Pod) core.Pod {
		p := readyPod(old.Name, old.Spec.NodeName)
		p.Labels = revisionLabel(n)
		if !works {
			p.Status.Conditions = nil
		}
		return p
	}
}

func (e *publicEdge) Point(_ context.Context, _ []blueprint.Step, in []netip.Addr,
	out netip.Addr) (time.Duration, error) {
	rest := slices.DeleteFunc(slices.Concat(e.listed, in), func(a netip.Addr) bool { return a == out })
	slices.SortFunc(rest, netip.Addr.Compare)
	if len(rest) > 0 {
		e.listed = slices.Compact(rest)
	}
	return e.ttl, nil
}

func (e *publicEdge) Balanced(context.Context) (map[netip.Addr]bool, error) { return nil, nil }

func (e *publicEdge) RoundTrip(r *http.Request) (*http.Response, error) {
	text := e.answer(r)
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

func (e *publicEdge) answer(r *http.Request) string {
	if text, given := e.answers[r.URL.Path]; given {
		return text
	}
	switch last := path.Base(r.URL.Path); {
	case last == "pods":
		return asJSON(e.t, core.PodList{Items: e.pods})
	case r.Method == http.MethodDelete:
		i := slices.IndexFunc(e.pods, func(p core.Pod) bool { return p.Name == last })
		successor := e.successor(e.pods[i])
		e.pods = append(slices.Delete(e.pods, i, i+1), successor)
		e.deleted = append(e.deleted, last)
	}
	return "{}"
}

func (e *publicEdge) connect() (*kube.Client, error) {
	return kube.New("https://kubernetes.invalid", e, time.Minute)
}

// readNodes has all nodes Ready, unless a test lets the API refuse.
func (e *publicEdge) readNodes(ctx context.Context) (nodes []kube.Node, err error) {
	api, err := e.connect()
	if err != nil {
		return nil, err
	}
	for _, name := range e.names {
		nodes = append(nodes, kube.Node{Name: name, Ready: true})
	}
	return nodes, api.Get(ctx, "/api/v1/nodes", &core.NodeList{})
}

// router is that of a new run of bastide, whose waits end after patience.
func (e *publicEdge) router(patience time.Duration) *Router {
	record := blueprint.DNSRecord{Nodes: e.names}
	for _, name := range e.names {
		record.Values = append(record.Values, e.addresses[name].String())
	}
	return &Router{
		Estate: &estate.Estate{
			Network: estate.Network{Mode: estate.ModePublic},
			Edge:    estate.Edge{Hosts: []estate.EdgeHost{{Name: "app.example.org"}}},
		},
		Records: []blueprint.Step{{ID: "record", Spec: record}},
		Cloud:   e,
		Cluster: Cluster{
			Connect:  e.connect,
			Nodes:    e.readNodes,
			Surveyed: func() plan.Live { return plan.Live{Steps: map[string]plan.Observed{"record": {Spec: record}}} },
			Dead:     func(node string) bool { return node == e.dead },
			Fresh:    func(string) bool { return false },
			Address:  func(node string) netip.Addr { return e.addresses[node] },
		},
		Limits: Limits{Turn: patience, Service: patience},
		Pauses: poll.Pauses{Min: time.Millisecond, Max: time.Millisecond},
		Warn:   func(text string) { e.warnings = append(e.warnings, text) },
	}
}

func (e *publicEdge) say(text string) { e.t.Log(text) }

func asJSON[T any](t *testing.T, value T) string {
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func wantWords(t *testing.T, text string, words ...string) {
	t.Helper()
	for _, w := range words {
		if !strings.Contains(text, w) {
			t.Errorf("%q lacks %q", text, w)
		}
	}
}
