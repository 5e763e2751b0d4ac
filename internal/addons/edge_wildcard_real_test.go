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
	"regexp"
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

// serveTenants gives one of the hosts to tenants, and starts the edge with the policies for their routes.
func (r *edgeRig) serveTenants(e *estate.Estate, host int) {
	e.Edge.Hosts[host].Tenants = true // the rig's pool has no sandbox, so its file can have no tenants
	r.installEdge(e)
	for _, h := range e.Edge.Hosts {
		r.issueInto(h.PlainName(), h.Name)
	}

	e.Tenants = &estate.Tenants{Pools: []string{"web"}}
	estate.Default(e)
	policy := slices.DeleteFunc(must(tenant.Objects(e, netip.AddrPort{}))(r.t), func(o *kube.Object) bool {
		return o.GetName() != tenant.RoutesPolicy && o.GetName() != tenant.SubdomainsPolicy
	})
	r.install(addOn{objects: policy}, false)

	// The listener ignores the routes of a namespace that is not a tenant's.
	for i := 0; r.apply(routeAt("tenants", "default", fmt.Sprint("/", i), "")) == nil; i++ { // until it is in force
		time.Sleep(100 * time.Millisecond)
	}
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
	r.serveTenants(e, 2)
	for _, name := range []string{"acme", "beta"} {
		namespace := `{apiVersion: v1, kind: Namespace, metadata: {name: ` + name + `, labels: {bastide/tenant: ""}}}`
		succeed(t, r.apply(namespace+"\n"+backendOf(name)))
	}
	succeed(t, r.apply(backendOf("web")))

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

// customerApp is a route and a Service of a tenant, for one name below the wildcard.
type customerApp struct{ namespace, route, service, label string }

func (a customerApp) backend(address string) string {
	return strings.NewReplacer("site", a.service, "192.0.2.9", address).Replace(backendOf(a.namespace))
}

func (a customerApp) routeFor(label string) string {
	return strings.NewReplacer("{name: tenants, namespace: "+a.namespace+"}",
		"{name: "+a.route+", namespace: "+a.namespace+"}", "name: site", "name: "+a.service).
		Replace(routeAt("tenants", a.namespace, "/", label+appsSuffix))
}

// reaches asks for an application's name, and returns the address of the pod that Traefik chose, from its access log.
func (r *edgeRig) reaches(a customerApp) string {
	r.await("https://"+a.label+appsSuffix+"/", "200 ")
	marked := "/?for=" + a.label
	r.says(r.get("https://"+a.label+appsSuffix+marked, "127.0.0.1", ""), "200 "+a.namespace+" for")

	entry := regexp.MustCompile(regexp.QuoteMeta(marked) + ` .*"http://([0-9.]+):8080"`)
	for ; ; time.Sleep(20 * time.Millisecond) {
		if found := entry.FindSubmatch(must(os.ReadFile(r.log))(r.t)); found != nil {
			return string(found[1])
		}
	}
}

// serveApps starts an edge at which each tenant has tried to take all names, and checks the pod behind each name.
func (r *edgeRig) serveApps(apps []customerApp, withoutNames ...string) {
	r.serveTenants(edgeEstate(r.t, `network: {cidr: 172.16.0.0/22}
edge: {hosts: [{name: '*.apps.example.org', issuer: dns}], traefik: {args: [--accesslog=true]}}
`), 0)

	writers := slices.Clone(apps)
	for _, namespace := range withoutNames {
		writers = append(writers, customerApp{namespace, "web", "site", namespace})
	}
	address := func(i int) string { return fmt.Sprint("192.0.2.", 10+i) }
	for i, a := range writers {
		succeed(r.t, r.apply(`{apiVersion: v1, kind: Namespace, metadata: {name: `+a.namespace+
			`, labels: {bastide/tenant: ""}}}`+"\n"+a.backend(address(i))))

		for j, other := range writers {
			if i >= len(apps) || (j < len(apps) && other.namespace != a.namespace) {
				r.says(fmt.Sprint(r.applyAs(a.namespace, a.routeFor(other.label))), tenant.SubdomainsPolicy)
			}
		}
		if i < len(apps) {
			succeed(r.t, r.applyAs(a.namespace, a.routeFor(a.label)))
		}
	}

	r.await("https://"+apps[len(apps)-1].label+appsSuffix+"/", "200 ") // Traefik now has all routes
	for i, a := range apps {
		if got := r.reaches(a); got != address(i) {
			r.t.Errorf("%s reaches the pod %s, want %s of %s/%s", a.label, got, address(i), a.namespace, a.service)
		}
	}
}

func TestRealTraefikKeepsApplicationsWithTheirTenants(t *testing.T) {
	r := newEdgeRig(t)
	r.serveApps([]customerApp{
		{"a", "web", "site", "a"},
		{"b", "web", "site", "b"},
		{"a-b", "web", "site", "a-b"},
		{"b", "a", "first", "a--b"},
		{"a", "b", "first", "b--a"},
		{"a", "b-web", "second", "a-b--a"}, // Traefik's label for this route is that of a-b/web
		{"a", "b--web", "third", "b-b--a"}, // and for this one too
		{"a-b", "a", "first", "a--a-b"},
		{"b", "ui", "second", "ui--b"},
		{"b", "long", "third", strings.Repeat("n", 60) + "--b"},
	}, "a--b", "a---b", "a--a-b", "xn--b")

	for label, want := range map[string]string{
		"A--B": "200 b for", "c--b": "404", "a---b": "404", "b--a--b": "404", "xn--b": "404", "a--b-a": "404",
	} {
		r.says(r.get("https://"+label+appsSuffix+"/", "127.0.0.1", ""), want)
	}
}

// Before 3.7.6, Traefik gives these Services one key. validate refuses such a version for a wildcard of tenants.
func TestRealTraefikKeepsServicesApartWhoseNamesJoinAlike(t *testing.T) {
	r := newEdgeRig(t)
	version := must(exec.Command(r.traefik, "version").Output())(t)
	if regexp.MustCompile(`Version: +v?3\.7\.[0-5]\s`).Match(version) {
		t.Skip("it needs Traefik 3.7.6 or later")
	}

	r.serveApps([]customerApp{
		{"a-b", "web", "site", "web--a-b"},
		{"a", "b-web", "b-site", "web--a"},
		{"a", "b--web", "b--site", "b--a"},
	})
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
