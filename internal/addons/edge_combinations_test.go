//go:build soak

package addons

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/addons/profile"
	"bastide/internal/edge"
	"bastide/internal/estate"
	"bastide/internal/tier"
)

// drawnRoute is an Ingress or an HTTPRoute with one path.
type drawnRoute struct {
	form, path, service string
	exact               bool
	port                int
}

// protects says that its author expects a login before its path.
func (d drawnRoute) protects() bool { return strings.HasPrefix(d.form, "login") }

func (d drawnRoute) served() bool { return d.form == "Ingress" || d.form == "HTTPRoute" }

var drawnPaths = []string{"/", "/", "/api", "/admin", "/admin/public"}

func drawRoutes(random *rand.Rand) (all []drawnRoute) {
	pick := func(from ...string) string { return from[random.IntN(len(from))] }
	for range random.IntN(5) {
		all = append(all, drawnRoute{
			form: pick("Ingress", "Ingress", "Ingress", "HTTPRoute", "HTTPRoute", "HTTPRoute", "pattern", "nginx", "foreign backend",
				"login", "login of nginx", "login with a pattern"),
			path:    pick(drawnPaths...),
			service: pick("s200", "s200", "s200", "s200", "s200", "s401", "s404", "s500", "refusing", "empty", "external", "missing"),
			exact:   random.IntN(6) == 0,
			port:    80 + 8000*(random.IntN(8)/7),
		})
	}
	return all
}

func (d drawnRoute) manifest(host, name string) string {
	if d.form == "HTTPRoute" || d.form == "foreign backend" {
		return fmt.Sprintf(`---
{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: %s, namespace: %s}, spec: {hostnames: [%s],
 parentRefs: [{name: edge, namespace: bastide-edge, sectionName: %[3]s}],
 rules: [{matches: [{path: {type: %s, value: %s}}], backendRefs: [{namespace: web, name: %s, port: %d}]}]}}
`, name, map[bool]string{true: "web", false: "default"}[d.served()], host,
			map[bool]string{true: "Exact", false: "PathPrefix"}[d.exact], d.path, d.service, d.port)
	}

	class := "bastide-edge"
	metadata := ""
	path := d.path
	pathType := "Prefix"
	if strings.Contains(d.form, "nginx") {
		class = "nginx"
	}
	if d.protects() {
		metadata = withLogin + ", labels: {bastide/unserved: 'true'}"
	}
	if strings.Contains(d.form, "pattern") {
		path, pathType = path+"(.*)", "ImplementationSpecific"
	} else if d.exact {
		pathType = "Exact"
	}
	return strings.NewReplacer("app.example.org", host, "Prefix", pathType, "name: site", "name: "+d.service,
		"number: 80", fmt.Sprint("number: ", d.port)).Replace(ingressOf(name, class, path, metadata))
}

// combinations plays sets of routes through the real Traefik, one set for each host.
type combinations struct {
	*edgeRig
	file   *estate.Estate
	all    []addOn
	record []byte
	loads  int
}

func (c *combinations) AlertRecord(context.Context, string) ([]byte, error) { return c.record, nil }

func (c *combinations) KeepAlertRecord(_ context.Context, _ string, text []byte) error {
	c.record = text
	return nil
}

// addServices gives each Service a server on loopback, which an EndpointSlice can only have as a name.
func (c *combinations) addServices() {
	succeed(c.t, c.apply(`{apiVersion: v1, kind: Namespace, metadata: {name: web}}
---
{apiVersion: v1, kind: Service, metadata: {name: external, namespace: web},
 spec: {type: ExternalName, externalName: localhost, ports: [{port: 80}]}}`))

	for name, status := range map[string]int{"s200": 200, "s401": 401, "s404": 404, "s500": 500, "empty": 200, "refusing": 0} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if status == 0 {
				panic(http.ErrAbortHandler)
			}
			http.Error(w, "application", status)
		}))
		c.t.Cleanup(server.Close)

		_, port, _ := strings.Cut(server.Listener.Addr().String(), ":")
		succeed(c.t, c.apply(strings.NewReplacer("site", name, "IPv4", "FQDN", "192.0.2.9", "127.0.0.1", "8080", port,
			"ready: true", fmt.Sprintf("ready: %t, serving: %[1]t", name != "empty")).Replace(backendOf("web"))))
	}
	// Without the time of its last change, it gets no grace for a rollout.
	c.edit("test", "/apis/discovery.k8s.io/v1/namespaces/web/endpointslices/empty", `{"metadata": {"managedFields": [{}]}}`)
}

// load replaces all routes, closes paths as up does, and waits until each provider of Traefik has the new state.
func (c *combinations) load(routes map[string][]drawnRoute) {
	t := c.t
	for _, namespace := range []string{"web", "default"} {
		succeed(t, c.api.Delete(t.Context(), "/apis/networking.k8s.io/v1/namespaces/"+namespace+"/ingresses"))
		succeed(t, c.api.Delete(t.Context(), "/apis/gateway.networking.k8s.io/v1/namespaces/"+namespace+"/httproutes"))
	}
	for host, all := range routes {
		for i, d := range all {
			succeed(t, c.apply(d.manifest(host, fmt.Sprint(host, i))))
		}
	}

	c.loads++
	last := map[string]string{"Ingress": "200", "HTTPRoute": "200", "login": "403"}
	for form := range last {
		d := drawnRoute{form: form, path: fmt.Sprint("/", form, c.loads), service: "s200", port: 80}
		succeed(t, c.apply(d.manifest("last.example.org", strings.ToLower(form))))
	}
	proxy := must(closePathsOfCluster(t.Context(), c.api, c.all, nil))(t)[0]
	c.install(proxy, false)
	c.mount(proxy)
	for form, status := range last {
		c.await(fmt.Sprint("https://last.example.org/", form, c.loads), status+" ")
	}
}

func (c *combinations) check() []edge.Host {
	report, err := edge.CheckHosts(c.t.Context(), c.connect, edge.Check{External: edge.External{Estate: c.file}, Memory: c,
		Pace:      edge.Pace{Connect: time.Hour, Answer: time.Hour},
		Entrances: []netip.AddrPort{netip.MustParseAddrPort("127.0.0.1:" + c.ports["443"])}})
	succeed(c.t, err)
	c.says(fmt.Sprint(report.All), "!is not protected")
	return report.Hosts[1:]
}

// compare returns what visitors find at a host, and fails if bastide's verdict contradicts that.
func (c *combinations) compare(h edge.Host, routes []drawnRoute) string {
	works := func(path string) bool {
		got := c.get("https://"+h.Name+path, "127.0.0.1", "")
		return strings.Contains(got, "application") && !strings.HasPrefix(got, "5")
	}
	worksBelow := func(path string) bool { return works(path) || works(strings.TrimSuffix(path, "/")+"/x") }
	fails := func(d drawnRoute) bool { return !d.protects() && !works(d.path) }

	closed := func(path string) bool {
		return strings.HasPrefix(c.get("https://"+h.Name+path, "127.0.0.1", ""), "403 Forbidden")
	}
	openOnlyBelow := func(d drawnRoute) bool {
		return d.served() && !d.exact && closed(d.path) && !closed(strings.TrimSuffix(d.path, "/")+"/x")
	}

	found, wrong := "working in part", false
	switch {
	case h.State == edge.NotChecked && h.Path == "":
		// bastide knows no path below that of a route, and does not guess one.
		found = "without a known path"
		wrong = !slices.ContainsFunc(routes, openOnlyBelow)
	case !slices.ContainsFunc(drawnPaths, worksBelow):
		found, wrong = "dead", h.State != edge.Down
	case works("/") || !slices.ContainsFunc(routes, fails):
		found, wrong = "working", h.State != edge.Served
	}
	if wrong {
		c.t.Errorf("visitors find the host %s, and bastide says %+v of %+v", found, h, routes)
	}
	return found
}

// tryProtected requests each protected path in several spellings, and returns the number of requests.
func (c *combinations) tryProtected(host string, routes []drawnRoute) (requests int) {
	for _, d := range routes {
		if !d.protects() {
			continue
		}

		var paths []string
		servedExactly := func(o drawnRoute) bool {
			return o.form != "pattern" && o.form != "nginx" && !o.protects() && o.exact && o.path == d.path
		}
		if d.exact || !slices.ContainsFunc(routes, servedExactly) {
			paths = append(paths, d.path)
		}
		if !d.exact {
			paths = append(paths, strings.TrimSuffix(d.path, "/")+"/secret")
		}

		for _, p := range paths {
			for _, spelt := range []string{p, strings.ToUpper(p), "/" + p, "/x/.." + p, "/admin/public/..%2F..%2F" + p[1:], p + ";x",
				"/%2f" + p[1:], "/api/%2e%2e;" + p, strings.Replace(p, "a", "%61", 1)} {
				requests++
				if got := c.get("https://"+host+spelt, "127.0.0.1", ""); !strings.HasPrefix(got, "403 Forbidden") {
					c.t.Errorf("%s gets %q with %+v", spelt, got, routes)
				}
			}
		}
	}
	return requests
}

func TestCombinationsThroughRealTraefik(t *testing.T) {
	const hosts, rounds = 60, 4
	c := &combinations{edgeRig: newEdgeRig(t)}
	if version := must(exec.Command(c.traefik, "version").Output())(t); !strings.Contains(string(version), " 3.7.") {
		t.Skip("it needs traefik 3.7, which estates with Ingresses run")
	}
	random := tier.Rand(t)

	sections := "network: {cidr: 172.16.0.0/22}\nedge:\n  ingress: true\n  hosts:\n  - {name: last.example.org}\n"
	working := map[string][]drawnRoute{}
	for i := range hosts {
		name := fmt.Sprintf("h%d.example.org", i)
		sections += "  - {name: " + name + "}\n"
		working[name] = []drawnRoute{{form: "Ingress", path: "/", service: "s200", port: 80}}
	}
	c.file = edgeEstate(t, sections)
	c.all = []addOn{{name: estate.EdgeName, objects: must(profile.Objects(c.file, estate.EdgeName, profile.Facts{}))(t)}}
	succeed(t, closePathsOfFile(c.file, profile.Facts{}, c.all))

	c.install(c.all[0], false)
	for _, h := range c.file.Edge.Hosts {
		c.file.Edge.ACME.Authorities += c.issue(h.Name)
	}
	c.addServices()
	c.start(c.all[0])

	c.load(working)
	for _, h := range c.check() {
		c.says(c.compare(h, working[h.Name]), "working")
	}
	allServed := c.record

	seen := map[string]int{}
	for range rounds {
		drawn := map[string][]drawnRoute{}
		for _, h := range c.file.Edge.Hosts[1:] {
			drawn[h.Name] = drawRoutes(random)
		}
		c.load(drawn)

		c.record = allServed
		for _, h := range c.check() {
			seen[c.compare(h, drawn[h.Name])]++
			seen["requests for protected paths"] += c.tryProtected(h.Name, drawn[h.Name])
		}
	}

	t.Logf("%d combinations: %v", hosts*rounds, seen)
	if seen["dead"] == 0 || seen["working"] == 0 || seen["requests for protected paths"] == 0 {
		t.Error("the combinations lack a kind of host")
	}
}
