package news

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/image/factory"
	"bastide/internal/outcome/problem"
)

// environment has its Talos from a base, and its own Kubernetes.
func environment(t *testing.T, talos, kubernetes string) string {
	t.Helper()
	base, err := os.ReadFile("../../../estate/testdata/valid/minimal.yaml")
	dir := t.TempDir()
	for name, text := range map[string]string{"base.yaml": strings.Replace(string(base), "v1.12.0", talos, 1),
		estate.FileName: "apiVersion: bastide/v1\nkind: Estate\nextends: base.yaml\nname: mine\nkubernetes: {version: " + kubernetes + "}\n"} {
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func load(t *testing.T, dir string) *estate.Estate {
	t.Helper()
	e, err := estate.Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

var kubernetes = strings.Fields("v1.30.9 v1.31.9 v1.32.9 v1.33.9 v1.34.9 v1.35.9 v1.36.9 v1.37.10")

func TestNews(t *testing.T) {
	for _, c := range []struct {
		talos, kubernetes, listed string
		broken                    bool
		want                      string
	}{
		{"v1.14.1", "1.37.10", "v1.13.20 v1.14.1 v1.15.0-rc.1 v2.0.0 latest", false, ""},
		{"v1.14.3", "1.37.11", "v1.14.1", false, ""}, // a mirror lags
		{"v1.14.9", "1.37.9", "v1.14.10 v1.14.9", false, "new-release Talos v1.14.10 > v1.14.10; new-release Kubernetes 1.37.10 > 1.37.10"},
		{"v1.14.0-rc.1", "1.37.10", "v1.14.0-rc.2 v1.14.0", false, "new-release Talos v1.14.0 > v1.14.0"},
		{"v1.12.7", "1.35.9", "v1.12.7 v1.13.2 v1.14.1", false, "support-ended Talos 1.12 > bastide plan ENV"}, // upgrade needs 1.13
		{"v1.13.9", "1.35.9", "v1.13.9 v1.14.1 v1.15.0", false, "support-ended Talos 1.13 > v1.14.1"},
		{"v1.12.7", "1.35.9", "v1.12.7 v1.14.1", false, "support-ended Talos 1.12 > the Image Factory has no release to which it can be upgraded"},
		{"v1.14.1", "1.34.9", "v1.14.1", false, "support-ended Kubernetes 1.34 > 1.35.9"},
		{"v1.14.1", "1.37.10", "v1.14.1 v1.15.0", false, "support-ended Talos 1.14 > v1.15.0"},
		{"v1.15.0", "1.37.10", "v1.15.0 v1.16.0", false, "support-ended Talos 1.15 > v1.16.0 --allow-unknown-version"},
		{"v1.15.0", "1.37.9", "v1.15.0", false, "new-release Kubernetes 1.37.10 > 1.37.10"},
		{"v1.15.0", "1.34.9", "v1.15.0", false, "support-ended Kubernetes 1.34 > 1.35.9"},
		{"v1.14.1", "1.37.10", "v1.14.0 v1.14.2", true, "release-broken Talos v1.14.1 > v1.14.2; new-release Talos v1.14.2 > v1.14.2"},
	} {
		var have []string
		for _, p := range Of(load(t, environment(t, c.talos, c.kubernetes)),
			Releases{Talos: strings.Fields(c.listed), Broken: c.broken, Kubernetes: kubernetes}) {
			if p.Advice.Command.String() != "" {
				p.Advice.Text = strings.TrimPrefix(p.Advice.Command.String(), "bastide upgrade ENV --to ")
			}
			have = append(have, p.Cause.String()+" "+p.Subject+" > "+p.Advice.Text)
		}
		if strings.Join(have, "; ") != c.want {
			t.Errorf("%+v:\n%q", c, have)
		}
	}
}

// Whichever advice a user follows, by its command or at its line, each file is valid, and the last has no news.
func TestAdviceLeadsToSupportedVersions(t *testing.T) {
	releases := Releases{Talos: strings.Fields("v1.12.0 v1.12.7 v1.13.9 v1.14.1"), Kubernetes: kubernetes}
	for _, start := range []string{"1.30.0", "1.35.0"} {
		for choice := range 3 {
			dir := environment(t, "v1.12.0", start)
			for steps := 0; ; steps++ {
				e := load(t, dir)
				all := Of(e, releases)
				if len(all) == 0 && e.Talos.Version == "v1.14.1" && e.Kubernetes.Version == "1.35.9" {
					break
				}
				if len(all) == 0 || steps > 20 {
					t.Fatalf("stuck at %s and %s: %v", e.Talos.Version, e.Kubernetes.Version, all)
				}
				follow(t, dir, e, all[min(choice, len(all)-1)], choice == 1)
			}
		}
	}
}

var advisedLine = regexp.MustCompile(`set \w+\.version to (\S+) at (.+):(\d+), `)

// follow changes the file as a piece of news advises: as its command would, or by editing the line that it names.
func follow(t *testing.T, dir string, e *estate.Estate, p problem.Problem, byCommand bool) {
	t.Helper()
	m := advisedLine.FindStringSubmatch(p.Advice.Text)
	old := e.Kubernetes.Version
	file := estate.FileName
	if m[1][0] == 'v' {
		old, file = e.Talos.Version, "base.yaml"
	}
	if step := parse(m[1]).minor - parse(old).minor; step < 0 || step > 1 {
		t.Fatalf("from %s: %s", old, p)
	}
	text, err := os.ReadFile(m[2])
	switch {
	case byCommand && p.Advice.Command.String() != "bastide plan ENV":
		_, err = estate.SetVersion(dir, strings.TrimPrefix(p.Advice.Command.String(), "bastide upgrade ENV --to "))
	case err == nil && filepath.Base(m[2]) == file && fmt.Sprint(1+strings.Count(string(text[:strings.Index(string(text), old)]), "\n")) == m[3]:
		err = os.WriteFile(m[2], []byte(strings.Replace(string(text), old, m[1], 1)), 0o600)
	default:
		t.Fatalf("that line does not set %s: %s", old, p)
	}
	if err != nil {
		t.Fatal(p, err)
	}
}

func TestSourceAsksSeldom(t *testing.T) {
	var asked atomic.Int32
	var down atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.RequestURI == "/versions" {
			asked.Add(1)
		}
		text, is := map[string]string{"/versions": `["v1.14.0"]`, "/versions?broken=true": `["v1.14.1"]`, "/stable.txt": "v1.37.2\n",
			"/stable-1.37.txt": "v1.37.2"}[r.RequestURI]
		if down.Load() {
			w.WriteHeader(http.StatusBadGateway)
		} else if !is {
			w.WriteHeader(http.StatusNotFound)
		}
		_, _ = w.Write([]byte(text))
	}))
	defer server.Close()
	e := load(t, environment(t, "v1.14.1", "1.37.0"))
	s := &Source{}
	start := time.Now()
	o := factory.Options{LookupEnv: func(string) (string, bool) { return server.URL, true }}
	for _, c := range []struct {
		minute, asked int32
		down          bool
	}{{0, 1, false}, {59, 1, false}, {61, 2, true}, {62, 2, true}, {67, 3, false}} {
		down.Store(c.down)
		r := s.Ask(t.Context(), e, o, start.Add(time.Duration(c.minute)*time.Minute))()
		if asked.Load() != c.asked || r.Broken == c.down || (r.TalosErr != nil) != c.down || (r.KubernetesErr != nil) != c.down {
			t.Errorf("%+v: asked %d times: %+v", c, asked.Load(), r)
		}
	}
}

func TestAVulnerableVersionIsNewsUntilItIsAcknowledged(t *testing.T) {
	e := load(t, environment(t, "v1.14.1", "1.36.9"))
	e.GitOps = &estate.GitOps{Version: "10.8.0"}

	news := Of(e, Releases{})
	if len(news) != 1 || news[0].Cause != problem.VersionVulnerable || !strings.Contains(news[0].Advice.Text, "under gitops") {
		t.Errorf("the news are %v", news)
	}

	e.Acknowledged = []string{"gitops.version=10.8.0"}
	if news := Of(e, Releases{}); len(news) > 0 {
		t.Errorf("the acknowledged version is news: %v", news)
	}
}
