package estate

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// withHosts is a small estate of a mode with one host, and with values at paths.
func withHosts(t *testing.T, mode string, changes ...string) []byte {
	t.Helper()
	text, err := os.ReadFile("testdata/valid/public.yaml")
	if err != nil {
		t.Fatal(err)
	}
	base := []string{"pools", "[{name: web, count: 1, type: PLAY2-MICRO}, {name: none, count: 0, type: PLAY2-MICRO}]", "dns",
		"{zone: example.org, api: k8s}",
		"edge", "{pools: [web], hosts: [{name: app.example.org, service: 'web/site:80'}]}", "addons", "{defaults: true}"}
	if mode != ModePublic {
		base = append(base, "network", "{cidr: 172.16.0.0/22}", "edge.pools", "(removed)")
	}
	for pair := range slices.Chunk(append(base, changes...), 2) {
		text = mutate(t, text, pair[0], pair[1])
	}
	return text
}

func TestWrongHostsAreRefused(t *testing.T) {
	var many []string
	for i := range mostHosts + 1 {
		many = append(many, fmt.Sprintf("{name: h%d.example.org}", i))
	}
	const both, private = "", "private"
	for _, c := range []struct{ mode, at, value, refused, says string }{
		{both, "edge.hosts[0].name", "Example.ORG.", "", ""},
		{both, "dns", "{zone: example.org}", "", ""},
		{both, "dns", "(removed)", "edge.hosts[0].name", "add dns"},
		{both, "edge.hosts[0].name", "shop.example.com", "edge.hosts[0].name", "external: true"},
		{both, "edge.hosts", "[{name: shop.example.com, external: true}]", "", ""},
		{both, "edge.hosts[0].cdn", "true", "edge.hosts[0].cdn", "external: true"},
		{both, "edge.hosts", "[{name: shop, external: true}]", "edge.hosts[0].name", "full name"},
		{both, "edge.hosts", "[{name: 192.0.2.1, external: true}]", "edge.hosts[0].name", "full name"},
		{both, "edge.hosts[0].name", "app.notexample.org", "edge.hosts[0].name", "such as app.example.org"},
		{both, "edge.hosts[0].name", "app", "edge.hosts[0].name", "such as app.example.org"},
		{both, "edge.hosts[0].name", "'*.example.org'", "edge.hosts[0].name", "DNS-01"},
		{both, "edge.hosts[0].issuer", "cloudflare", "", ""},
		{both, "edge.hosts[0].issuer", "ClusterIssuer/dns", "edge.hosts[0].issuer", "only its name"},
		{both, "edge.hosts[0].tenants", "true", "edge.hosts[0].tenants", "needs a wildcard"},
		{both, "edge.hosts", "[{name: '*.Apps.example.org.', issuer: dns}, {name: apps.example.org}]", "", ""},
		{both, "edge.hosts", "[{name: '*.example.com', issuer: dns, external: true}]", "", ""},
		{both, "edge.hosts", "[{name: '*.com', issuer: dns, external: true}]", "edge.hosts[0].name", "first label"},
		{both, "edge.hosts", "[{name: 'a*.example.org', issuer: dns}]", "edge.hosts[0].name", "first label"},
		{both, "edge.hosts", "[{name: '*.*.example.org', issuer: dns}]", "edge.hosts[0].name", "first label"},
		{both, "edge.hosts", "[{name: '*.example.org', issuer: dns}, {name: a.b.example.org}]", "edge.hosts[0].name",
			"includes the host a.b.example.org"},
		{both, "edge.hosts", "[{name: '*.example.org', issuer: dns}, {name: '*.b.example.org', issuer: dns}]",
			"edge.hosts[0].name", "includes the host"},
		{both, "edge.hosts", "[{name: '*.example.org', issuer: dns, cidrs: [198.51.100.7/32]}]", "edge.hosts[0].cidrs", "one name"},
		{both, "edge.hosts", "[{name: '*.example.org', issuer: dns, tenants: true}]", "edge.hosts[0].tenants", "section tenants"},
		{both, "edge.hosts", "[{name: '*.example.org', issuer: dns, tenants: true, namespace: web}]", "edge.hosts[0].tenants",
			"every tenant"},
		{both, "edge", "{pools: [web], ingress: true, hosts: [{name: '*.example.org', issuer: dns}]}", "edge.ingress", "by name"},
		{both, "edge.hosts[0].name", "https://app.example.org", "edge.hosts[0].name", "only the name"},
		{both, "edge.hosts[0].name", strings.Repeat("a", 64) + ".example.org", "edge.hosts[0].name", "not a DNS name"},
		{both, "edge.hosts[0].name", "k8s.example.org", "edge.hosts[0].name", "dns.api"},
		{both, "edge.hosts", "[{name: app.example.org}, {name: APP.example.org.}]", "edge.hosts[1].name", "edge.hosts[0]"},
		{both, "edge.hosts", "[" + strings.Join(many, ", ") + "]", "edge.hosts", "listeners for 63"},
		{both, "edge.hosts[0].service", "site:80", "edge.hosts[0].service", "NAMESPACE/NAME:PORT"},
		{both, "edge.hosts[0].service", "web/site", "edge.hosts[0].service", "NAMESPACE/NAME:PORT"},
		{both, "edge.hosts[0].service", "web/site:http", "edge.hosts[0].service", "number of a port"},
		{both, "edge.hosts[0].service", "web/site:65536", "edge.hosts[0].service", "number of a port"},
		{both, "edge.hosts[0].namespace", "web", "edge.hosts[0].namespace", "service names"},
		{both, "edge.hosts", "[{name: app.example.org, namespace: Web}]", "edge.hosts[0].namespace", "lower-case"},
		{both, "edge.pools", "[none]", "edge.pools[0]", "has no nodes"},
		{both, "edge.pools", "[wbe]", "edge.pools[0]", "not a pool"},
		{both, "edge.proxy", "nginx", "edge.proxy", "traefik, cilium"},
		{both, "edge.acme", "{email: 'Admin <a@example.org>'}", "edge.acme.email", "one address"},
		{both, "edge.acme", "{server: 'http://ca.example.org/dir'}", "edge.acme.server", "https://"},
		{both, "edge.traefik", "{version: 3.7.9, args: [--accesslog=true]}", "", ""},
		{both, "edge.traefik", "{version: 3.7.8, retry: true}", "", ""},
		{both, "edge.traefik", "{version: v3.7.7, retry: true}", "edge.traefik.retry", "v3.7.8"},
		{both, "edge.traefik", "{retry: true, args: [--providers.file.filename=/a]}", "edge.traefik.args[0]", "edge.traefik.retry"},
		{both, "edge.traefik", "{version: v2.11.0}", "edge.traefik.version", "3.7"},
		{both, "edge.traefik", "{args: ['--log.level DEBUG']}", "edge.traefik.args[0]", "--NAME=VALUE"},
		{both, "addons", "{defaults: false}", "", ""},
		{both, "addons", "{gateway: {enabled: false}}", "addons.gateway.enabled", "edge.hosts"},
		{both, "addons", "{certManager: {enabled: false}}", "addons.certManager.enabled", "edge.hosts"},
		{both, "addons", "{manifests: [{name: edge, files: [a.yaml]}]}", "addons.manifests[0].name", "a profile"},
		{ModePublic, "edge.pools", "(removed)", "edge.hosts", "edge.pools"},
		{private, "edge.pools", "[web]", "", ""},
		{private, "edge.onControlPlane", "true", "edge.onControlPlane", "no public address"},
		{private, "pools", "[]", "edge.hosts", "add a pool"},
		{private, "network.edgeAddress", "none", "network.edgeAddress", "edge.hosts"},
		{private, "addons", "{cloudController: {enabled: false}}", "addons.cloudController.enabled", "load balancer"},
	} {
		for _, mode := range []string{ModePublic, private} {
			if c.mode != both && c.mode != mode {
				continue
			}
			text := withHosts(t, mode, c.at, c.value)
			_, err := Parse("estate.yaml", text)
			if got := strings.Join(refusedPaths(t, text), " "); got != c.refused || !strings.Contains(fmt.Sprint(err), c.says) {
				t.Errorf("%s, %s: %.60s: refused %q, want %q with %q: %v", mode, c.at, c.value, got, c.refused, c.says, err)
			}
		}
	}
	text := withHosts(t, ModePublic, "edge.proxy", "cilium", "addons", "{defaults: false}")
	if got := refusedPaths(t, text); !slices.Equal(got, []string{"edge.proxy"}) {
		t.Errorf("Cilium's proxy without Cilium: refused %q", got)
	}
}

func TestHostsSwitchOnWhatTheyNeed(t *testing.T) {
	parsed := func(mode string, changes ...string) *Estate {
		e, err := Parse("estate.yaml", withHosts(t, mode, changes...))
		if err != nil {
			t.Fatal(err)
		}
		return e
	}
	e := parsed("private", "addons", "{defaults: false}")
	var names []string
	for _, p := range e.Profiles() {
		names = append(names, p.Name)
	}
	if got := strings.Join(names, " "); got != "gateway cloud-controller cert-manager edge edge-certificates backup maintain" ||
		e.Network.EdgeAddress != "reserved" {
		t.Errorf("the add-ons are %s, the address is %s", got, e.Network.EdgeAddress)
	}
	if parsed(ModePublic).CiliumGateways() || !parsed(ModePublic, "edge.proxy", "cilium").CiliumGateways() ||
		!parsed("private", "addons", "{gateway: {enabled: true}}").CiliumGateways() {
		t.Error("Cilium has to serve Gateways if the file asks for it, and only then")
	}
	labelled := func(e *Estate) (pools []string) {
		for _, n := range e.Nodes() {
			if n.Labels[EdgeLabel] == "true" {
				pools = append(pools, n.Pool)
			}
		}
		return pools
	}
	with := labelled(parsed(ModePublic))
	without := labelled(parsed(ModePublic, "edge.hosts", "(removed)"))
	if !slices.Equal(with, []string{"web"}) || without != nil {
		t.Errorf("labelled with hosts: %v, without: %v", with, without)
	}
}

func TestBundleOfAuthoritiesIsChecked(t *testing.T) {
	for content, want := range map[string]string{
		"text": "is not a list of certificates",
		"-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n":       "is not a list of certificates",
		"-----BEGIN EC PRIVATE KEY-----\nAAAA\n-----END EC PRIVATE KEY-----\n": "holds a PRIVATE KEY",
	} {
		dir := t.TempDir()
		for name, text := range map[string][]byte{FileName: withHosts(t, ModePublic, "edge.acme", "{caBundle: ca.pem}"), "ca.pem": []byte(content)} {
			if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := Load(dir); !strings.Contains(fmt.Sprint(err), "edge.acme.caBundle: ca.pem "+want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}
