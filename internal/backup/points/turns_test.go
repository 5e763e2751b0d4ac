package points

import (
	"net/http"
	"path"
	"slices"
	"sync"
	"testing"

	"bastide/internal/kube/reclaim"
)

func TestAStandbyIsSavedBeforeItsPrimaryAndDataBeforeItsLog(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1000, 0)
	claims := map[string]string{}
	for _, role := range []string{"primary", "replica"} {
		for _, content := range []string{"PG_WAL", "PG_TABLESPACE", "PG_DATA"} {
			id := w.volume()
			claims[id] = role + " " + content
			w.claim(id, reclaim.Driver, id).SetLabels(
				map[string]string{"cnpg.io/cluster": "pg", "cnpg.io/instanceRole": role, "cnpg.io/pvcRole": content})
		}
	}

	var mu sync.Mutex
	var read string
	var saved []string
	_, err := w.keeper(func(next http.RoundTripper) http.RoundTripper {
		return roundTrip(func(r *http.Request) (*http.Response, error) {
			mu.Lock()
			defer mu.Unlock()
			if claim, found := claims[path.Base(r.URL.Path)]; found { // each snapshot begins with this call
				read = claim
			}

			answer, err := next.RoundTrip(r)
			accepted := err == nil && answer.StatusCode == http.StatusOK // the newest volume may still be busy
			if accepted && r.Method == http.MethodPost && r.URL.Path == blocks+"/snapshots" {
				saved = append(saved, read)
			}
			return answer, err
		})
	}).Take(t.Context())
	w.must(err)

	want := []string{"replica PG_DATA", "replica PG_TABLESPACE", "replica PG_WAL", "primary PG_DATA", "primary PG_TABLESPACE", "primary PG_WAL"}
	if !slices.Equal(saved, want) {
		t.Errorf("saved %q, want %q", saved, want)
	}
}
