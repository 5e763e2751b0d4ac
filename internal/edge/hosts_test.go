package edge

import (
	"cmp"
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path"
	"strings"
	"sync"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/poll"
)

// shop is an edge with working hosts below example.com, its cluster, its load balancer and its bucket.
type shop struct {
	testing.TB
	Cloud
	check Check
	proxy *httptest.Server
	api   *httptest.Server

	objects map[string]string // the items of each resource
	answer  http.HandlerFunc
	servers map[netip.Addr]bool
	record  []byte
	unread  error
}

func shopIngress(host, path, service string) string {
	return fmt.Sprintf(`{"metadata": {"namespace": "web", "name": "site", "annotations": {}}, "spec": {"ingressClassName": "bastide-edge",
		"rules": [{"host": %q, "http": {"paths": [{"path": %q, "backend": {"service": {"name": %q, "port": {"number": 80}}}}]}}]}}`,
		host, path, service)
}

func newShop(t testing.TB, hosts int) *shop {
	s := &shop{TB: t, answer: func(http.ResponseWriter, *http.Request) {}, servers: map[netip.Addr]bool{{}: true}}
	s.proxy = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { s.answer(w, r) }))
	s.proxy.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.proxy.StartTLS()
	s.api = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"items": [`+s.objects[path.Base(r.URL.Path)]+`]}`)
	}))
	t.Cleanup(s.proxy.Close)
	t.Cleanup(s.api.Close)

	e := &estate.Estate{Edge: estate.Edge{Ingress: true}}
	e.Edge.ACME.Authorities = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.proxy.Certificate().Raw}))
	var listeners, ingresses []string
	for i := range hosts {
		name := fmt.Sprintf("h%d.example.com", i)
		e.Edge.Hosts = append(e.Edge.Hosts, estate.EdgeHost{Name: name})
		listeners = append(listeners, fmt.Sprintf(`{"name": %q}`, name))
		ingresses = append(ingresses, shopIngress(name, "/", "site"))
	}

	s.objects = map[string]string{
		"gateways":       `{"metadata": {"name": "edge", "uid": "first"}, "spec": {"listeners": [` + strings.Join(listeners, ",") + `]}}`,
		"ingresses":      strings.Join(ingresses, ","),
		"ingressclasses": `{"metadata": {"name": "bastide-edge"}}`,
		"services":       `{"metadata": {"namespace": "web", "name": "site"}, "spec": {"type": "ClusterIP", "ports": [{"port": 80}]}}`,
		"endpointslices": `{"metadata": {"namespace": "web", "labels": {"kubernetes.io/service-name": "site"}},
			"ports": [{}], "endpoints": [{}]}`,
	}
	s.check = Check{External: External{Estate: e}, Pace: Pace{Connect: time.Hour, Answer: time.Hour}, Cloud: s, Memory: s,
		Entrances: []netip.AddrPort{netip.MustParseAddrPort(s.proxy.Listener.Addr().String())}}
	return s
}

func (s *shop) Balanced(context.Context) (map[netip.Addr]bool, error) { return s.servers, nil }

func (s *shop) AlertRecord(context.Context, string) ([]byte, error) { return s.record, s.unread }

func (s *shop) KeepAlertRecord(_ context.Context, _ string, text []byte) error {
	s.record = text
	return nil
}

func (s *shop) connect() (*kube.Client, error) {
	return kube.New(s.api.URL, s.api.Client().Transport, time.Hour)
}

func (s *shop) host() *estate.EdgeHost { return &s.check.Estate.Edge.Hosts[0] }

func (s *shop) answers(status int, mark string) {
	s.answer = func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set(estate.EdgeHeader, mark)
		w.WriteHeader(status)
	}
}

func (s *shop) failsAt(path string) {
	s.answer = func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == path {
			w.WriteHeader(http.StatusBadGateway)
		}
	}
}

func (s *shop) edit(resource, from, to string) {
	s.objects[resource] = strings.Replace(s.objects[resource], from, to, 1)
}

// breaks edits an object so that the proxy drops the route.
func (s *shop) breaks(resource, from, to string) {
	s.edit(resource, from, to)
	s.answers(http.StatusTeapot, estate.EdgeNoRoute)
}

func (s *shop) addPath(path, service string) {
	s.objects["ingresses"] += "," + shopIngress(s.host().Name, path, service)
}

// issues lets cert-manager have a certificate from an authority that this machine does not know.
func (s *shop) issues(expires time.Time) {
	s.check.Estate.Edge.ACME.Authorities = ""
	s.objects["certificates"] = fmt.Sprintf(`{"metadata": {"name": "h0.example.com"},
		"status": {"notAfter": %q, "conditions": [{"type": "Ready", "status": "True"}]}}`, expires.Format(time.RFC3339))
}

// wants checks the state of the first host, and that some line has a text.
func (s *shop) wants(state State, text string) Report {
	s.Helper()
	r, err := CheckHosts(s.Context(), s.connect, s.check)
	if err != nil {
		s.Fatal(err)
	}

	said := fmt.Sprint(r.Hosts[0], r.All, UnservedIngresses(s.Context(), s.connect, s.check.Estate))
	if r.Hosts[0].State != state || !strings.Contains(said, text) {
		s.Errorf("want %s and %q: %s", state, text, said)
	}
	return r
}

func TestWhatBecomesOfAHostThatWasServed(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*shop)
		state  State
		text   string
	}{
		"its own 401":     {func(s *shop) { s.answers(401, "") }, Served, ""},
		"its own 404":     {func(s *shop) { s.answers(404, "") }, Served, ""},
		"its own 418":     {func(s *shop) { s.answers(418, "") }, Served, ""},
		"early hints":     {func(s *shop) { s.answers(103, "") }, Served, ""},
		"502":             {func(s *shop) { s.failsAt("/") }, Down, "gets the status 502"},
		"another path":    {func(s *shop) { s.failsAt("/"); s.host().HealthPath = "/ok?a=b" }, Served, "/ok"},
		"no path":         {func(s *shop) { s.failsAt("/"); s.host().HealthPath = "none" }, NotChecked, "no path"},
		"a stand-in":      {func(s *shop) { s.answers(200, estate.EdgeStandIn) }, NotChecked, "no proxy"},
		"an address list": {func(s *shop) { s.answers(403, ""); s.host().CIDRs = make([]estate.Prefix, 1) }, NotChecked, "cidrs"},
		"deleted":         {func(s *shop) { s.breaks("ingresses", "h0", "other") }, Down, "no HTTPRoute or Ingress"},
		"a lost class":    {func(s *shop) { s.breaks("ingresses", "ingressClassName", "x") }, Down, "its Ingress web/site"},
		"a wrong port":    {func(s *shop) { s.breaks("ingresses", "80", "8080") }, Down, "web/site has no port 8080"},
		"ExternalName":    {func(s *shop) { s.breaks("services", "ClusterIP", "ExternalName") }, Down, "ExternalName"},
		"a pattern":       {func(s *shop) { s.breaks("ingresses", `"/"`, `"/(.*)"`) }, Down, "is a pattern"},
		"a targetPort":    {func(s *shop) { s.breaks("endpointslices", "ports", "x") }, Down, "targetPort"},
		"the proxy's 404": {func(s *shop) { s.edit("ingresses", "80", "8080"); s.answers(404, "") }, Down, "no port"},
		"a moved path":    {func(s *shop) { s.edit("ingresses", `"/"`, `"/v2"`); s.failsAt("/") }, Served, "/v2"},
		"a broken path":   {func(s *shop) { s.addPath("/api", "orders") }, Served, "/api does not reach its backend"},
		"a working path":  {func(s *shop) { s.addPath("/api", "site"); s.edit("ingresses", "80", "1"); s.failsAt("/") }, Down, "no port 1"},
		"a new edge":      {func(s *shop) { s.answers(500, ""); s.edit("gateways", "first", "second") }, Waiting, "does not work yet"},
		"502, no memory":  {func(s *shop) { s.failsAt("/"); s.record = nil }, Down, "502"},
		"no bucket":       {func(s *shop) { s.unread = errors.New("denied") }, Served, "could not keep track"},

		"a staging certificate": {func(s *shop) { s.issues(s.proxy.Certificate().NotAfter) }, Served, ""},
		"a chart's certificate": {func(s *shop) { s.issues(time.Now().AddDate(0, 2, 0)) }, Down, "does not use its certificate"},
		"a chart's Secret":      {func(s *shop) { s.edit("ingresses", `"rules"`, `"tls": [{"secretName": "a"}], "rules"`) }, Served, "displace"},

		"no way from here":    {func(s *shop) { s.proxy.Close() }, NotChecked, "no connection"},
		"never from the pod":  {func(s *shop) { s.check.InPod = true; s.proxy.Close() }, NotChecked, "no connection"},
		"no way from the pod": {func(s *shop) { s.check.InPod = true; s.wants(Served, ""); s.proxy.Close() }, Down, "all hosts"},
		"no server":           {func(s *shop) { s.proxy.Close(); s.servers[netip.Addr{}] = false }, Down, "load balancer"},
		"one dead address": {func(s *shop) {
			s.check.Entrances = append([]netip.AddrPort{netip.MustParseAddrPort(s.api.Listener.Addr().String())}, s.check.Entrances...)
		}, Served, ""},
		"closed twice": {func(s *shop) {
			const root = `{"host": "h0.example.com", "path": {"text": "/", "match": %q}}`
			s.edit("gateways", `"uid"`, fmt.Sprintf(`"annotations": {"bastide/closed-paths": %q}, "uid"`,
				fmt.Sprintf("["+root+","+root+"]", "exact", "prefix")))
			s.answers(403, estate.EdgeClosed)
		}, Down, "answers 403"},
		"no Gateway": {func(s *shop) {
			s.objects["gateways"], s.objects["httproutes"] = "", `{"metadata": {"namespace": "bastide-edge"}}`
		}, Down, "Gateway was deleted"},
		"another route takes the healthPath": {func(s *shop) {
			s.host().HealthPath = "/api/ok"
			s.wants(Served, "")
			s.addPath("/api", "orders")
		}, Down, "no Service web/orders"},
		"no route takes the healthPath": {func(s *shop) {
			s.host().HealthPath = "/ok"
			s.edit("ingresses", `"/"`, `"/v2"`)
			s.answers(404, "")
		}, Down, "/ok finds no route"},
		"one failed request": {func(s *shop) {
			var once sync.Once
			s.answer = func(w http.ResponseWriter, _ *http.Request) { once.Do(func() { w.WriteHeader(http.StatusBadGateway) }) }
		}, Served, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t, 1)
			s.wants(Served, "")
			c.change(s)
			for range 2 { // a check must not forget what was served
				if r := s.wants(c.state, c.text); (len(r.Failed) > 0) != (c.state == Down) {
					t.Errorf("the problems are %v", r.Failed)
				}
			}
		})
	}
}

func TestHostsThatLeadNowhere(t *testing.T) {
	s := newShop(t, 1)
	s.objects["endpointslices"] = ""
	s.breaks("ingresses", "80", "8080")
	s.wants(Waiting, "leads nowhere: the Service web/site has no port 8080")

	s.objects["services"] = ""
	s.wants(Waiting, "leads nowhere: there is no Service web/site")
}

func TestWithoutTheMemoryAnUnservedHostIsAProblem(t *testing.T) {
	s := newShop(t, 1)
	s.breaks("ingresses", "h0", "other")
	s.unread = errors.New("denied")
	if r := s.wants(Waiting, "whether it ever was: denied"); len(r.Failed) != 1 || r.MemoryUnread == nil {
		t.Errorf("the problems are %v", r.Failed)
	}
}

func TestOnlyTheGatewayMakesTheMemoryForget(t *testing.T) {
	s := newShop(t, 2)
	s.wants(Served, "")

	s.check.Estate.Edge.Hosts = s.check.Estate.Edge.Hosts[:1]
	s.wants(Served, "")
	if !strings.Contains(string(s.record), "h1.") {
		t.Errorf("an old checkout has forgotten a host: %s", s.record)
	}

	s.edit("gateways", "h1", "other")
	s.wants(Served, "")
	if strings.Contains(string(s.record), "h1.") {
		t.Errorf("a removed host is remembered: %s", s.record)
	}
}

func TestARunThatCannotAskEndsNoAlertOfARequest(t *testing.T) {
	s := newShop(t, 1)
	s.host().CIDRs = make([]estate.Prefix, 1)

	for status, state := range map[int]State{200: Served, 502: Down} {
		s.answers(status, "")
		s.wants(state, "")

		s.answers(403, "")
		if r := s.wants(NotChecked, "cidrs"); (len(r.Gaps) > 0) != (state == Down) {
			t.Errorf("after the status %d, it is unsure of %v", status, r.Gaps)
		}
	}
}

func TestAnOpenPathIsAProblemUntilItIsClosed(t *testing.T) {
	s := newShop(t, 1)
	s.objects["ingresses"] += "," + strings.NewReplacer("bastide-edge", "nginx", "{}", `{"nginx.org/basic-auth-secret": "a"}`).
		Replace(shopIngress("h0.example.com", "/admin", "site"))
	if r := s.wants(Served, "h0.example.com/admin is not protected"); len(r.Failed) != 1 {
		t.Errorf("the problems are %v", r.Failed)
	}

	s.edit("gateways", `"uid"`, fmt.Sprintf(`"annotations": {"bastide/closed-paths": %q}, "uid"`,
		`[{"host": "h0.example.com", "path": {"text": "/admin", "match": "start"}, "ingress": "web/site"}]`))
	if r := s.wants(Served, "403 for h0.example.com/admin"); len(r.Failed) != 0 {
		t.Errorf("the problems are %v", r.Failed)
	}

	// The route of an exception was deleted.
	s.edit("gateways", `\"ingress`, `\"except\": [{\"text\": \"/admin/public\"}], \"ingress`)
	s.wants(Served, "h0.example.com/admin is not protected")
}

// No host answers before all were asked, so they share one time-out.
func TestAllHostsAreAskedAtOnce(t *testing.T) {
	const hosts = 63
	s := newShop(t, hosts)
	var asked sync.WaitGroup
	asked.Add(hosts)
	s.answer = func(http.ResponseWriter, *http.Request) {
		asked.Done()
		asked.Wait()
	}
	s.wants(Served, "")
}

func TestACDNIsToldToUseHTTPS(t *testing.T) {
	if got := (External{Estate: &estate.Estate{}}).advise(estate.EdgeHost{CDN: true}); !strings.Contains(got.Text, "pages over HTTPS") {
		t.Error(got.Text)
	}
}

// BenchmarkSixtyHosts compares the check without requests, with answers after 100 ms, and without answers.
func BenchmarkSixtyHosts(b *testing.B) {
	for _, state := range []State{NotChecked, Served, Down} {
		b.Run(string(state), func(b *testing.B) {
			s := newShop(b, 60)
			s.check.Pace = UsualPace
			s.wants(Served, "")

			delay := cmp.Or(map[State]time.Duration{Down: time.Hour}[state], 100*time.Millisecond)
			s.answer = func(_ http.ResponseWriter, r *http.Request) { _ = poll.Sleep(r.Context(), delay) }
			if state == NotChecked {
				s.check.Entrances = nil
			}
			for b.Loop() {
				s.wants(state, "")
			}
		})
	}
}
