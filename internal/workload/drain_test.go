package workload

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/kube"
)

// What a drain does with a pod, as kubectl drain does.
func TestPodsOfARemovedNode(t *testing.T) {
	for name, c := range map[string]struct {
		pod          string
		stays, alone bool
	}{
		"of a ReplicaSet": {pod: `{"metadata":{"ownerReferences":[{"kind":"ReplicaSet","controller":true}]}}`},
		"of a DaemonSet":  {pod: `{"metadata":{"ownerReferences":[{"kind":"DaemonSet","controller":true}]}}`, stays: true},
		"of the kubelet itself": {
			pod: `{"metadata":{"annotations":{"kubernetes.io/config.mirror":"x"},"ownerReferences":[{"kind":"Node","controller":true}]}}`, stays: true,
		},
		"by hand":                  {pod: `{}`, alone: true},
		"by hand, ended":           {pod: `{"status":{"phase":"Succeeded"}}`},
		"owned and not controlled": {pod: `{"metadata":{"ownerReferences":[{"kind":"Thing"}]}}`, alone: true},
	} {
		var p pod
		if err := json.Unmarshal([]byte(c.pod), &p); err != nil {
			t.Fatal(err)
		}
		if p.stays() != c.stays || !c.stays && p.alone() != c.alone {
			t.Errorf("%s: stays %v, alone %v", name, p.stays(), p.alone())
		}
	}
}

// api is a Kubernetes API with one node and its pods.
type api struct {
	ready    bool
	cordoned string            // by whom
	pods     map[string]string // name -> what the pod is, as JSON
	refusals map[string]int    // how often an eviction is refused; -1 for ever
	attached int               // how many looks still see a volume of the storage driver
	silent   int               // how many lists of pods get no answer
	evicted  []string
}

const budget = `{"kind":"Status","apiVersion":"v1","status":"Failure","code":429,"reason":"TooManyRequests","message":"Cannot evict pod as it would violate the pod's disruption budget.","details":{"causes":[{"reason":"DisruptionBudget","message":"The disruption budget web needs 2 healthy pods and has 2 currently"}]}}`

func (a *api) RoundTrip(r *http.Request) (*http.Response, error) {
	defer oneEvictionAtATime(r)()
	status, text := http.StatusOK, "{}"
	name := path.Base(strings.TrimSuffix(r.URL.Path, "/eviction"))
	switch {
	case r.URL.Path == "/api/v1/nodes/web-1" && r.Method == http.MethodPatch:
		body, _ := io.ReadAll(r.Body)
		if a.cordoned = ""; strings.Contains(string(body), "true") {
			a.cordoned = r.URL.Query().Get("fieldManager")
		}
	case r.URL.Path == "/api/v1/nodes/web-1":
		text = fmt.Sprintf(`{"metadata":{"name":"web-1","managedFields":[{"manager":%q,"fieldsV1":{"f:spec":{"f:unschedulable":{}}}}]},"spec":{"unschedulable":%v},
			"status":{"conditions":[{"type":"Ready","status":"%s"}]}}`, a.cordoned, a.cordoned != "", map[bool]string{true: "True", false: "Unknown"}[a.ready])
	case r.URL.Path == "/apis/storage.k8s.io/v1/volumeattachments":
		if a.attached--; a.attached > 0 {
			text = `{"items":[{"spec":{"nodeName":"web-1"}},{"spec":{"nodeName":"web-2"}}]}`
		}
	case r.URL.Path == "/api/v1/pods" && a.silent > 0:
		a.silent--
		return nil, io.ErrUnexpectedEOF
	case r.URL.Path == "/api/v1/pods":
		var items []string
		for _, name := range slices.Sorted(maps.Keys(a.pods)) {
			items = append(items, a.pods[name])
		}
		text = `{"items":[` + strings.Join(items, ",") + `]}`
	case path.Base(r.URL.Path) != "eviction":
	case a.refusals[name] != 0:
		a.refusals[name]--
		status, text = http.StatusTooManyRequests, budget
	default:
		a.evicted = append(a.evicted, name)
		if a.pods[name] = strings.Replace(a.pods[name], `"metadata":{`, `"metadata":{"deletionTimestamp":"2026-12-23T12:00:00Z",`, 1); a.ready {
			delete(a.pods, name)
		}
	}
	return &http.Response{StatusCode: status, Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(strings.NewReader(text)), Request: r}, nil
}

func aPod(name, owner string) string {
	return fmt.Sprintf(`{"metadata":{"name":%q,"uid":%[1]q,"namespace":"default","ownerReferences":[{"kind":%q,"controller":true}]}}`, name, owner)
}

func TestDrain(t *testing.T) {
	for name, c := range map[string]struct {
		api      api
		evicted  string
		says     []string // the error; nil when it works
		cordoned string   // by whom, afterwards
	}{
		"pods leave, a DaemonSet's stays": {api: api{ready: true, pods: map[string]string{"a": aPod("a", "ReplicaSet"), "b": aPod("b", "StatefulSet"), "c": aPod("c", "DaemonSet")}},
			evicted: "a b", cordoned: "bastide"},
		"a budget gives way": {api: api{ready: true, pods: map[string]string{"a": aPod("a", "ReplicaSet")}, refusals: map[string]int{"a": 2}}, evicted: "a", cordoned: "bastide"},
		"a budget that does not": {api: api{ready: true, pods: map[string]string{"a": aPod("a", "ReplicaSet"), "b": aPod("b", "ReplicaSet")}, refusals: map[string]int{"b": -1}}, evicted: "a",
			says: []string{"web-1 was not emptied within", "nothing of it was deleted", "cannot evict default/b", "The disruption budget web needs 2 healthy pods", "web-1 takes pods again"}},
		"one that bastide cordoned before": {api: api{ready: true, cordoned: "bastide", pods: map[string]string{"b": aPod("b", "ReplicaSet")}, refusals: map[string]int{"b": -1}},
			says: []string{"web-1 takes pods again"}},
		"one that a person cordoned before": {api: api{ready: true, cordoned: "kubectl", pods: map[string]string{"b": aPod("b", "ReplicaSet")}, refusals: map[string]int{"b": -1}},
			says: []string{"still takes no new pods", "`bastide node uncordon ENV web-1`"}, cordoned: "kubectl"},
		"a pod without a controller": {api: api{ready: true, pods: map[string]string{"a": `{"metadata":{"name":"a","namespace":"default"}}`}},
			says: []string{"no controller would start default/a", "kubectl ENV delete pod -n default a", "web-1 takes pods again"}},
		"a volume that is detached": {api: api{ready: true, attached: 4, pods: map[string]string{"a": aPod("a", "ReplicaSet")}}, evicted: "a", cordoned: "bastide"},
		"a kubelet that is silent":  {api: api{pods: map[string]string{"a": aPod("a", "ReplicaSet")}}, evicted: "a", cordoned: "bastide"},
	} {
		t.Run(name, func(t *testing.T) {
			patience := 4 * time.Second // a busy machine must not end a drain that works
			if c.says != nil {
				patience = 200 * time.Millisecond
			}
			err := c.api.drain(t, patience)
			slices.Sort(c.api.evicted) // they are asked for side by side
			if (err != nil) != (c.says != nil) || c.api.attached > 0 || c.api.cordoned != c.cordoned || strings.Join(c.api.evicted, " ") != c.evicted {
				t.Fatalf("error %v, cordoned %v, evicted %v", err, c.api.cordoned, c.api.evicted)
			}
			for _, words := range c.says {
				if !strings.Contains(err.Error(), words) {
					t.Errorf("%q lacks %q", err, words)
				}
			}
		})
	}
}

func (a *api) drain(t *testing.T, patience time.Duration) error {
	t.Helper()
	client, err := kube.New("https://172.16.0.3:6443", a, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	return drainNamed(t, newDrainer(patience), client, "web-1", func(string) {})
}

// An API that is away for a while does not end a drain. If it stays away, the node is not taken for
// empty, and takes pods again.
func TestFieldReport25DrainWithoutAnAPI(t *testing.T) {
	for _, silent := range []int{9, 1 << 30} {
		a := &api{ready: true, silent: silent, pods: map[string]string{"a": aPod("a", "ReplicaSet")}}
		patience := time.Minute
		if silent > 9 {
			patience = 200 * time.Millisecond
		}
		err := a.drain(t, patience)
		if silent == 9 && (err != nil || len(a.evicted) != 1 || a.cordoned != "bastide") {
			t.Errorf("after a silence: %v, evicted %v", err, a.evicted)
		}
		if silent > 9 && (err == nil || !strings.Contains(err.Error(), "did not answer") || a.cordoned != "") {
			t.Errorf("without an answer: %v, cordoned by %q", err, a.cordoned)
		}
	}
}
