package node

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"

	"bastide/internal/sim/assume"
	"bastide/internal/sim/clock"
	"bastide/internal/sim/container"
	"bastide/internal/sim/fabric"
	"bastide/internal/sim/fault"
	"bastide/internal/sim/hardware"
	"bastide/internal/sim/host"
	"bastide/internal/sim/podprocess"
)

// Options configures a farm.
type Options struct {
	Clock  clock.Clock
	Fabric *fabric.Fabric
	// Dir has the content of the disks, one folder for each volume, and the memory file
	// systems of running machines.
	Dir string
	// EtcdProgram starts this program again so that it calls RunEtcd with the arguments
	// that follow.
	EtcdProgram []string
	Kubernetes  Kubernetes
	Log         *slog.Logger
	Host        *host.Host // gets the processes that end; may be nil
	Faults      Faults
	Disproves   func(fault.Belief) bool // may be nil
	// Programs play the programs of images, by repository.
	Programs map[string]container.Program
	Cloud    string        // address of Scaleway's API, for those programs
	Objects  func() string // address of object storage, once it is there
	// PodImages has the programs of bastide's own pod. With nil, that pod runs as little as any other.
	PodImages *podprocess.Images
	// PodEnviron lists the variables with the region's addresses, for that pod.
	PodEnviron func() []string
	// Resolve resolves names for machines, such as a cluster endpoint; nil resolves none.
	Resolve func(name string) []netip.Addr
	// Schematic returns the content of a schematic that the Image Factory knows. Without it, every installer
	// exists, and one of another schematic brings no extensions.
	Schematic func(id string) (hardware.TalosImage, bool)
	// HasVolume says whether a volume of Block Storage is attached to a server. With nil, each one is.
	HasVolume func(serverID, volumeID string) bool
	// Sealed keeps the nodes from calling the webhooks and receivers of a real cluster whose data they have.
	Sealed bool
	// Halted is called when an operating system switches its machine off.
	Halted func(serverID string)
}

// Kubernetes returns the folder with the control plane's programs of a version, such as v1.36.3. It may have to
// download them, as a real node pulls an image.
type Kubernetes func(ctx context.Context, version string) (dir string, err error)

// Faults makes calls of the Talos API fail.
type Faults interface {
	// RPC is called once before a node serves a call. node is the machine's name, method
	// the last part of the call's name such as ApplyConfiguration, and changes says
	// whether it changes the node.
	RPC(node, method string, changes bool) RPCFault
}

// RPCFault is the fault of one call.
type RPCFault struct {
	Code    codes.Code // OK lets the call through
	Message string
	Delay   time.Duration // simulated time, before anything else
	// DropReply serves the call and then closes the connection without an answer.
	DropReply bool
	// Killed means that the caller was killed before the call. It must have no effect.
	Killed bool
	// Served gets the result of the call before it is answered. If it returns true, the
	// caller was just killed and gets no answer. Not nil.
	Served func(error) (silent bool)
}

// Farm has all simulated machines of a region.
type Farm struct {
	// Assumed is what the farm assumes about the programs that it does not run.
	Assumed assume.Book

	opt  Options
	ctx  context.Context
	stop context.CancelFunc

	etcdScale atomic.Int64 // see scaleEtcd

	capacities realCapacities

	proxies     sync.Map // the node of each pod of the edge's proxy that runs, by UID
	portKeepers sync.Map // clusters whose node ports are served

	mu        sync.Mutex
	machines  map[string]*instance            // by server id
	pending   map[string][]hardware.NodeEvent // by machine name, for the next boot
	loopbacks map[netip.Addr]struct{}         // addresses that children listen on
	partition map[string][]func()             // undoes what a partition event cut, by machine name
	closed    bool
}

var (
	_ hardware.Machines = (*Farm)(nil)
	_ hardware.Trouble  = (*Farm)(nil)
)

// New returns a farm without machines. It fails if it cannot create its folder or a
// program is missing.
func New(opt Options) (*Farm, error) {
	if opt.Fabric == nil {
		return nil, fmt.Errorf("a farm of machines needs a network")
	}
	if opt.Log == nil {
		opt.Log = slog.New(slog.DiscardHandler)
	}
	if opt.Sealed {
		opt = withSealedPods(opt)
	}
	// A killed farm's memory file systems are useless.
	if err := os.RemoveAll(filepath.Join(opt.Dir, "run")); err != nil {
		return nil, fmt.Errorf("clearing the machines' memory: %w", err)
	}
	for _, dir := range []string{"volumes", "run"} {
		if err := os.MkdirAll(filepath.Join(opt.Dir, dir), 0o700); err != nil {
			return nil, fmt.Errorf("making the machines' folder: %w", err)
		}
	}
	ctx, stop := context.WithCancel(context.Background())
	return &Farm{
		opt: opt, ctx: ctx, stop: stop, Assumed: assume.Book{Sealed: opt.Sealed},
		machines: map[string]*instance{}, pending: map[string][]hardware.NodeEvent{},
		loopbacks: map[netip.Addr]struct{}{}, partition: map[string][]func(){},
	}, nil
}

// PowerOn implements hardware.Machines.
func (f *Farm) PowerOn(hw hardware.Machine) {
	if m := f.machine(hw); m != nil {
		m.powerOn(hw)
	}
}

// Reboot implements hardware.Machines: a hard reset. The machine comes back with the given
// hardware.
func (f *Farm) Reboot(hw hardware.Machine) {
	if m := f.machine(hw); m != nil {
		m.reset(hw)
	}
}

// PowerOff implements hardware.Machines.
func (f *Farm) PowerOff(serverID string) {
	f.mu.Lock()
	m := f.machines[serverID]
	f.mu.Unlock()
	if m != nil {
		m.release()
	}
}

// Remove implements hardware.Machines. It also ends the machine's partitions, so that the
// next machine with its address has none.
func (f *Farm) Remove(serverID string) {
	f.mu.Lock()
	m := f.machines[serverID]
	delete(f.machines, serverID)
	f.mu.Unlock()
	if m == nil {
		return
	}
	m.mu.Lock()
	m.gone = true
	m.mu.Unlock()
	m.release()
	if len(f.named(m.hardware().Name)) == 0 {
		f.healAll(m)
	}
}

// DeleteVolume implements hardware.Machines.
func (f *Farm) DeleteVolume(volumeID string) {
	if err := os.RemoveAll(f.volumeDir(volumeID)); err != nil {
		f.opt.Log.Warn("deleting a volume's contents", "volume", volumeID, "err", err)
	}
}

// Close cuts the power of every machine.
func (f *Farm) Close() error {
	f.mu.Lock()
	f.closed = true
	all := slices.Collect(maps.Values(f.machines))
	f.mu.Unlock()
	var wg sync.WaitGroup
	for _, m := range all {
		wg.Go(m.release)
	}
	wg.Wait()
	f.stop()
	return nil
}

// machine returns the machine of a server, which it creates on first use, or nil if the
// farm is closed.
func (f *Farm) machine(hw hardware.Machine) *instance {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil
	}
	m := f.machines[hw.ServerID]
	if m == nil {
		m = &instance{farm: f, hw: hw}
		f.machines[hw.ServerID] = m
	}
	return m
}

// named returns the machines of a name; several servers may share one.
func (f *Farm) named(name string) []*instance {
	f.mu.Lock()
	defer f.mu.Unlock()
	var found []*instance
	for _, m := range f.machines {
		m.mu.Lock()
		if m.hw.Name == name || m.hw.Hostname == name {
			found = append(found, m)
		}
		m.mu.Unlock()
	}
	return found
}

func (f *Farm) volumeDir(id string) string {
	return filepath.Join(f.opt.Dir, "volumes", filepath.Base(id))
}
