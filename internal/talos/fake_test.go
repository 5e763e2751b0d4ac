package talos

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cosi-project/runtime/pkg/resource"
	"github.com/siderolabs/talos/pkg/machinery/api/common"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	talosconfig "bastide/internal/talos/config"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
	"bastide/internal/vault"
)

// The fake nodes of the fake_ files answer with the machinery's own protocol over
// real TLS, and model just enough of a node's life to play scenes: which
// requests are sent, in which order, and what follows from a lost answer. The
// simulated region is the place for fidelity.
type fakeFarm struct {
	t      *testing.T
	mu     sync.Mutex
	nodes  map[string]*fakeNode // by address
	order  []*fakeNode
	bundle *vault.Bundle
	log    []string // requests that change something
	// memberships by cluster; two of them are a split brain
	clusters map[string]*fakeEtcd
	// configurations by their text: reading one takes long under the race detector
	read map[string]config.Provider
	// alarms of no member
	alarms []*machine.EtcdMemberAlarm
}

type fakeNode struct {
	machine.UnimplementedMachineServiceServer
	farm    *fakeFarm
	name    string
	address netip.Addr
	state   reach.State
	version string
	bundle  *vault.Bundle
	face    *tls.Config // of the configured node, for one configuration and bundle
	faceOf  string
	faceBy  *vault.Bundle
	active  []byte
	stored  []byte
	trial   *time.Timer // until it undoes a change
	tries   int         // how often a try or its end has changed the active configuration since another change
	unsaid  bool        // it has booted, and tells nothing of its stored configuration
	boot    int
	booted  time.Time // by the node's clock
	joined  time.Time // when its etcd data was made
	stage   runtime.MachineStage
	conns   map[net.Conn]bool
	accept  chan net.Conn

	disks func() []resource.Resource // optional
	data  fakeData

	uploaded   string // the snapshot for a restore
	etcd       string // state of the service
	message    string
	membership func() []byte // from Talos 1.15 on; it is called with the farm locked, and nil is a type that Talos lacks
	id         uint64
	cluster    string
	learner    bool
	nameless   bool // its etcd has not told its name
	learnFor   int  // polls until a learner is promoted; negative: never
	stuck      bool
	mistaken   int  // handshakes until its bundle is the farm's again
	turning    int  // handshakes that still show the cluster's certificate and ask for none
	rebootOnly bool // the node insists on a reboot
	alarm      machine.EtcdMemberAlarm_AlarmType
	sick       string
	leaderless bool
	size       int64 // of etcd's database; 0: a small one
	inUse      int64
	etcdFlags  map[int]string // by boot
	unwell     health.Ailment // what the node ails from, until it is changed
	sickened   health.Ailment // what it ails from after its next change
	sees       int            // how many members its list has, as while others join; 0: all

	// faults are asked before and after each request, by method.
	before, after func(n *fakeNode, method string) error
	beforeBootID  func() error
}

func newFarm(t *testing.T, e *estate.Estate, b *vault.Bundle) *fakeFarm {
	t.Helper()
	f := &fakeFarm{t: t, bundle: b, nodes: map[string]*fakeNode{}, clusters: map[string]*fakeEtcd{}, read: map[string]config.Provider{}}
	g, err := blueprint.Build(e, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	a := talosconfig.AddressesOf(g, e, netip.Addr{})
	for i, n := range e.Nodes() {
		node := &fakeNode{farm: f, name: n.Name, address: a.Nodes[n.Name], state: reach.Maintenance, version: e.Talos.Version, bundle: b,
			booted: time.Now(), conns: map[net.Conn]bool{}, id: uint64(0xa0 + i), stage: runtime.MachineStageMaintenance}
		f.nodes[node.address.String()] = node
		f.order = append(f.order, node)
		node.serve(t)
	}
	return f
}

func (f *fakeFarm) node(name string) *fakeNode {
	for _, n := range f.order {
		if n.name == name {
			return n
		}
	}
	f.t.Fatalf("no node %s", name)
	return nil
}

// with changes a node between requests.
func (f *fakeFarm) with(name string, change func(*fakeNode)) {
	n := f.node(name)
	f.mu.Lock()
	change(n)
	f.mu.Unlock()
	n.hangUp()
}

// parsed reads a configuration; the farm is locked.
func (f *fakeFarm) parsed(text []byte) (config.Provider, error) {
	if p := f.read[string(text)]; p != nil {
		return p, nil
	}
	p, err := configloader.NewFromBytes(text)
	if err == nil {
		f.read[string(text)] = p
	}
	return p, err
}

// ails stands in for the questions to services, pods and Kubernetes.
func (f *fakeFarm) ails(name string) health.Ailment {
	n := f.node(name)
	f.mu.Lock()
	defer f.mu.Unlock()
	if n.unwell.Final && n.trial != nil && n.trial.Stop() {
		n.trial.Reset(0) // the failure has been seen, so the test need not wait for the end of the trial
	}
	return n.unwell
}

func (f *fakeFarm) changes() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.log)
}

func (n *fakeNode) did(format string, args ...any) {
	n.farm.log = append(n.farm.log, n.name+" "+fmt.Sprintf(format, args...))
}

func (n *fakeNode) controlPlane() bool { return strings.Contains(n.name, "-cp-") }

func (n *fakeNode) Version(context.Context, *emptypb.Empty) (*machine.VersionResponse, error) {
	return &machine.VersionResponse{Messages: []*machine.Version{{Version: &machine.VersionInfo{Tag: n.version}}}}, nil
}

func (n *fakeNode) ApplyConfiguration(_ context.Context, in *machine.ApplyConfigurationRequest) (*machine.ApplyConfigurationResponse, error) {
	f := n.farm
	f.mu.Lock()
	defer f.mu.Unlock()
	if _, err := f.parsed(in.Data); err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	mode := in.Mode
	if n.rebootOnly && mode == machine.ApplyConfigurationRequest_AUTO {
		mode = machine.ApplyConfigurationRequest_REBOOT
	}
	answer := &machine.ApplyConfigurationResponse{Messages: []*machine.ApplyConfiguration{{Mode: mode}}}
	if n.trial != nil { // also for a dry run
		n.trial.Stop()
	}
	if in.DryRun {
		return answer, nil
	}
	n.did("ApplyConfiguration %s in %s", in.Mode, n.state)
	if in.Mode == machine.ApplyConfigurationRequest_STAGED {
		n.stored = in.Data
		n.tries = 0
		n.unsaid = false
		return answer, nil
	}
	old := n.active
	n.active, n.unwell = in.Data, n.sickened
	if in.Mode == machine.ApplyConfigurationRequest_TRY {
		n.trial = time.AfterFunc(in.TryModeTimeout.AsDuration(), func() {
			f.mu.Lock()
			defer f.mu.Unlock()
			n.active, n.unwell = old, health.Ailment{}
			n.tries++
		})
		n.tries++
		return answer, nil
	}
	n.stored = in.Data
	n.tries = 0
	n.unsaid = false
	switch {
	case n.state == reach.Maintenance:
		n.configure()
	case in.Mode == machine.ApplyConfigurationRequest_REBOOT:
		n.boot++
	}
	return answer, nil
}

// configure is what follows a first configuration.
func (n *fakeNode) configure() {
	n.stage = runtime.MachineStageBooting
	if n.controlPlane() {
		n.state = reach.Ours
		n.etcd = "Preparing"
		n.turning = 2
	} else {
		n.state = reach.Refusing
		return // a busy machine would lose the answer, and nobody can ask a worker again
	}
	for c := range n.conns {
		// The answer still leaves; the listener closes behind it.
		go func() { time.Sleep(20 * time.Millisecond); _ = c.Close() }()
		delete(n.conns, c)
	}
}

func (n *fakeNode) SystemStat(context.Context, *emptypb.Empty) (*machine.SystemStatResponse, error) {
	n.farm.mu.Lock()
	defer n.farm.mu.Unlock()
	return &machine.SystemStatResponse{Messages: []*machine.SystemStat{{BootTime: uint64(n.booted.Unix())}}}, nil
}

func (n *fakeNode) Read(in *machine.ReadRequest, stream machine.MachineService_ReadServer) error {
	if err := n.authorize(stream.Context(), "Read"); err != nil {
		return err
	}
	if in.Path == etcd.MemberDatabase {
		return n.sendDatabase(stream)
	}
	if n.beforeBootID != nil {
		if err := n.beforeBootID(); err != nil {
			return err
		}
	}
	n.farm.mu.Lock()
	boot := n.boot
	n.farm.mu.Unlock()
	if err := stream.Send(&common.Data{Bytes: fmt.Appendf(nil, "boot-%d\n", boot)}); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	return nil
}

// known is what the cloud's steps would have given.
type known map[string]plan.Observed

func (k known) Get(id string) (plan.Observed, bool) { o, ok := k[id]; return o, ok }

func cloud(e *estate.Estate) known {
	k := known{"gateway-ip/" + e.Name + "-gateway": {Spec: blueprint.GatewayIP{Address: netip.MustParseAddr("203.0.113.7")}}}
	for _, n := range e.Nodes() {
		k["power/"+n.Name] = plan.Observed{Spec: blueprint.Power{State: "running"}}
		k["private-nic/"+n.Name] = plan.Observed{Spec: blueprint.PrivateNIC{}}
		if n.Metal != nil {
			k["metal-server/"+n.Name] = plan.Observed{Spec: blueprint.MetalServer{Address: netip.MustParseAddr("203.0.113.9")}}
			k["private-nic/"+n.Name] = plan.Observed{Spec: blueprint.PrivateNIC{VLAN: 1782, MAC: "b4:83:51:0f:6b:bc"}}
		}
	}
	return k
}
