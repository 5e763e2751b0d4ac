package talos

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path"
	"slices"
	"testing"
	"time"

	talosx509 "github.com/siderolabs/crypto/x509"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/talostest"
)

// publicEdge is an edge whose nodes each have a proxy of revision 1, and the record that leads to them.
type publicEdge struct {
	*fakeKube
	names  []string
	at     map[string]netip.Addr
	listed []netip.Addr
}

func newPublicEdge(t *testing.T, names ...string) *publicEdge {
	e := &publicEdge{fakeKube: newKube(t), names: names, at: map[string]netip.Addr{}}
	node := e.nodes[0]
	e.nodes = nil
	for i, name := range names {
		node.Name = name
		e.at[name] = netip.AddrFrom4([4]byte{192, 0, 2, byte(i + 1)})
		p := readyPod("edge-"+name, "DaemonSet", name)
		p.Labels = revisionLabel(1)
		e.nodes = append(e.nodes, node)
		e.pods = append(e.pods, p)
		e.listed = append(e.listed, e.at[name])
	}
	return e
}

func revisionLabel(n int64) map[string]string {
	return map[string]string{apps.ControllerRevisionHashLabelKey: fmt.Sprint(n)}
}

// revise changes the DaemonSet. Its new pods get ready only if they work.
func (e *publicEdge) revise(n int64, works bool) {
	e.answers["/apis/apps/v1/namespaces/"+estate.EdgeNamespace+"/controllerrevisions"] = asJSON(e.t,
		apps.ControllerRevisionList{Items: []apps.ControllerRevision{{ObjectMeta: metav1.ObjectMeta{Labels: revisionLabel(n)}, Revision: n}}})
	e.successor = func(old core.Pod) []core.Pod {
		p := readyPod(old.Name, "DaemonSet", old.Spec.NodeName)
		p.Labels = revisionLabel(n)
		if !works {
			p.Status.Conditions = nil
		}
		return []core.Pod{p}
	}
}

func (e *publicEdge) Point(_ context.Context, _ []blueprint.Step, in []netip.Addr, out netip.Addr) (time.Duration, error) {
	rest := slices.DeleteFunc(slices.Concat(e.listed, in), func(a netip.Addr) bool { return a == out })
	slices.SortFunc(rest, netip.Addr.Compare)
	if len(rest) > 0 {
		e.listed = slices.Compact(rest)
	}
	return 0, nil
}

func (e *publicEdge) Balanced(context.Context) (map[netip.Addr]bool, error) { return nil, nil }

func (e *publicEdge) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodDelete {
		_, _ = io.WriteString(w, e.evict(policy.Eviction{ObjectMeta: metav1.ObjectMeta{Name: path.Base(r.URL.Path)}}))
		return
	}
	answer, err := e.RoundTrip(r)
	if err != nil {
		e.t.Error(err)
		return
	}
	defer func() { _ = answer.Body.Close() }()
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(answer.StatusCode)
	_, _ = io.Copy(w, answer.Body)
}

// cluster is a new run of bastide that makes its own clients of the API.
func (e *publicEdge) cluster(patience time.Duration) *Cluster {
	c, _ := e.run(patience, e.names...)
	c.bundle = talostest.Bundle(e.t)
	c.limits.Ready = patience
	c.limits.Steady = 0
	c.addresses.Nodes = e.at
	c.estate.Network.Mode, c.estate.Edge.Hosts = estate.ModePublic, []estate.EdgeHost{{Name: "app.example.org"}}
	record := blueprint.DNSRecord{Nodes: e.names}
	for _, name := range e.names {
		record.Values = append(record.Values, e.at[name].String())
	}
	c.edge.Edge, c.edge.records = e, []blueprint.Step{{ID: "record", Spec: record}}
	c.cloud.Steps = map[string]plan.Observed{"record": {Spec: record}}

	authority, err := talosx509.NewCertificateAuthorityFromCertificateAndKey(c.bundle.Machine().Certs.K8s)
	if err != nil {
		e.t.Fatal(err)
	}
	pair, err := talosx509.NewKeyPair(authority, talosx509.IPAddresses([]net.IP{c.addresses.API.AsSlice()}))
	if err != nil {
		e.t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(e)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{*pair.Certificate}}
	server.StartTLS()
	e.t.Cleanup(server.Close)
	c.dial = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, server.Listener.Addr().String())
	}
	return c
}

func TestWrongSettingOfTheProxyStaysOnOneNode(t *testing.T) {
	e := newPublicEdge(t, "web-1", "web-2", "web-3")
	e.revise(2, false)
	for range 2 {
		wantWords(t, fmt.Sprint(e.cluster(instant).RollProxy(t.Context(), e.say)), "web-1: it has no ready pod of the proxy", "correct that")
		if fmt.Sprint(e.evicted, e.listed) != "[edge-web-1] [192.0.2.2 192.0.2.3]" {
			t.Fatalf("deleted %v, in DNS %v", e.evicted, e.listed)
		}
	}
	e.revise(3, true)
	e.evicted = nil
	if err := e.cluster(endless).RollProxy(t.Context(), e.say); err != nil || fmt.Sprint(e.evicted) != "[edge-web-1 edge-web-2 edge-web-3]" || len(e.listed) != 3 {
		t.Errorf("after the correction: error %v, deleted %v, in DNS %v", err, e.evicted, e.listed)
	}
}

func TestFailedReadLetsNoSecondNodeLeave(t *testing.T) {
	e := newPublicEdge(t, "web-1", "web-2")
	c := e.cluster(instant)
	first, err := c.LeaveEdge(t.Context(), "web-1", e.say)
	if err != nil {
		t.Fatal(err)
	}
	const nodes = "/api/v1/nodes"
	refusal := failure(http.StatusForbidden, "Forbidden", "not now", "")
	e.answers[nodes] = refusal
	_, err = c.LeaveEdge(t.Context(), "web-2", e.say)
	wantWords(t, fmt.Sprint(err), "web-2 is left alone", "web-1 is not back yet")

	delete(e.answers, nodes)
	if err := first.Return(t.Context()); err != nil {
		t.Fatal(err)
	}
	e.answers[nodes] = refusal // the change of the second node may repair the API
	if _, err := c.LeaveEdge(t.Context(), "web-2", e.say); err != nil || fmt.Sprint(e.listed) != "[192.0.2.1]" {
		t.Errorf("error %v, in DNS %v", err, e.listed)
	}
}

func TestANodeReturnsToDNSOnlyWithItsCilium(t *testing.T) {
	e := newPublicEdge(t, "web-1", "web-2")
	agent := readyPod("cilium", "DaemonSet", "web-1")
	resume := func(patience time.Duration) error {
		e.answers[ciliumAgents] = asJSON(t, core.PodList{Items: []core.Pod{agent}})
		c := e.cluster(patience)
		c.estate.Addons.Cilium.Enabled = new(true)
		return c.resumeEdge(t.Context(), "web-1", e.say)
	}
	ready := agent.Status.Conditions
	agent.Status.Conditions, e.listed = nil, e.listed[1:]
	wantWords(t, fmt.Sprint(resume(instant)), "its agent of Cilium is not ready")
	if len(e.listed) != 1 {
		t.Errorf("in DNS: %v", e.listed)
	}
	agent.Status.Conditions = ready
	if err := resume(endless); err != nil || len(e.listed) != 2 {
		t.Errorf("error %v, in DNS %v", err, e.listed)
	}
}
