package estate

import (
	"strings"
	"testing"
)

func TestVersionsOfTraefikThatGetAWarning(t *testing.T) {
	for version, want := range map[string]string{
		"v3.7.9": "vulnerabilities", "v3.7.17": "vulnerabilities", CurrentTraefik: "", "v3.7.100": "", "v3.8.0-rc.1": "checked only",
	} {
		got := ""
		g := Edge{Hosts: []EdgeHost{{}}, Proxy: ProxyTraefik, Traefik: Traefik{Version: version}}
		g.versionWarnings(func(_, what, _, _ string) { got += what })
		if !strings.Contains(got, want) || (want == "" && got != "") {
			t.Errorf("%s: %q, want %q", version, got, want)
		}
	}
}
