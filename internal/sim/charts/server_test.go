package charts

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/sim/clock"
	"bastide/internal/sim/fault"
)

type watch struct {
	*fault.Engine
	last int // status of the last call
}

func (w *watch) Faults() *fault.Engine { return w.Engine }
func (w *watch) Begin(*http.Request) func(int, *fault.HTTP) {
	return func(status int, _ *fault.HTTP) { w.last = status }
}

func TestAnswers(t *testing.T) {
	w := &watch{Engine: fault.NewEngine(clock.New(1000))}
	server := &Server{Folders: []string{t.TempDir(), filepath.Join(t.TempDir(), "missing")}, Watch: w}
	s := httptest.NewServer(server)
	defer s.Close()
	ask := func(path string, status int, words string) {
		t.Helper()
		r := httptest.NewRecorder()
		server.ServeHTTP(r, httptest.NewRequest(http.MethodGet, path, nil))
		if r.Code != status || w.last != status || !strings.Contains(r.Body.String(), words) {
			t.Errorf("%s: %d %q, logged as %d; want %d %q", path, r.Code, r.Body, w.last, status, words)
		}
	}
	ask("/a.example/index.yaml", 200, "entries: {}")
	if err := os.WriteFile(filepath.Join(server.Folders[0], "my-app-1.2.3-rc.1+b.tgz"), []byte("archive"), 0o600); err != nil {
		t.Fatal(err)
	}
	ask("/a.example/index.yaml", 200, "version: 1.2.3-rc.1+b")
	ask("/a.example/deep/my-app-1.2.3-rc.1+b.tgz", 200, "archive")
	ask("/a.example/my-app-1.2.3.tgz", 404, "has no my-app-1.2.3.tgz")
	ask("/a.example/v2/charts/my-app/manifests/1.2.3-rc.1_b", 401, "UNAUTHORIZED")

	release := filepath.Join(server.Folders[0], "b.example", "v1")
	if err := os.MkdirAll(release, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(release, "install.yaml"), []byte("kinds"), 0o600); err != nil {
		t.Fatal(err)
	}
	ask("/b.example/v1/install.yaml", 200, "kinds")
	ask("/a.example/v1/install.yaml", 404, "has no v1/install.yaml")

	if err := w.Load(fault.Script{HTTP: []fault.HTTPRule{{Path: "/**/index.yaml", Status: 503}, {Path: "/**/*.tgz", Drop: true}}}); err != nil {
		t.Fatal(err)
	}
	ask("/a.example/index.yaml", 503, "Unavailable")
	if resp, err := http.Get(s.URL + "/a.example/my-app-1.2.3-rc.1+b.tgz"); err == nil {
		_ = resp.Body.Close()
		t.Errorf("the connection was not cut: %s", resp.Status)
	}
}
