//go:build cluster || soak

package addons

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
)

func TestLargeAddOnsNeedFewRequests(t *testing.T) {
	t.Parallel()
	const (
		count    = 200
		overhead = 40 // for discovery, lists and the inventory
	)
	b := startServer(t).bench(t)
	var requests atomic.Int64
	server := b.transport
	b.transport = calls(func(r *http.Request) (*http.Response, error) {
		requests.Add(1)
		return server.RoundTrip(r)
	})
	wantAtMost := func(work string, most int64) {
		t.Helper()
		if sent := requests.Swap(0); sent > most {
			t.Errorf("%s takes %d requests, want at most %d", work, sent, most)
		}
	}

	var objects []string
	for i := range count {
		objects = append(objects, fmt.Sprintf("{apiVersion: v1, kind: ConfigMap, metadata: {name: m%d, namespace: default}}", i))
	}
	b.manifest("many", objects...)
	must(b.try(t.Context()))(t)
	wantAtMost("applying", 2*count+overhead)

	b.manifest("many", objects[0])
	b.says(b.plan(), fmt.Sprint("m", count-1))
	wantAtMost("a plan in which they leave", overhead)
}
