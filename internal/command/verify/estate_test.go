//go:build cluster || soak

package verify

import (
	"cmp"
	"context"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"
	core "k8s.io/api/core/v1"
	storage "k8s.io/api/storage/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/command/output"
	"bastide/internal/command/verify/policies"
	"bastide/internal/edge"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// The hosts of a test's network.
const (
	controlAddress  = ".2"
	workerAddress   = ".3"
	balancerAddress = ".4"
	databaseAddress = ".5"
	serviceAddress  = ".6"
	edgeAddress     = ".7"
	unused          = ".8"
)

// host is the name in the certificate of httptest.
const host = "example.com"

// fixture is an estate with all that verify checks.
type fixture struct {
	*cluster
	estate    *estate.Estate
	api       *kube.Client
	records   map[string]string
	listeners map[string]io.Closer
	notices   []string
	policies  fakePolicies

	hostState edge.State // as status finds it; by default served
}

// fakePolicies answers in place of an API server's admission. TestTenants in the package addons asks a real one.
type fakePolicies struct{ admission, network, quota policies.Report }

func (fakePolicies) Equip(context.Context, string) error { return nil }

func (fakePolicies) Prepare(context.Context, string) error { return nil }

func (f fakePolicies) Admission(context.Context, string) policies.Report { return f.admission }

func (f fakePolicies) Network(context.Context, string) policies.Report { return f.network }

func (f fakePolicies) Quota(context.Context, string) policies.Report { return f.quota }

var networks atomic.Int32

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func newFixture(t *testing.T) *fixture {
	t.Parallel()
	c := &cluster{t: t, dir: t.TempDir(), network: fmt.Sprintf("127.%d.%d", 1+os.Getpid()%250, networks.Add(1)%256), sandbox: "4.4.0",
		objects: map[string][]byte{}, stops: map[string]context.CancelFunc{}, cilium: map[string]string{
			"get":     `[{"id": 7, "status": {"policy": {"realized": {"policy-enabled": "both"}}}}]`,
			"ipcache": "169.254.42.42 maps to identity identity=16777217 encryptkey=0 tunnelendpoint=0.0.0.0 flags=<none>\n",
			"policy":  `[{"Flags": 1, "Precedence": 4294967295, "Key": {"Prefixlen": 40, "Identity": 16777217, "TrafficDirection": 1}}]`,
		}}
	if err := os.Mkdir(c.dir+"/bin", 0o700); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("busybox", "--install", "-s", c.dir+"/bin").CombinedOutput(); err != nil {
		t.Fatalf("install busybox: %v %s", err, out)
	}
	b := &fixture{cluster: c, listeners: map[string]io.Closer{},
		records: map[string]string{"kubernetes.default.svc.cluster.test.": c.network + serviceAddress, host + ".": c.network + edgeAddress}}
	edge := httptest.NewUnstartedServer(http.NotFoundHandler())
	_ = edge.Listener.Close()
	edge.Listener = must(net.Listen("tcp", c.network+edgeAddress+":0"))
	edge.Config.ErrorLog = log.New(io.Discard, "", 0)
	edge.StartTLS()
	t.Cleanup(edge.Close)
	c.port = netip.MustParseAddrPort(edge.Listener.Addr().String()).Port()
	b.listeners[edgeAddress] = edge.Listener
	for _, at := range []string{controlAddress, workerAddress, balancerAddress, databaseAddress, serviceAddress} {
		l := must(net.Listen("tcp", fmt.Sprintf("%s%s:%d", c.network, at, c.port))) // its backlog accepts
		b.listeners[at] = l
		t.Cleanup(func() { _ = l.Close() })
	}
	b.serveNames()
	b.estate = &estate.Estate{Name: "test", ControlPlane: estate.ControlPlane{Count: 1}, Pools: []estate.Pool{{Name: "w", Count: 1}},
		Scaleway: estate.Scaleway{Zones: []string{"fr-par-1"}},
		Network:  estate.Network{CIDR: estate.Prefix{Prefix: netip.MustParsePrefix(c.network + ".0/24")}},
		Addons:   estate.Addons{Storage: estate.Storage{Enabled: new(true)}}, Services: estate.Services{Postgres: &estate.Postgres{}},
		DNS: &estate.DNS{Zone: host},
		Edge: estate.Edge{Hosts: []estate.EdgeHost{{Name: host}},
			ACME: estate.ACME{Authorities: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: edge.Certificate().Raw}))}},
		Tenants: &estate.Tenants{Pools: []string{"w"}, Runtime: estate.RuntimeGVisor, Internet: new(true), Namespaces: []estate.Tenant{{Name: "acme"}}}}
	b.policies.admission.InForce = []string{"a", "b"}
	b.policies.network.InForce = []string{"c", "d"}
	b.seed()
	server := httptest.NewServer(c)
	b.api = must(kube.New(server.URL, &http.Transport{}, time.Hour))
	t.Cleanup(func() {
		server.Close()
		for _, stop := range c.stops {
			stop()
		}
		c.running.Wait()
	})
	return b
}

func (b *fixture) seed() {
	for _, name := range []string{"test-cp-1", "test-w-1"} {
		b.put("/api/v1/nodes/"+name, core.Node{ObjectMeta: meta.ObjectMeta{Name: name}, Status: core.NodeStatus{
			NodeInfo: core.NodeSystemInfo{KernelVersion: nodeKernel}, Conditions: []core.NodeCondition{{Type: core.NodeReady, Status: core.ConditionTrue}}}})
	}
	b.put("/apis/storage.k8s.io/v1/csinodes/test-w-1", storage.CSINode{ObjectMeta: meta.ObjectMeta{Name: "test-w-1"},
		Spec: storage.CSINodeSpec{Drivers: []storage.CSINodeDriver{{Name: reclaim.Driver}}}})
	b.put("/apis/storage.k8s.io/v1/storageclasses/"+storageClass, storage.StorageClass{})
	b.put(kube.Services.In("default").Named("kubernetes"),
		core.Service{Spec: core.ServiceSpec{ClusterIP: b.network + serviceAddress, Ports: []core.ServicePort{{Port: int32(b.port)}}}})
	b.put(kube.Pods.In("kube-system").Named("cilium"),
		core.Pod{ObjectMeta: meta.ObjectMeta{Name: "cilium", Labels: map[string]string{"k8s-app": "cilium"}},
			Status: core.PodStatus{Conditions: []core.PodCondition{{Type: core.PodReady, Status: core.ConditionTrue}}}})
}

func (b *fixture) serveNames() {
	conn := must(net.ListenPacket("udp", b.network+serviceAddress+":0"))
	b.t.Cleanup(func() { _ = conn.Close() })
	conf := "search test.svc.cluster.test svc.cluster.test cluster.test\nnameserver " + conn.LocalAddr().String() + "\n"
	if err := os.WriteFile(filepath.Join(b.dir, "resolv.conf"), []byte(conf), 0o600); err != nil {
		b.t.Fatal(err)
	}
	go func() {
		packet := make([]byte, 512)
		for n, from, err := conn.ReadFrom(packet); err == nil; n, from, err = conn.ReadFrom(packet) {
			var m dnsmessage.Message
			if m.Unpack(packet[:n]) != nil {
				continue
			}
			m.Response, m.RCode = true, dnsmessage.RCodeNameError
			b.mu.Lock()
			for address := range strings.FieldsSeq(b.records[m.Questions[0].Name.String()]) {
				m.RCode = dnsmessage.RCodeSuccess
				m.Answers = append(m.Answers, dnsmessage.Resource{
					Header: dnsmessage.ResourceHeader{Name: m.Questions[0].Name, Class: dnsmessage.ClassINET},
					Body:   &dnsmessage.AResource{A: netip.MustParseAddr(address).As4()}})
			}
			b.mu.Unlock()
			_, _ = conn.WriteTo(must(m.Pack()), from)
		}
	}()
}

func (b *fixture) newRun(names ...string) *run {
	at := func(host string) netip.Addr { return netip.MustParseAddr(b.network + host) }
	return &run{Options: Options{Checks: names, Image: Image, Wait: time.Hour}, Estate: b.estate, api: b.api,
		policies: b.policies,
		checkHosts: func(context.Context) (r edge.Report, _ error) {
			for _, h := range b.estate.Edge.Hosts {
				r.Hosts = append(r.Hosts, edge.Host{Name: h.Name, Path: "/", State: cmp.Or(b.hostState, edge.Served), Why: "no route"})
			}
			return r, nil
		},
		addresses: output.Addresses{API: at(balancerAddress), Edge: []netip.Addr{at(edgeAddress)},
			Database: netip.AddrPortFrom(at(databaseAddress), b.port),
			Nodes:    map[string]netip.Addr{"test-cp-1": at(controlAddress), "test-w-1": at(workerAddress)}},
		notice: func(text string) {
			b.mu.Lock()
			defer b.mu.Unlock()
			b.notices = append(b.notices, text)
		},
		volumeAt: func(_ context.Context, name string) (string, error) {
			b.mu.Lock()
			defer b.mu.Unlock()
			if slices.Contains(b.volumes, name) {
				return "ID", nil
			}
			return "", nil
		},
		pace:  pace{poll: 40 * time.Millisecond, retry: 100 * time.Millisecond, heartbeat: 20 * time.Millisecond, abandoned: time.Hour},
		ports: ports{b.port, b.port, b.port, b.port}}
}

// verdict runs verify, and gives a line for each check.
func (b *fixture) verdict(r *run) string {
	results, err := r.verify(b.t.Context(), must(r.choose(b.estate)))
	if err != nil {
		b.t.Error(err)
	}
	var text strings.Builder
	for _, found := range results {
		state := map[outcome.Code]string{outcome.Done: "passed", outcome.Failed: "failed", outcome.Unknown: "unable"}[found.code()]
		fmt.Fprintf(&text, "%s %s: %s\n", state, found.name, advice.Fill(found.detail(), "env"))
	}
	return text.String()
}

// left is what runs have left.
func (b *fixture) left() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	left := slices.Clone(b.volumes)
	for at := range b.objects {
		if strings.Contains(at, "bastide-verify") {
			left = append(left, at)
		}
	}
	return left
}
