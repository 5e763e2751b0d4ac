//go:build soak

package addons

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/addons/profile"
	"bastide/internal/edge"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/sim/program"
	"bastide/internal/tier"
)

// installEdge applies cert-manager's kinds and the edge of an estate, and starts Traefik.
func (r *edgeRig) installEdge(e *estate.Estate) {
	archive, _ := tier.Chart(r.t, "cert-manager")
	all := charts(e)
	manager := all[slices.IndexFunc(all, func(c estate.Chart) bool { return c.Name == estate.CertManagerName })]
	manager.Path = archive
	r.install(must(renderChart(e, profile.Facts{}, manager, nil))(r.t), true)

	proxy := []addOn{{name: estate.EdgeName, objects: must(profile.Objects(e, estate.EdgeName, profile.Facts{}))(r.t)}}
	addRouteNamespaces(e, proxy)
	r.install(proxy[0], false)
	r.install(addOn{objects: must(profile.Objects(e, estate.EdgeCertificatesName, profile.Facts{}))(r.t)}, false)
	r.start(proxy[0])
}

// applyAs applies an object as a user who is the admin of one namespace.
func (r *edgeRig) applyAs(namespace, text string) error {
	succeed(r.t, r.apply(fmt.Sprintf(`{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding,
 metadata: {name: owner, namespace: %s}, subjects: [{kind: User, name: %[1]s}],
 roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}}`, namespace)))

	api := must(kube.New(r.address, calls(func(call *http.Request) (*http.Response, error) {
		call = call.Clone(call.Context())
		call.Header.Set("Impersonate-User", namespace)
		return r.transport.RoundTrip(call)
	}), time.Hour))(r.t)

	for {
		_, err := api.Apply(r.t.Context(), must(kube.Decode([]byte(text)))(r.t)[0], kube.Applying{})
		if err == nil || !strings.Contains(err.Error(), "cannot patch") { // until the binding is in force
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// routeAt is routeOf for one of the edge's Gateways, with the name of that Gateway.
func routeAt(gateway, namespace, path, hosts string) string {
	return strings.NewReplacer("name: edge,", "name: "+gateway+",", "name: own,", "name: "+gateway+",").
		Replace(routeOf(namespace, path, hosts))
}

func TestRealTraefikKeepsTenantsOnTheirSubdomains(t *testing.T) {
	r := newEdgeRig(t)
	e := edgeEstate(t, `network: {cidr: 172.16.0.0/22}
edge:
  hosts:
    - {name: apps.example.org, service: 'web/site:80'}
    - {name: acme.example.org, namespace: acme}
    - {name: '*.apps.example.org', issuer: dns}
    - {name: '*.preview.example.org', issuer: dns, service: 'web/site:80'}
    - {name: '*.beta.example.org', issuer: dns, namespace: beta}
`)
	e.Edge.Hosts[2].Tenants = true // the rig's pool has no sandbox, so its file can have no tenants
	r.installEdge(e)

	e.Tenants = &estate.Tenants{Pools: []string{"web"}}
	estate.Default(e)
	policy := slices.DeleteFunc(must(tenant.Objects(e, netip.AddrPort{}))(t), func(o *kube.Object) bool {
		return o.GetName() != tenant.RoutesPolicy && o.GetName() != tenant.SubdomainsPolicy
	})
	r.install(addOn{objects: policy}, false)
	for _, name := range []string{"acme", "beta"} {
		namespace := `{apiVersion: v1, kind: Namespace, metadata: {name: ` + name + `, labels: {bastide/tenant: ""}}}`
		succeed(t, r.apply(namespace+"\n"+backendOf(name)))
	}
	succeed(t, r.apply(backendOf("web")))
	for _, h := range e.Edge.Hosts {
		r.issueInto(h.PlainName(), h.Name)
	}

	for i := 0; r.apply(routeAt("tenants", "acme", fmt.Sprint("/", i), "")) == nil; i++ { // until the policy is in force
		time.Sleep(100 * time.Millisecond)
	}

	// A route takes only the tenant's own name, even if an admin writes it, or its namespace has no label yet.
	for _, hosts := range []string{"", "beta.apps.example.org", "'*.apps.example.org'", "'*.example.org'",
		"www.acme.apps.example.org", "acme.apps.example.org, beta.apps.example.org", "apps.example.org"} {
		route := routeAt("tenants", "acme", "/stolen", hosts)
		r.says(fmt.Sprint(r.applyAs("acme", route)), "takes only NAMESPACE.apps.example.org")
		r.says(fmt.Sprint(r.apply(route)), "takes only NAMESPACE.apps.example.org")
	}
	r.says(fmt.Sprint(r.apply(routeAt("tenants", "web", "/stolen", ""))), "takes only NAMESPACE.apps.example.org")
	expression := strings.Replace(routeAt("tenants", "acme", "/a", "acme.apps.example.org"), "Exact", "RegularExpression", 1)
	r.says(fmt.Sprint(r.apply(expression)), "regular expressions can fill its memory")
	r.says(fmt.Sprint(r.applyAs("acme", routeAt("wildcards", "acme", "/stolen", "a.beta.example.org"))), "denied")
	r.says(fmt.Sprint(r.applyAs("acme", routeAt("edge", "acme", "/stolen", "beta.apps.example.org"))), "denied")

	// Routes without hostnames at the other Gateways take nothing but the tenant's own hosts.
	succeed(t, r.applyAs("acme", routeAt("edge", "acme", "/stolen", "")))
	succeed(t, r.apply(routeAt("wildcards", "acme", "/stolen", "")))
	succeed(t, r.applyAs("beta", routeAt("wildcards", "beta", "/", "a.beta.example.org")))
	for _, name := range []string{"acme", "beta"} {
		succeed(t, r.applyAs(name, routeAt("tenants", name, "/", name+".apps.example.org")))
	}

	r.await("https://acme.example.org/stolen", "200 acme for")
	r.await("https://a.beta.example.org/", "200 beta for")
	r.await("https://acme.apps.example.org/", "200 acme for")
	r.await("https://beta.apps.example.org/", "200 beta for")
	for address, want := range map[string]string{
		"https://beta.apps.example.org/stolen":   "404",
		"https://nobody.apps.example.org/stolen": "404",
		"https://a.beta.example.org/stolen":      "404",
		"https://apps.example.org/stolen":        "200  for",
		"https://any.preview.example.org/stolen": "200  for",
		"http://beta.apps.example.org/":          "301",
	} {
		r.says(r.get(address, "127.0.0.1", ""), want)
	}
}

// ownAuthority is Pebble, with BIND as the name server of example.org and example.com. Neither zone leads to the edge.
type ownAuthority struct {
	dir, names, directory, management string
}

const (
	nameServer = "/usr/sbin/named"
	tsigSecret = "c2VjcmV0LW9mLXRoZS10ZXN0LW9ubHktMzItYnl0ZXM="
)

func freeAddress(t *testing.T) string {
	l := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	succeed(t, l.Close())
	return l.Addr().String()
}

// serveUntilTheEnd runs a program in a folder while a test lasts. A failed test shows its output.
func serveUntilTheEnd(t *testing.T, dir string, env []string, argv ...string) {
	log := filepath.Join(dir, filepath.Base(argv[0])+".log")
	cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	cmd.Dir = dir
	cmd.Env = append([]string{"HOME=" + dir}, env...)
	cmd.Stdout = must(os.Create(log))(t)
	cmd.Stderr = cmd.Stdout
	succeed(t, cmd.Start())

	t.Cleanup(func() {
		_ = cmd.Wait() // the test's context has killed it
		if t.Failed() {
			t.Logf("%s:\n%s", log, must(os.ReadFile(log))(t))
		}
	})
}

func startOwnAuthority(t *testing.T, pair string) ownAuthority {
	a := ownAuthority{t.TempDir(), freeAddress(t), freeAddress(t), freeAddress(t)}
	write := func(name, text string) { succeed(t, os.WriteFile(filepath.Join(a.dir, name), []byte(text), 0o600)) }

	_, port, _ := strings.Cut(a.names, ":")
	config := fmt.Sprintf(`options { directory %q; listen-on port %s { 127.0.0.1; }; listen-on-v6 { none; };
recursion no; notify no; dnssec-validation no; pid-file none; session-keyfile none; };
controls { };
key "updates" { algorithm hmac-sha256; secret %q; };
`, a.dir, port, tsigSecret)
	for _, zone := range []string{"example.org", "example.com"} {
		config += fmt.Sprintf("zone %q { type primary; file %[1]q; allow-update { key updates; }; };\n", zone)
		write(zone, "$TTL 1\n@ SOA ns admin 1 1 1 1 1\n@ NS ns\nns A 127.0.0.1\nshop A 127.0.0.9\n")
	}
	write("named.conf", config)
	serveUntilTheEnd(t, a.dir, nil, nameServer, "-g", "-c", filepath.Join(a.dir, "named.conf"))

	write("pair.pem", pair)
	write("pebble.json", fmt.Sprintf(`{"pebble": {"listenAddress": %q, "managementListenAddress": %q,
"certificate": "pair.pem", "privateKey": "pair.pem", "keyAlgorithm": "ecdsa"}}`, a.directory, a.management))
	serveUntilTheEnd(t, a.dir, []string{"PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0"},
		program.Need(t, "pebble"), "-config", "pebble.json", "-dnsserver", a.names)
	return a
}

// root waits for Pebble, and returns the authority of its certificates.
func (a ownAuthority) root(t *testing.T, trusted *x509.CertPool) []byte {
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: trusted, ServerName: "pebble"}}}
	for ; ; time.Sleep(100 * time.Millisecond) {
		if answer, err := client.Get("https://" + a.management + "/roots/0"); err == nil {
			root := must(io.ReadAll(answer.Body))(t)
			succeed(t, answer.Body.Close())
			return root
		}
	}
}

func (a ownAuthority) issuer() string {
	return fmt.Sprintf(`{apiVersion: v1, kind: Secret, metadata: {name: tsig, namespace: bastide-edge}, stringData: {key: %q}}
---
{apiVersion: cert-manager.io/v1, kind: Issuer, metadata: {name: dns, namespace: bastide-edge}, spec: {acme: {
 server: "https://%s/dir", skipTLSVerify: true, privateKeySecretRef: {name: dns-account},
 solvers: [{dns01: {rfc2136: {nameserver: %q, tsigKeyName: updates, tsigAlgorithm: HMACSHA256,
 tsigSecretSecretRef: {name: tsig, key: key}}}}]}}}`, tsigSecret, a.directory, a.names)
}

// The real cert-manager gets certificates by DNS-01, for a wildcard and for a host whose DNS leads elsewhere.
func TestRealCertManagerUsesAHostsOwnIssuer(t *testing.T) {
	if _, err := os.Stat(nameServer); err != nil {
		t.Skip("it needs named, of the package bind9")
	}
	manager, err := program.Find(os.Getenv, "cert-manager-controller") // make tools does not build it
	if err != nil {
		t.Skip(err)
	}

	r := newEdgeRig(t)
	e := edgeEstate(t, `network: {cidr: 172.16.0.0/22}
edge:
  hosts:
    - {name: shop.example.com, external: true, issuer: dns, service: 'web/site:80'}
    - {name: apps.example.org, issuer: dns, service: 'web/site:80'}
    - {name: '*.apps.example.org', issuer: dns, service: 'web/site:80'}
`)
	r.installEdge(e)
	succeed(t, r.apply(backendOf("web")))

	certificate, key := r.selfSigned("pebble")
	authority := startOwnAuthority(t, certificate+key)
	r.roots.AppendCertsFromPEM(authority.root(t, r.roots))

	succeed(t, r.apply(`{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: manager},
 subjects: [{kind: ServiceAccount, name: edge, namespace: bastide-edge}],
 roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}}`))
	serveUntilTheEnd(t, authority.dir, nil, manager, "--kubeconfig", filepath.Join(r.estate.Dir, "kubeconfig"),
		"--leader-elect=false", "--metrics-listen-address=127.0.0.1:0", "--internal-healthz-listen-address=127.0.0.1:0",
		"--dns01-recursive-nameservers-only", "--dns01-recursive-nameservers", authority.names,
		"--dns01-check-retry-period=1s")

	r.awaitReport(e, "has no Issuer dns")
	succeed(t, r.apply(strings.Replace(authority.issuer(), "/dir", "/wrong", 1)))
	r.awaitReport(e, "its Issuer dns is not ready")
	succeed(t, r.apply(authority.issuer()))

	for _, host := range []string{"shop.example.com", "apps.example.org", "any.apps.example.org"} {
		r.await("https://"+host+"/", "200  for")
	}
	r.says(r.awaitReport(e, "!certificate"), "shop.example.com does not point to the edge yet", "!no longer")
}

// awaitReport checks the hosts as status does, until the report contains a text, or lacks one that begins with "!".
func (r *edgeRig) awaitReport(e *estate.Estate, want string) string {
	oldSite := func(context.Context, string) ([]netip.Addr, error) {
		return []netip.Addr{netip.MustParseAddr("127.0.0.9")}, nil
	}
	check := edge.Check{External: edge.External{Estate: e, Lookup: oldSite,
		Addresses: []netip.Addr{netip.MustParseAddr("127.0.0.1")}}}

	text, lacks := strings.CutPrefix(want, "!")
	for ; ; time.Sleep(200 * time.Millisecond) {
		report := strings.Join(edge.Lines(edge.CheckHosts(r.t.Context(), r.connect, check)), "\n")
		if strings.Contains(report, text) != lacks {
			r.t.Log(report)
			return report
		}
	}
}
