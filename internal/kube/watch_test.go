package kube

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"
)

func TestAWatchEndsWithTheAwaitedChange(t *testing.T) {
	const event = `{"type": %q, "object": {"kind": "Deployment", "metadata": {"generation": %d}}}` + "\n"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.RequestURI() {
		case "/apis/apps/v1":
			_, _ = fmt.Fprint(w, `{"resources": [{"name": "deployments", "kind": "Deployment", "namespaced": true}]}`)
		case "/apis/apps/v1/namespaces/shop/deployments?fieldSelector=metadata.name%3Dweb&watch=true":
			_, _ = fmt.Fprintf(w, event+event+event, "ADDED", 1, "MODIFIED", 2, "DELETED", 3)
		default:
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	client, err := New(server.URL, server.Client().Transport, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	web := &Object{}
	web.SetAPIVersion("apps/v1")
	web.SetKind("Deployment")
	web.SetNamespace("shop")
	web.SetName("web")

	for awaited, succeeds := range map[int64]bool{2: true, 3: false} { // a deleted object is not the awaited one
		var seen []int64
		err := client.WatchUntil(t.Context(), web, func(o *Object) bool {
			seen = append(seen, o.GetGeneration())
			return o.GetGeneration() == awaited
		})
		if (err == nil) != succeeds || !slices.Equal(seen, []int64{1, 2}) {
			t.Errorf("awaiting generation %d, it saw %v and returned %v", awaited, seen, err)
		}
	}
}
