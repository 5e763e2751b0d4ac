//go:build soak

package addons

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/sim/program"
	"bastide/internal/tier"
)

// edgeRig is the real Traefik at a real API server, with the add-on's arguments and rights, and with the real kinds. It
// listens on free ports of loopback, and reaches all backends through one HTTP proxy of the test.
type edgeRig struct {
	*bench
	ports   map[string]string // by the port that they stand for
	roots   *x509.CertPool
	traefik string
	log     string
	ended   chan struct{}
}

// newEdgeRig starts an API server with the kinds of the Gateway API.
func newEdgeRig(t *testing.T) *edgeRig {
	traefik, err := program.Find(os.Getenv, "traefik")
	if err != nil {
		t.Skip(err)
	}
	kinds := filepath.Join(os.Getenv("BASTIDE_TEST_CHARTS"), "github.com/kubernetes-sigs/gateway-api/releases/download", tier.GatewayAPI(t),
		"standard-install.yaml")
	r := &edgeRig{bench: startServer(t, "--authorization-mode=RBAC").bench(t), ports: map[string]string{}, roots: x509.NewCertPool(),
		traefik: traefik, log: filepath.Join(t.TempDir(), "log"), ended: make(chan struct{})}
	for _, port := range []string{"80", "443"} {
		free := must(net.Listen("tcp", "127.0.0.1:0"))(t)
		_, r.ports[port], _ = strings.Cut(free.Addr().String(), ":")
		succeed(t, free.Close())
	}
	r.install(addOn{objects: must(kube.Decode(must(os.ReadFile(kinds))(t)))(t)}, true)
	return r
}

func (r *edgeRig) connect() (*kube.Client, error) { return kube.New(r.address, r.transport, time.Hour) }

// mount gives Traefik the content of its ConfigMap.
func (r *edgeRig) mount(a addOn) { r.write("routers/routers.yaml", routersOf(a)) }

func (r *edgeRig) apply(text string) (err error) {
	for _, o := range must(kube.Decode([]byte(text)))(r.t) {
		if _, err = r.api.Apply(r.t.Context(), o, kube.Applying{}); err != nil {
			return err
		}
	}
	return nil
}

// install applies an add-on, or only its kinds. The API server has to know each field.
func (r *edgeRig) install(a addOn, onlyKinds bool) {
	for _, o := range a.objects {
		if onlyKinds && !object.IsFoundation(o) {
			continue
		}
		text := string(must(json.Marshal(o.Object))(r.t))
		for port, free := range r.ports {
			if o.GetKind() == "Gateway" {
				text = strings.ReplaceAll(text, `"port":`+port+",", `"port":`+free+",")
			}
		}
		for err := r.apply(text); err != nil; err = r.apply(text) {
			if !tooEarly(err) {
				r.t.Fatalf("%s: %v", object.RefOf(o), err)
			}
			time.Sleep(100 * time.Millisecond)
		}
	}
}

func (r *edgeRig) start(a addOn) *exec.Cmd {
	t := r.t
	var token struct{ Status struct{ Token string } }
	answer := must((&http.Client{Transport: r.transport}).Post(r.address+"/api/v1/namespaces/bastide-edge/serviceaccounts/edge/token",
		"application/json", strings.NewReader("{}")))(t)
	succeed(t, json.NewDecoder(answer.Body).Decode(&token))
	succeed(t, answer.Body.Close())
	r.write("kubeconfig",
		fmt.Sprintf(`{clusters: [{name: c, cluster: {server: %q, insecure-skip-tls-verify: true}}], users: [{name: u, user: {token: %q}}],
contexts: [{name: x, context: {cluster: c, user: u}}], current-context: x, apiVersion: v1, kind: Config}`, r.address, token.Status.Token))
	backends := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		_, _ = fmt.Fprintf(w, "%s for %s", req.Header.Get("Backend"), req.Header.Get("X-Real-Ip"))
	}))
	t.Cleanup(backends.Close)
	pod, _ := podOf(a.objects[slices.IndexFunc(a.objects, func(o *kube.Object) bool { return o.GetKind() == "Deployment" })])
	r.mount(a)
	cmd := exec.Command(r.traefik)
	for _, arg := range pod.Spec.Containers[0].Args {
		if name, port, is := strings.Cut(arg, ".address=:"); is {
			arg = name + ".address=127.0.0.1:" + r.ports[port]
		}
		cmd.Args = append(cmd.Args, strings.Replace(arg, "/etc/edge", "routers", 1))
	}
	log := must(os.Create(r.log))(t)
	cmd.Dir = r.estate.Dir
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.Env = []string{"KUBECONFIG=kubeconfig", "HTTP_PROXY=" + backends.URL}
	succeed(t, cmd.Start())
	go func() {
		_ = cmd.Wait()
		_ = log.Close()
		close(r.ended)
	}()
	t.Cleanup(func() { _ = cmd.Process.Kill(); <-r.ended })
	return cmd
}

// get asks from an address of loopback, and sends a header of the proxy protocol first.
func (r *edgeRig) get(address, from, header string) string {
	client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: r.roots},
			DialContext: func(ctx context.Context, _, to string) (net.Conn, error) {
				_, port, _ := strings.Cut(to, ":")
				c, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}).DialContext(ctx, "tcp", "127.0.0.1:"+r.ports[port])
				if err == nil {
					_, err = io.WriteString(c, header)
				}
				return c, err
			}}}
	answer, err := client.Get(address)
	if err != nil {
		return err.Error()
	}
	defer func() { _ = answer.Body.Close() }()
	return fmt.Sprint(answer.StatusCode, " ", answer.Header.Get("Location"), string(must(io.ReadAll(answer.Body))(r.t)))
}

// await waits until an answer has a text. It fails if Traefik ends or lacks a right.
func (r *edgeRig) await(address, want string) {
	r.t.Helper()
	for told := ""; ; time.Sleep(100 * time.Millisecond) {
		got := r.get(address, "127.0.0.1", "")
		if strings.Contains(got, want) {
			return
		}
		if got != told {
			r.t.Logf("%s: %s", address, got)
			told = got
		}
		log := must(os.ReadFile(r.log))(r.t)
		select {
		case <-r.ended:
			r.t.Fatalf("Traefik has ended:\n%s", log)
		default:
			if bytes.Contains(log, []byte("forbidden")) {
				r.t.Fatalf("Traefik lacks a right:\n%s", log)
			}
		}
	}
}

// issue does what cert-manager does at the end of an order, and returns the certificate.
func (r *edgeRig) issue(host string) string { return r.issueInto(host, host) }

// issueInto is issue for a Secret that has another name than its host.
func (r *edgeRig) issueInto(secret, host string) string {
	certificate, key := r.selfSigned(host)
	succeed(r.t, r.apply(fmt.Sprintf(`{apiVersion: v1, kind: Secret, metadata: {name: %s, namespace: bastide-edge},
 stringData: {tls.crt: %q, tls.key: %q}}`, secret, certificate, key)))
	return certificate
}

// selfSigned returns a certificate that the rig's clients trust, and its key.
func (r *edgeRig) selfSigned(host string) (certificate, key string) {
	private := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(r.t)
	c := &x509.Certificate{DNSNames: []string{host}, NotAfter: time.Now().Add(24 * time.Hour)}
	signed := must(x509.CreateCertificate(rand.Reader, c, c, private.Public(), private))(r.t)
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed})
	r.roots.AppendCertsFromPEM(text)

	encoded := must(x509.MarshalECPrivateKey(private))(r.t)
	return string(text), string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: encoded}))
}

func backendOf(namespace string) string {
	return strings.ReplaceAll(`---
{apiVersion: v1, kind: Service, metadata: {name: site, namespace: NS}, spec: {ports: [{name: http, port: 80}]}}
---
{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: site, namespace: NS, labels: {kubernetes.io/service-name: site}},
 addressType: IPv4, ports: [{name: http, port: 8080}], endpoints: [{addresses: [192.0.2.9], conditions: {ready: true}}]}
`, "NS", namespace)
}

// routeOf asks for an exact path of some hosts at all listeners. Its answers have its namespace.
func routeOf(namespace, path, hosts string) string {
	return fmt.Sprintf(`---
{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: own, namespace: %[1]s}, spec: {hostnames: [%[3]s],
 parentRefs: [{name: edge, namespace: bastide-edge}], rules: [{matches: [{path: {type: Exact, value: %[2]s}}], backendRefs: [{name: site, port: 80}],
 filters: [{type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: Backend, value: %[1]s}]}}]}]}}
`, namespace, path, hosts)
}

//nolint:lll // it has long lines of data
func TestRealTraefikServesTheEdge(t *testing.T) {
	archive, _ := tier.Chart(t, "cert-manager")
	r := newEdgeRig(t)
	e := edgeEstate(t, `network: {cidr: 172.16.0.0/22}
edge:
  hosts: [{name: app.example.org, service: 'web/site:80'}, {name: own.example.org}, {name: acme.example.org, namespace: acme}, {name: late.example.org}]
  acme: {email: admin@example.org}
  traefik: {args: [--entrypoints.https.proxyprotocol.trustedips=127.0.0.2/32]}
`)
	addOnOf := func(e *estate.Estate, name string) addOn {
		all := []addOn{{name: name, objects: must(profile.Objects(e, name, profile.Facts{}))(t)}}
		addRouteNamespaces(e, all)
		return all[0]
	}
	manager := charts(e)[slices.IndexFunc(charts(e), func(c estate.Chart) bool { return c.Name == estate.CertManagerName })]
	manager.Path = archive
	r.install(must(renderChart(e, profile.Facts{}, manager, nil))(t), true)
	for _, other := range []string{publicEdge, publicEdge + "  proxy: cilium\n", privateEdge + "  proxy: cilium\n"} {
		r.install(addOnOf(edgeEstate(t, other), estate.EdgeName), false)
	}
	proxy := addOnOf(e, estate.EdgeName)
	r.install(proxy, false)
	r.install(addOnOf(e, estate.EdgeCertificatesName), false)
	cmd := r.start(proxy)

	// Without any certificate, the proxy is ready, redirects, and passes challenges on.
	r.await("http://any.example/.well-known/bastide/ping", "200 OK")
	r.await("http://app.example.org/a?b", "301 https://app.example.org/a?b")
	succeed(t, r.apply(backendOf(estate.EdgeNamespace)+routeOf(estate.EdgeNamespace, "/.well-known/acme-challenge/token", "app.example.org")))
	r.await("http://app.example.org/.well-known/acme-challenge/token", "200 bastide-edge")

	// Hosts are served while another one has no certificate.
	for _, host := range []string{"app", "own", "acme"} {
		r.issue(host + ".example.org")
	}
	const all = "app.example.org, own.example.org, acme.example.org"
	succeed(t, r.apply(`{apiVersion: v1, kind: Namespace, metadata: {name: acme, labels: {bastide/tenant: ""}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: team}}
`+backendOf("web")+backendOf("acme")+backendOf("team")+routeOf("acme", "/acme", all)+routeOf("team", "/team", all)))
	r.await("https://acme.example.org/acme", "200 acme for")
	r.await("https://own.example.org/team", "200 team for")
	r.await("https://app.example.org/", "200  for")
	for address, want := range map[string]string{
		"https://app.example.org/acme": "200  for", "https://app.example.org/team": "200  for", "https://own.example.org/acme": "404",
		"https://acme.example.org/team": "404", "http://acme.example.org/acme": "301", "https://late.example.org/": "certificate",
	} {
		r.says(r.get(address, "127.0.0.1", ""), want)
	}

	// Only the load balancer may name a client.
	const header = "PROXY TCP4 203.0.113.7 192.0.2.1 1 443\r\n"
	r.says(r.get("https://app.example.org/", "127.0.0.2", header), "for 203.0.113.7")
	r.says(r.get("https://app.example.org/", "127.0.0.2", ""), "for 127.0.0.2")
	r.says(r.get("https://app.example.org/", "127.0.0.1", header), "!203.0.113.7")

	const gateway = `{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {name: g, namespace: %s},
 spec: {gatewayClassName: bastide-edge, listeners: [{name: a, protocol: HTTP, port: 80}]}}`
	const certificate = `{apiVersion: cert-manager.io/v1, kind: Certificate, metadata: {name: c, namespace: acme},
 spec: {secretName: c, dnsNames: [app.example.org], issuerRef: {kind: ClusterIssuer, name: %s}}}`
	r.says(fmt.Sprint(r.apply(fmt.Sprintf(gateway, "acme"))), "could take any host")
	r.says(fmt.Sprint(r.apply(fmt.Sprintf(certificate, "bastide-edge"))), "could get the certificate")
	succeed(t, r.apply(fmt.Sprintf(gateway, "team")))
	succeed(t, r.apply(fmt.Sprintf(certificate, "another")))

	succeed(t, cmd.Process.Signal(os.Interrupt))
	<-r.ended
	r.says(string(must(os.ReadFile(r.log))(t)), "!forbidden", "Server stopped")
}
