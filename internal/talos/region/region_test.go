//go:build cluster || soak

package region

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/sim/balancer"
	"bastide/internal/sim/clock"
	"bastide/internal/sim/fabric"
	"bastide/internal/sim/hardware"
	"bastide/internal/sim/node"
	"bastide/internal/sim/nodetest"
	"bastide/internal/talos"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
	"bastide/internal/vault"
)

func TestMain(m *testing.M) { nodetest.Main(m) }

const network = "pn"

var admin = netip.MustParseAddr("172.16.3.250")

// limits are wide where a machine under load could exceed them: how long etcd may
// take to start says nothing there.
var limits = reach.Limits{Settle: time.Second, Joining: time.Hour, Steady: time.Second}

// patience bounds what would hang.
const patience = 15 * time.Minute

// world is a small simulated region: the estate's machines, its load balancer,
// and real etcd and Kubernetes control planes on them.
type world struct {
	t        *testing.T
	estate   *estate.Estate
	graph    *blueprint.Graph
	farm     *node.Farm
	machines hardware.Machines // the farm, or one of real nodes
	fabric   *fabric.Fabric
	cluster  *talos.Cluster
	bundle   *vault.Bundle
	cloud    plan.Live
	gateway  netip.Addr
	limits   reach.Limits

	balancers *balancer.Set
	balancer  hardware.Balancer // the API's, as it is now
}

func (w *world) Get(id string) (plan.Observed, bool) { o, ok := w.cloud.Steps[id]; return o, ok }

// regionsBundle is one for all worlds: an RSA key takes seconds under the race detector.
var regionsBundle = sync.OnceValues(func() (*vault.Bundle, error) { return vault.Generate("v1.13.5", time.Now()) })

func newWorld(t *testing.T, change func(*estate.Estate)) *world {
	t.Helper()
	return newWorldWith(t, nodetest.Kubernetes(t), change)
}

// newWorldWith is a world with these programs of Kubernetes; without them there is no API.
func newWorldWith(t *testing.T, kubernetes node.Kubernetes, change func(*estate.Estate)) *world {
	t.Helper()
	prefix := func(s string) estate.Prefix { return estate.Prefix{Prefix: netip.MustParsePrefix(s)} }
	w := &world{t: t, limits: limits, fabric: fabric.New(), gateway: netip.MustParseAddr("203.0.113.7"), estate: &estate.Estate{
		APIVersion: estate.APIVersion, Kind: estate.Kind, Name: "staging", Dir: t.TempDir(),
		Scaleway: estate.Scaleway{Region: "fr-par", Zones: []string{"fr-par-1"}},
		Talos: estate.Talos{Version: "v1.13.5", Extensions: []string{"siderolabs/gvisor"},
			DiskEncryption: new(false), FirstBootFirewall: new(false)},
		Kubernetes:   estate.Kubernetes{Version: "1.36.3"},
		Network:      estate.Network{Mode: "private", CIDR: prefix("172.16.0.0/22"), Pods: prefix("10.244.0.0/16"), Services: prefix("10.96.0.0/12")},
		API:          estate.API{Names: []string{"k8s.staging.example.org"}},
		ControlPlane: estate.ControlPlane{Count: 3, Type: "PLAY2-NANO", Disk: estate.Disk{Size: 20e9}},
		Pools:        []estate.Pool{{Name: "system", Count: 1, Type: "PLAY2-MICRO", Disk: estate.Disk{Size: 20e9}, Ephemeral: &estate.Disk{Size: 40e9}, Labels: map[string]string{"role": "system"}}},
	}}
	if change != nil {
		change(w.estate)
	}
	ticks := clock.New(20)
	var err error
	if w.farm, err = node.New(node.Options{Clock: ticks, Fabric: w.fabric, Dir: t.TempDir(), EtcdProgram: nodetest.Etcd(), Kubernetes: kubernetes}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = w.farm.Close() })
	w.machines = w.farm
	w.fabric.HostUp(network, admin)
	if w.bundle, err = regionsBundle(); err != nil {
		t.Fatal(err)
	}
	w.rerun()
	w.balancers = balancer.New(ticks, w.fabric, nil)
	t.Cleanup(func() { _ = w.balancers.Close() })
	addresses := config.AddressesOf(w.graph, w.estate, w.gateway)
	w.balancer = hardware.Balancer{ID: "lb", Attachments: []hardware.Attachment{{NetworkID: network, Address: addresses.API}}}
	backend := hardware.Backend{Port: 6443, CheckDelay: 3 * time.Second, CheckTimeout: time.Second, CheckRetries: 3}
	w.cloud = plan.Live{Steps: map[string]plan.Observed{"gateway-ip/staging-gateway": {Spec: blueprint.GatewayIP{Address: w.gateway}}}}
	for _, n := range w.estate.Nodes() {
		if n.Role == estate.RoleControlPlane {
			backend.Servers = append(backend.Servers, addresses.Nodes[n.Name])
		}
		w.cloud.Steps["power/"+n.Name] = plan.Observed{Spec: blueprint.Power{State: "running"}}
		w.cloud.Steps["private-nic/"+n.Name] = plan.Observed{Spec: blueprint.PrivateNIC{}}
	}
	trust := backend
	trust.Port = blueprint.TrustPort
	w.balancer.Frontends = []hardware.Frontend{{Port: backend.Port, Backend: backend}, {Port: trust.Port, Backend: trust}}
	w.balancers.Apply(w.balancer)
	return w
}

// rotate changes the API's load balancer as Scaleway's API does, and waits until a
// server that is back passes its check.
func (w *world) rotate(ctx context.Context, server netip.Addr, in bool) error {
	others := slices.DeleteFunc(slices.Clone(w.balancer.Frontends[0].Backend.Servers), func(a netip.Addr) bool { return a == server })
	if in {
		others = append(others, server)
	}
	w.balancer.Frontends = slices.Clone(w.balancer.Frontends)
	backend := &w.balancer.Frontends[0].Backend
	if up := func(a netip.Addr) bool { return w.balancers.Health(w.balancer.ID, *backend, a).Up }; !in && !slices.ContainsFunc(others, up) {
		return nil // the only one that passes its check stays
	}
	backend.Servers = others
	w.balancers.Apply(w.balancer)
	for in && !w.balancers.Health(w.balancer.ID, *backend, server).Up {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(10 * time.Millisecond): // between two looks
		}
	}
	return nil
}

// rerun is a new process with the file as it is now.
func (w *world) rerun() {
	w.t.Helper()
	if err := w.tryRerun(); err != nil {
		w.t.Fatal(err)
	}
}

// tryRerun fails for a file that is refused before any node is asked.
func (w *world) tryRerun() (err error) {
	if w.graph, err = blueprint.Build(w.estate, nil, nil); err != nil {
		return err
	}
	w.cluster, err = talos.New(talos.Options{Estate: w.estate, Bundle: w.bundle, Graph: w.graph, Dial: w.dial, Limits: w.limits, Rotation: w.rotate})
	if err != nil {
		return err
	}
	_, err = w.cluster.Renderer().Complete(w.graph, config.Addresses{Gateway: w.gateway})
	return err
}

func (w *world) dial(ctx context.Context, _, address string) (net.Conn, error) {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	return w.fabric.Dial(ctx, network, admin, to.Addr(), int(to.Port()))
}

func (w *world) powerOn() { w.powerOnNew("") }

// powerOnNew gives power to new machines, which differ from others by their ID: to
// those of all nodes, or of the named ones.
func (w *world) powerOnNew(id string, names ...string) {
	addresses := config.AddressesOf(w.graph, w.estate, w.gateway)
	for i, n := range w.estate.Nodes() {
		if len(names) > 0 && !slices.Contains(names, n.Name) {
			continue
		}
		m := hardware.Machine{
			ServerID: n.Name + id, Name: n.Name, Hostname: n.Name, Zone: n.Zone, CommercialType: n.Type, RAMBytes: 8 << 30, CPUs: 2,
			NICs: []hardware.NIC{{ID: n.Name, MAC: fmt.Sprintf("02:00:00:00:00:%02x", i+1), NetworkID: network,
				Address: netip.PrefixFrom(addresses.Nodes[n.Name], 22), Gateway: netip.MustParseAddr("172.16.0.2")}},
			Volumes: []hardware.Volume{{ID: n.Name + id, SizeBytes: int64(n.Disk.Size), Image: &hardware.TalosImage{Version: w.estate.Talos.Version, Schematic: w.estate.Talos.SchematicID(), Extensions: w.estate.Talos.Extensions}}},
		}
		if n.Ephemeral != nil {
			m.Volumes = append(m.Volumes, hardware.Volume{ID: n.Name + id + "-ephemeral", SizeBytes: int64(n.Ephemeral.Size)})
		}
		w.machines.PowerOn(m)
	}
}

// up carries out the cluster's steps.
func (w *world) up() {
	w.t.Helper()
	if err := w.tryUp(); err != nil {
		w.t.Fatal(err)
	}
}

// tryUp plans and carries the plan out, as the command does.
func (w *world) tryUp() error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	live, err := w.cluster.Observe(ctx, w.graph, w.cloud)
	if err != nil {
		return err
	}
	p := plan.Make(w.graph, live).Only(func(a plan.Action) bool { return a.Step.Kind.Cluster() })
	w.cluster.Expect(p)
	walk := run.New(p, w.cloud)
	return walk.Run(ctx, func(blueprint.Kind) run.Executor { return w.cluster }, func(run.Event) {})
}

func (w *world) settled() {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	wrong := w.unsettled(ctx)
	for len(wrong) > 0 { // a busy machine can make a kubelet late for a moment
		again := w.unsettled(ctx)
		if ctx.Err() != nil {
			break
		}
		wrong = again
	}
	for _, text := range wrong {
		w.t.Error(text)
	}
}

// unsettled says what a plan would still do, and which checks fail.
func (w *world) unsettled(ctx context.Context) []string {
	w.t.Helper()
	live, err := w.cluster.Observe(ctx, w.graph, w.cloud)
	if err != nil {
		return []string{err.Error()}
	}
	var out []string
	for _, a := range plan.Make(w.graph, live).Actions {
		if a.Step.Kind.Cluster() && a.Op != plan.Keep {
			out = append(out, fmt.Sprintf("after up %s is to be %s: %s %+v", a.Step.ID, a.Op, a.Reason, a.Changes))
		}
	}
	for _, c := range talos.Failed(w.cluster.Verify(ctx, w.gateway)) {
		out = append(out, fmt.Sprintf("%s: %s: want %s, have %s; %s", c.Node, c.Name, c.Want, c.Have, c.Fix))
	}
	return out
}

// A cluster from maintenance to Ready on simulated machines with real etcd and
// real API servers; nothing to do afterwards; then a change of etcd's quota
// rolls through the control plane, and quorum is there at every look. It is the one that
// unit runs with the race detector.
func TestRegionUpAndRoll(t *testing.T) {
	w := newWorld(t, func(e *estate.Estate) { e.Talos.Version = "v1.14.1" }) // the others run 1.13
	w.powerOn()
	start := time.Now()
	w.up()
	t.Logf("up after %s", time.Since(start).Round(time.Second))
	w.settled()
	health := w.cluster.Etcd().Health(context.Background())
	t.Logf("\n%s", health.Members.Picture())
	if health.Members.Spare() != 1 {
		t.Errorf("etcd: %s", health.Describe())
	}
	w.rerun()
	w.up()
	w.settled()

	w.estate.Kubernetes.Etcd.Quota = 4 << 30
	w.rerun()
	watch, stop := context.WithCancel(context.Background())
	var looks sync.WaitGroup
	looks.Go(func() { w.neverBelowQuorum(watch) })
	start = time.Now()
	w.up()
	stop()
	looks.Wait()
	t.Logf("rolled after %s", time.Since(start).Round(time.Second))
	w.settled()
}

// neverBelowQuorum looks, for as long as a roll takes, at which etcd members do
// not listen. A look is not of one instant: one member may come back and the
// next one go while it lasts. Two looks in a row that find the same two members
// away cannot be explained so.
func (w *world) neverBelowQuorum(ctx context.Context) {
	var before map[string]bool
	for ctx.Err() == nil {
		away := w.away(ctx)
		both := 0
		for name := range away {
			if before[name] {
				both++
			}
		}
		if both > 1 && ctx.Err() == nil {
			w.t.Errorf("two members were away at once: %v", away)
			return
		}
		before = away
		select {
		case <-ctx.Done():
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func (w *world) away(ctx context.Context) map[string]bool {
	addresses := config.AddressesOf(w.graph, w.estate, w.gateway)
	out := map[string]bool{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, n := range w.estate.Nodes() {
		if n.Role != estate.RoleControlPlane {
			continue
		}
		wg.Go(func() {
			own := addresses.Nodes[n.Name] // only members get through the firewall
			conn, err := w.fabric.Dial(ctx, network, own, own, 2379)
			if err == nil {
				_ = conn.Close()
				return
			}
			mu.Lock()
			out[n.Name] = true
			mu.Unlock()
		})
	}
	wg.Wait()
	return out
}

// transport speaks to the API server as the admin.
func (w *world) transport() (http.RoundTripper, error) {
	cert, pool, err := w.bundle.KubernetesClient(time.Now(), time.Hour)
	return &http.Transport{DialContext: w.dial, TLSClientConfig: &tls.Config{RootCAs: pool, Certificates: []tls.Certificate{cert}, MinVersion: tls.VersionTLS12}}, err
}
