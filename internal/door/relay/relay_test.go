package relay

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	machineapi "github.com/siderolabs/talos/pkg/machinery/api/machine"
	talosclient "github.com/siderolabs/talos/pkg/machinery/client"
	talosconfig "github.com/siderolabs/talos/pkg/machinery/client/config"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"bastide/internal/outcome/advice"
)

const ownKubeconfig = `{apiVersion: v1, kind: Config, current-context: c, clusters: [{name: c, cluster: {server: "https://172.16.0.3:6443"}}],
  contexts: [{name: c, context: {cluster: c, user: u}}], users: [{name: u, user: {as: ada, as-groups: [dev], client-key-data: c2VjcmV0}}]}`

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newKeys(t *testing.T, name string) *Keys {
	t.Helper()
	k, err := NewKeys(name, time.Now())
	must(t, err)
	return k
}

func (k *Keys) pool() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM([]byte(k.text.Authority))
	return pool
}

// scene is a relay before two servers. Keys of the same kind stand for the cluster's certificates.
type scene struct {
	*Relay
	cluster, keys *Keys
	address       string
	talos         *grpc.Server
	dials         atomic.Int64
	failures      chan string
}

func start(t *testing.T, kubernetes http.HandlerFunc) *scene {
	t.Helper()
	s := &scene{cluster: newKeys(t, "cluster"), keys: newKeys(t, "prod"), failures: make(chan string, 16)}
	secured := &tls.Config{Certificates: []tls.Certificate{s.cluster.server}, ClientCAs: s.cluster.pool(), ClientAuth: tls.RequireAndVerifyClientCert}
	apiServer := httptest.NewUnstartedServer(kubernetes)
	apiServer.TLS, apiServer.Config.ErrorLog = secured, silent
	apiServer.StartTLS()
	t.Cleanup(apiServer.Close)
	l, err := Listen(0)
	must(t, err)
	s.talos = grpc.NewServer(grpc.Creds(credentials.NewTLS(secured)))
	machineapi.RegisterMachineServiceServer(s.talos, apid{})
	go func() { _ = s.talos.Serve(l) }()
	t.Cleanup(s.talos.Stop)

	down := netip.MustParseAddrPort("192.0.2.1:1")
	api := func(name string, at net.Addr) *API {
		return &API{Name: name, GRPC: name == "Talos", Servers: []netip.AddrPort{down, netip.MustParseAddrPort(at.String())}, Renew: advice.Say("pull"),
			Failed: func(text string) { s.failures <- text },
			Login: func(context.Context) (tls.Certificate, *x509.CertPool, error) {
				return s.cluster.client, s.cluster.pool(), nil
			},
			Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
				s.dials.Add(1)
				if address == down.String() {
					return nil, os.ErrDeadlineExceeded
				}
				return new(net.Dialer).DialContext(ctx, network, address)
			}}
	}
	s.Relay = &Relay{Kubernetes: api("Kubernetes", apiServer.Listener.Addr()), Talos: api("Talos", l.Addr()),
		Nodes: map[string]netip.Addr{"prod-cp-1": netip.MustParseAddr("172.16.0.11"), "prod-web-1": netip.MustParseAddr("172.16.0.21")}}
	own, err := Listen(0)
	must(t, err)
	s.address = own.Addr().String()
	t.Cleanup(s.Serve(own, s.keys, s.keys.Client()))
	return s
}

func (s *scene) kubeconfig(t *testing.T) *rest.Config {
	t.Helper()
	text, err := s.keys.Kubeconfig([]byte(ownKubeconfig), s.address)
	must(t, err)
	config, err := clientcmd.RESTConfigFromKubeConfig(text)
	must(t, err)
	return config
}

func (s *scene) get(t *testing.T, config *rest.Config, path string) (*http.Response, error) {
	t.Helper()
	client, err := rest.HTTPClientFor(config)
	must(t, err)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, config.Host+path, nil)
	must(t, err)
	return client.Do(req)
}

func (s *scene) talosctl(t *testing.T) *talosclient.Client {
	t.Helper()
	text, err := s.keys.Talosconfig([]byte("{context: c, contexts: {c: {endpoints: [172.16.0.11]}}}"), s.address)
	must(t, err)
	config, err := talosconfig.FromBytes(text)
	must(t, err)
	c, err := talosclient.New(t.Context(), talosclient.WithConfig(config))
	must(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

type apid struct {
	machineapi.UnimplementedMachineServiceServer
}

// Version tells the targets that it got.
func (apid) Version(ctx context.Context, _ *emptypb.Empty) (*machineapi.VersionResponse, error) {
	md, _ := metadata.FromIncomingContext(ctx)
	return &machineapi.VersionResponse{Messages: []*machineapi.Version{{Version: &machineapi.VersionInfo{Tag: fmt.Sprint(md["node"], md["nodes"])}}}},
		nil
}

func (apid) Reboot(context.Context, *machineapi.RebootRequest) (*machineapi.RebootResponse, error) {
	return nil, status.Error(codes.PermissionDenied, "not authorized")
}

func (apid) Events(_ *machineapi.EventsRequest, s grpc.ServerStreamingServer[machineapi.Event]) error {
	err := s.Send(&machineapi.Event{Id: "first"})
	<-s.Context().Done()
	return err
}

func TestTalos(t *testing.T) {
	s := start(t, nil)
	c := s.talosctl(t)
	for want, ctx := range map[string]context.Context{
		"[172.16.0.21] []":                    talosclient.WithNode(t.Context(), "prod-web-1"),
		"[] [172.16.0.11 172.16.0.9 unknown]": talosclient.WithNodes(t.Context(), "prod-cp-1", "172.16.0.9", "unknown"),
	} {
		answer, err := c.Version(ctx)
		must(t, err)
		if got := answer.GetMessages()[0].GetVersion().GetTag(); got != want {
			t.Errorf("the node got the targets %s, want %s", got, want)
		}
	}
	if err := c.Reboot(t.Context()); status.Code(err) != codes.PermissionDenied || !strings.Contains(err.Error(), "not authorized") {
		t.Errorf("got %v, want the node's own error", err)
	}
	events, err := c.MachineClient.Events(t.Context(), &machineapi.EventsRequest{})
	must(t, err)
	_, err = events.Recv() // while the stream is open
	must(t, err)
	s.talos.Stop()
	if _, err := events.Recv(); status.Code(err) != codes.Unavailable {
		t.Errorf("a lost node gives %v, want Unavailable", err)
	}
	if _, err := c.Version(t.Context()); status.Code(err) != codes.Unavailable || !strings.Contains(err.Error(), "bastide door: Talos does not answer") {
		t.Errorf("a node that is down gives %v", err)
	}
}

// forgotten is a connection whose node can reboot without a word. It is reset by the next write.
type forgotten struct {
	net.Conn
	rebooted *atomic.Bool
}

func (c forgotten) Write(p []byte) (int, error) {
	if c.rebooted.Load() {
		_ = c.Close()
		return 0, syscall.ECONNRESET
	}
	return c.Conn.Write(p)
}

// probeRecorder sends the status code of each probe that the node has answered.
type probeRecorder struct {
	http.RoundTripper
	answered chan int
}

func (k probeRecorder) RoundTrip(req *http.Request) (*http.Response, error) {
	answer, err := k.RoundTripper.RoundTrip(req)
	if err == nil {
		select {
		case k.answered <- answer.StatusCode:
		default:
		}
	}
	return answer, err
}

func TestQuietCallNoticesAReboot(t *testing.T) {
	s := start(t, nil)
	var rebooted atomic.Bool
	dial := s.Talos.Dial
	s.Talos.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := dial(ctx, network, address)
		return forgotten{c, &rebooted}, err
	}
	s.probeEvery = time.Millisecond
	events, err := s.talosctl(t).MachineClient.Events(t.Context(), &machineapi.EventsRequest{})
	must(t, err)
	_, err = events.Recv()
	must(t, err)
	rebooted.Store(true)
	if _, err := events.Recv(); status.Code(err) != codes.Unavailable {
		t.Errorf("got %v, want Unavailable", err)
	}
}

// gRPC's server would hang up at the fourth ping.
func TestProbesKeepTheConnection(t *testing.T) {
	s := start(t, nil)
	by := probeRecorder{s.Talos.transport(), make(chan int)}
	go probeConnection(t.Context(), by, time.Millisecond)
	for range 10 {
		if code := <-by.answered; code != http.StatusUnsupportedMediaType {
			t.Errorf("a probe got %d", code)
		}
	}
	if n := s.dials.Load(); n != 2 { // the first server is down
		t.Errorf("%d dials", n)
	}
}

func TestKubernetesWatch(t *testing.T) {
	s := start(t, func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprintln(w, r.TLS.PeerCertificates[0].Subject.CommonName, r.Header["Impersonate-Group"], r.URL.RequestURI())
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	})
	answer, err := s.get(t, s.kubeconfig(t), "/api/v1/a%2Fb?watch=1;x")
	must(t, err)
	defer func() { _ = answer.Body.Close() }()
	if line, err := bufio.NewReader(answer.Body).ReadString('\n'); line != "door to cluster [dev] /api/v1/a%2Fb?watch=1;x\n" {
		t.Errorf("got %q, %v", line, err)
	}
}

// exec and port-forward upgrade the connection, to one of two protocols.
func TestKubernetesUpgrade(t *testing.T) {
	s := start(t, func(w http.ResponseWriter, r *http.Request) {
		c, buffered, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer func() { _ = c.Close() }()
		_, _ = fmt.Fprintf(c, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: %s\r\n\r\n", r.Header.Get("Upgrade"))
		_, _ = io.Copy(c, buffered)
	})
	config, err := rest.TLSConfigFor(s.kubeconfig(t))
	must(t, err)
	for _, protocol := range []string{"SPDY/3.1", "websocket"} {
		c, err := tls.Dial("tcp", s.address, config)
		must(t, err)
		_, err = fmt.Fprintf(c, "POST /exec HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: %s\r\n\r\n", protocol)
		must(t, err)
		in := bufio.NewReader(c)
		answer, err := http.ReadResponse(in, nil)
		must(t, err)
		must(t, answer.Body.Close())
		_, err = io.WriteString(c, "typed\n")
		must(t, err)
		if line, err := in.ReadString('\n'); answer.StatusCode != http.StatusSwitchingProtocols || line != "typed\n" {
			t.Errorf("%s: %s, then %q, %v", protocol, answer.Status, line, err)
		}
		must(t, c.Close())
	}
}

func TestOtherUsersReachNothing(t *testing.T) {
	s := start(t, func(http.ResponseWriter, *http.Request) {})
	other := newKeys(t, "prod")
	for name, pair := range map[string][2]string{"no certificate": {}, "another door's": {other.text.Client, other.text.ClientKey},
		"one of the same authority": {s.keys.text.Server, s.keys.text.ServerKey}} {
		config := s.kubeconfig(t)
		config.CertData = []byte(pair[0])
		config.KeyData = []byte(pair[1])
		if answer, err := s.get(t, config, "/"); err == nil {
			t.Errorf("%s: %s, %v", name, answer.Status, answer.Body.Close())
		}
	}
	if n := s.dials.Load(); n != 0 {
		t.Errorf("they caused %d connections to the cluster", n)
	}
}

func TestStaleCredentials(t *testing.T) {
	var refuses atomic.Bool
	s := start(t, func(w http.ResponseWriter, _ *http.Request) {
		if refuses.Load() {
			w.WriteHeader(http.StatusUnauthorized)
		}
	})
	must(t, s.Kubernetes.Check(t.Context()))
	must(t, s.Talos.Check(t.Context()))
	refuses.Store(true)
	if err := s.Kubernetes.Check(t.Context()); err == nil || !strings.HasSuffix(err.Error(), "Kubernetes refuses your certificate; pull") {
		t.Errorf("got %v", err)
	}
	s.talos.Stop()
	must(t, s.Talos.Check(t.Context())) // it is only down
	if said := <-s.failures; !strings.Contains(said, "Talos does not answer") {
		t.Errorf("the user was told %q", said)
	}

	s.cluster = newKeys(t, "cluster")
	const advice = "do not know the authority of Kubernetes's certificate; pull"
	if err := s.Kubernetes.Check(t.Context()); err == nil || !strings.HasSuffix(err.Error(), advice) {
		t.Errorf("got %v", err)
	}
	for range 2 {
		answer, err := s.get(t, s.kubeconfig(t), "/")
		must(t, err)
		text, err := io.ReadAll(answer.Body)
		must(t, answer.Body.Close())
		if err != nil || answer.StatusCode != http.StatusServiceUnavailable || !strings.Contains(string(text), advice) {
			t.Errorf("got %s, %s, %v", answer.Status, text, err)
		}
	}
	if len(s.failures) != 1 {
		t.Errorf("the user was told %d times", len(s.failures))
	}
}

func TestPort(t *testing.T) {
	// Users write it into their IDE's settings, so no release may change it.
	if got := Port("11111111-1111-4111-8111-111111111111", "staging"); got != 25128 {
		t.Errorf("got %d", got)
	}
	l, err := Listen(0)
	must(t, err)
	defer func() { _ = l.Close() }()
	at := netip.MustParseAddrPort(l.Addr().String())
	if _, err := Listen(at.Port()); !at.Addr().IsLoopback() || err == nil || !strings.Contains(err.Error(), "the port is taken") {
		t.Errorf("at %s: %v", at, err)
	}
}

func TestKeysAreKeptWhileTheyAreGood(t *testing.T) {
	f := Folder(filepath.Join(t.TempDir(), ".bastide", "door"))
	now := time.Now()
	file := filepath.Join(string(f), keysFile)
	last := ""
	expect := func(what string, kept bool, estate string, at time.Time) {
		t.Helper()
		k, err := f.Keys(estate, at)
		must(t, err)
		if (k.text.ClientKey == last) != kept {
			t.Errorf("%s: kept is not %t", what, kept)
		}
		last = k.text.ClientKey
	}
	expect("the first door", false, "prod", now)
	expect("the next door", true, "prod", now)
	must(t, os.Chmod(file, 0o644))
	expect("readable by others", false, "prod", now)
	must(t, os.WriteFile(file, []byte("{}"), 0o600))
	expect("damaged", false, "prod", now)
	expect("a copy for another estate", false, "staging", now)
	expect("about to expire", false, "staging", now.Add(keysLife-time.Hour))
	if text, err := os.ReadFile(filepath.Join(string(f), ".gitignore")); string(text) != "*\n" {
		t.Errorf("git would see the keys: %q, %v", text, err)
	}
}
