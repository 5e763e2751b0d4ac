package rehearsal

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/addons/source"
	"bastide/internal/estate"
)

// A manifest is downloaded once, and reaches the region of every later rehearsal without a network.
func TestOffer(t *testing.T) {
	mirror := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.URL.Path) }))
	env := map[string]string{"BASTIDE_CACHE": t.TempDir()}
	offer := func(offline bool) (string, error) {
		s := &Stage{Env: t.TempDir(), Region: t.TempDir()}
		o := source.Options{Offline: offline, LookupEnv: func(string) (string, bool) { return mirror.URL, true }}
		_, err := s.Offer(t.Context(), o, &estate.Estate{Dir: t.TempDir()}, []Need{{Chart: source.Manifest("https://example.org/a/b.yaml?raw=1")}},
			func(name string) string { return env[name] })
		text, _ := os.ReadFile(filepath.Join(s.Region, "charts/example.org/a/b.yaml"))
		return string(text), err
	}
	if _, err := offer(true); err == nil || !strings.Contains(err.Error(), "once without --offline") {
		t.Errorf("offline with an empty cache: %v", err)
	}
	for _, offline := range []bool{false, true, false} {
		if text, err := offer(offline); err != nil || text != "/example.org/a/b.yaml" {
			t.Errorf("offline %v: the region has %q; error: %v", offline, text, err)
		}
		mirror.Close()
	}
}
