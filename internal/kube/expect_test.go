package kube

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// countingAPI is an API server with ConfigMaps and Secrets. It counts its calls, and the objects that it sends.
type countingAPI struct {
	objects [][2]string // the namespace and the name of each
	noLists bool

	mu          sync.Mutex
	calls, sent int
}

func (c *countingAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.calls++
	w.Header().Set("Content-Type", "application/json")
	words := strings.Split(strings.TrimPrefix(r.URL.Path, "/api/v1"), "/")[1:]
	var items []any
	for _, o := range c.objects {
		if len(words) < 3 || (words[1] == o[0] && (len(words) == 3 || words[3] == o[1])) {
			items = append(items, map[string]any{"metadata": map[string]any{"namespace": o[0], "name": o[1]}})
		}
	}
	var answer any
	switch {
	case len(words) == 0:
		answer = json.RawMessage(
			`{"resources": [{"name": "configmaps", "kind": "ConfigMap", "namespaced": true}, {"name": "secrets", "kind": "Secret", "namespaced": true}]}`)
	case len(words) == 4 && len(items) == 0:
		w.WriteHeader(http.StatusNotFound)
	case len(words) == 4:
		answer = items[0]
		c.sent++
	case c.noLists:
		w.WriteHeader(http.StatusForbidden)
	default:
		from, _ := strconv.Atoi(r.FormValue("continue"))
		limit, _ := strconv.Atoi(r.FormValue("limit"))
		to := min(from+limit, len(items))
		next := ""
		if to < len(items) {
			next = strconv.Itoa(to)
		}
		answer = map[string]any{"metadata": map[string]any{"continue": next}, "items": items[from:to]}
		c.sent += to - from
	}
	_ = json.NewEncoder(w).Encode(answer)
}

func named(n, namespaces int, prefix string) (out [][2]string) {
	for i := range n {
		out = append(out, [2]string{fmt.Sprint("team-", i%namespaces), fmt.Sprint(prefix, i)})
	}
	return out
}

// Lists save calls, read few objects of others, and change no answer. The first wanted object does not exist.
func TestExpect(t *testing.T) {
	for what, c := range map[string]struct {
		kind           string
		wanted, others [][2]string
		noLists        bool
		calls, sent    int
	}{
		"a few":              {kind: "ConfigMap", wanted: named(5, 1, "a"), others: named(5, 1, "b"), calls: 6, sent: 4},
		"in one namespace":   {kind: "ConfigMap", wanted: named(40, 1, "a"), others: named(40, 4, "b"), calls: 2, sent: 49},
		"in many namespaces": {kind: "ConfigMap", wanted: named(40, 8, "a"), calls: 2, sent: 39},
		"several pages":      {kind: "ConfigMap", wanted: named(1500, 1, "a"), calls: 3, sent: 1499},
		"among many others":  {kind: "ConfigMap", wanted: named(40, 1, "a"), others: named(1000, 1, "b"), calls: 42, sent: 80 + 39},
		"no right to list":   {kind: "ConfigMap", wanted: named(40, 1, "a"), noLists: true, calls: 42, sent: 39},
		"Secrets":            {kind: "Secret", wanted: named(40, 1, "a"), others: named(5, 1, "b"), calls: 41, sent: 39},
	} {
		t.Run(what, func(t *testing.T) {
			cluster := &countingAPI{objects: slices.Concat(c.others, c.wanted[1:]), noLists: c.noLists}
			server := httptest.NewServer(cluster)
			defer server.Close()
			api, err := New(server.URL, server.Client().Transport, time.Hour)
			if err != nil {
				t.Fatal(err)
			}
			var objects []*Object
			for _, o := range c.wanted {
				objects = append(objects,
					&Object{Object: map[string]any{"apiVersion": "v1", "kind": c.kind, "metadata": map[string]any{"namespace": o[0], "name": o[1]}}})
			}
			api.Expect(t.Context(), objects)
			for i, o := range objects {
				found, err := api.Find(t.Context(), o)
				if err != nil || (found == nil) != (i == 0) || (found != nil && (found.GetName() != o.GetName() || found.GetNamespace() != o.GetNamespace())) {
					t.Fatalf("%s is %v, %v", o.GetName(), found, err)
				}
			}
			if cluster.calls != c.calls || cluster.sent != c.sent {
				t.Errorf("%d calls read %d objects, and not %d and %d", cluster.calls, cluster.sent, c.calls, c.sent)
			}
		})
	}
}
