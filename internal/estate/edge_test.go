package estate

import (
	"os"
	"strings"
	"testing"
)

func TestWhatIsOpenToEverybody(t *testing.T) {
	text, err := os.ReadFile("testdata/valid/public.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ at, value, refused, warned string }{
		{"edge", "{onControlPlane: true}", "", "talos.version pools maintenance.alerts.heartbeat"},
		{"edge", "{pools: [web]}", "edge.pools[0]", ""},
		{"edge", "{pools: [web, web]}", "edge.pools[0] edge.pools[1]", ""},
		{"admin.talosApi", "onDemand", "", "talos.version pools maintenance.alerts.heartbeat"},
		{"admin.talosApi", "never", "admin.talosApi", ""},
		{"pools", "[{name: edge, count: 1, type: EM-A116X-SSD}]", "", "talos.version maintenance.alerts.heartbeat"},
		{"pools", "[{name: edge, count: 1, type: EM-FOO}]", "", "talos.version maintenance.alerts.heartbeat pools[0].type"}, // Scaleway may have it
		{"admin.cidrs", "[0.0.0.0/0]", "admin.cidrs[0]", ""},
		{"admin.openToTheWorld", "true", "", "talos.version pools admin.openToTheWorld maintenance.alerts.heartbeat"}, // no range needs it
	} {
		changed := mutate(t, text, c.at, c.value)
		if got := strings.Join(refusedPaths(t, changed), " "); got != c.refused {
			t.Errorf("%s: %s: refused %q, want %q", c.at, c.value, got, c.refused)
		}
		if c.refused == "" {
			warns(t, changed, c.warned)
		}
	}
	open := mutate(t, mutate(t, text, "admin.cidrs", "[0.0.0.0/1, 128.0.0.0/1]"), "admin.openToTheWorld", "true")
	if refused := refusedPaths(t, open); len(refused) > 0 {
		t.Errorf("openToTheWorld: refused %v", refused)
	}
	all := warns(t, open, "talos.version pools admin.openToTheWorld maintenance.alerts.heartbeat")
	if !strings.Contains(all, "0.0.0.0/1 and 128.0.0.0/1") {
		t.Errorf("the warning does not name the ranges: %s", all)
	}
}

func warns(t *testing.T, text []byte, paths string) string {
	t.Helper()
	e, err := Parse("estate.yaml", text)
	if err != nil {
		t.Fatal(err)
	}
	var got, all []string
	for _, w := range e.Warnings() {
		got, all = append(got, w.Path), append(all, w.Error())
	}
	if strings.Join(got, " ") != paths {
		t.Errorf("warned about %v, want %s", got, paths)
	}
	return strings.Join(all, "\n")
}
