package wizard

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"bastide/internal/command/maintain/news"
	"bastide/internal/image/factory"
)

func TestANewFileGetsTheNewestPatches(t *testing.T) {
	const talos = `["v1.13.20", "v1.14.3", "v1.14.12", "v1.14.9", "v1.14.13-rc.1", "v1.15.2"]`
	for name, c := range map[string]struct {
		talos, kubernetes, builtIn, want string
		notices                          int
	}{
		"both answer":             {talos, "v1.36.11", "", "v1.14.12 1.36.11", 0},
		"none answers":            {"", "", "", "v1.14.3 1.36.3", 1},
		"one is a login page":     {talos, "<html>", "", "v1.14.12 1.36.3", 1},
		"mirrors are behind":      {`["v1.13.20"]`, "v1.36.1", "", "v1.14.3 1.36.3", 0},
		"the known one is broken": {`["v1.14.2"]`, "v1.36.3", "", "v1.14.2 1.36.3", 0},
		"nobody is asked":         {talos, "v1.36.11", "1", "v1.14.3 1.36.3", 0},
	} {
		files := map[string]string{"/versions": c.talos, "/stable-1.36.txt": c.kubernetes, "/stable.txt": "v1.37.4", "/stable-1.37.txt": "v1.37.4"}
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if files[r.URL.Path] == "" {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
			_, _ = io.WriteString(w, files[r.URL.Path])
		}))
		t.Cleanup(server.Close)
		env := map[string]string{factory.Variable: server.URL, news.Variable: server.URL, builtInVariable: c.builtIn}
		var notices []string
		w := &wizard{answers: answers{Talos: "v1.14.3", Kubernetes: "1.36.3"}}
		w.LookupEnv = func(name string) (string, bool) { return env[name], true }
		w.Notice = func(text string) { notices = append(notices, text) }
		w.askForVersions(t.Context())()
		if got := w.Talos + " " + w.Kubernetes; got != c.want || len(notices) != c.notices {
			t.Errorf("%s: got %s and %q", name, got, notices)
		}
	}
}

func TestANewFileGetsNoKubernetesWithoutAKubeletImage(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v2/siderolabs/kubelet/manifests/v1.36.11" {
			w.WriteHeader(http.StatusNotFound)
		}
		_, _ = io.WriteString(w, "v1.36.11")
	}))
	t.Cleanup(server.Close)
	env := map[string]string{factory.Variable: server.URL, news.Variable: server.URL}
	w := &wizard{answers: answers{Talos: "v1.14.3", Kubernetes: "1.36.3"}}
	w.LookupEnv = func(name string) (string, bool) { return env[name], true }
	w.Notice = func(string) {}
	w.askForVersions(t.Context())()
	if w.Kubernetes != "1.36.10" {
		t.Errorf("got %s", w.Kubernetes)
	}
}
