// Package sim is the simulated region. Scaleway's SDK, scw, the OpenTofu provider,
// talosctl, kubectl and ssh work with it unchanged. This file connects its packages.
// docs/develop/fidelity.md says what they model.
package sim

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"bastide/internal/sim/api"
	"bastide/internal/sim/balancer"
	"bastide/internal/sim/baremetal"
	"bastide/internal/sim/clock"
	"bastide/internal/sim/cloudcontroller"
	"bastide/internal/sim/container"
	"bastide/internal/sim/dns"
	"bastide/internal/sim/fabric"
	"bastide/internal/sim/factory"
	"bastide/internal/sim/fault"
	"bastide/internal/sim/hardware"
	"bastide/internal/sim/host"
	"bastide/internal/sim/metal"
	"bastide/internal/sim/node"
	"bastide/internal/sim/pod"
	"bastide/internal/sim/podprocess"
	"bastide/internal/sim/postgres"
	"bastide/internal/sim/s3"
	"bastide/internal/sim/ssh"
	"bastide/internal/sim/storage"
	"bastide/internal/sim/talosbackup"
)

// Options configures a region.
type Options struct {
	Listen string  // loopback address and port of the API; port 0 takes a free one
	Dir    string  // where disks and process files live; it must exist
	Speed  float64 // how much faster than real time
	Access Access  // credentials and default project; URL, S3, Factory and PID are filled in
	// Deny lists what a key may not do, unless it was created in the region: a product
	// ("lb", "object"), a product and an action ("iam:write", "object:read") or a
	// permission set of IAM.
	Deny []string
	Seed api.Seed // what a person would have prepared
	// Elsewhere is a store of another provider; nil for none.
	Elsewhere *Elsewhere
	Faults    fault.Script
	// Sealed is for a region with the data of a real cluster; see node.Options.
	Sealed bool
	// EtcdProgram is the command that runs this program as an etcd member.
	EtcdProgram []string
	Kubernetes  node.Kubernetes
	// Charts is a folder with packed Helm charts. The region also offers those in Dir/charts.
	Charts string
	// Postgres has folders of PostgreSQL's programs, by engine. All other engines run the installed version.
	Postgres map[string]string
	// Real are the programs of real Talos nodes, by name. With them the Instances run
	// Talos itself.
	Real map[string]string
	Log  *slog.Logger
}

// Region is a running region.
type Region struct {
	Access Access

	server  *http.Server
	store   *s3.Server
	factory *factory.Server
	clock   clock.Clock
	host    *host.Host
	names   *dns.Server
	real    *metal.Farm // nil with simulated nodes
	ports   []string    // loopback addresses and ports of its services
	parts   []io.Closer
	served  chan error

	registry *api.Registry
	images   podprocess.Images
	inMemory services // instead of ports; see StartInMemory
}

// Start starts a region. It is ready when Start returns.
func Start(o Options) (*Region, error) {
	dir, err := filepath.Abs(o.Dir) // the nodes' programs run in folders of their own
	if err != nil {
		return nil, err
	}
	o.Dir = dir
	listener, err := listenLoopback(o.Listen)
	if err != nil {
		return nil, err
	}
	r := &Region{Access: o.Access, ports: []string{listener.Addr().String()}, served: make(chan error, 1)}
	r.Access.URL, r.Access.PID = "http://"+listener.Addr().String(), os.Getpid()
	handler, err := r.build(o)
	if err == nil {
		err = errors.Join(r.serveObjects(o, handler), r.serveElsewhere(o, handler), r.serveFactory(o, handler), r.serveCharts(o, handler))
	}
	if err == nil {
		err = errors.Join(r.serveRegistry(o, handler), r.serveHTTPS(o, handler, api.Marked(r.store)))
	}
	if err == nil {
		err = errors.Join(r.share(), handler.Seed(o.Seed), handler.LoadFaults(o.Faults))
	}
	if err == nil {
		err = r.Access.write(o.Dir)
	}
	if err != nil {
		return nil, errors.Join(err, listener.Close(), r.Close())
	}
	r.server = &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second}
	go func() { r.served <- r.server.Serve(listener) }()
	return r, nil
}

func (r *Region) build(o Options) (*api.Region, error) {
	c, packets, calls := clock.New(o.Speed), fabric.New(), &calls{speed: o.Speed}
	r.clock, r.host = c, host.New(o.Dir, o.Log)
	r.parts = append(r.parts, r.host)
	block, err := r.reservePublicBlock()
	if err != nil {
		return nil, err
	}
	r.names = nameServers(c, packets, calls, block)
	r.parts = append(r.parts, r.names)
	farm, err := r.machines(o, c, packets, calls)
	if err != nil {
		return nil, err
	}
	gateways := ssh.New(ssh.Options{Fabric: packets, Log: o.Log, RoundTrip: calls.roundTrip,
		Behaviour:   func() fault.Bastion { return calls.region.Faults().Bastion() },
		OtherSource: func() bool { return calls.disproves(fault.BastionSource) }})
	balancers := balancer.New(c, packets, o.Log)
	balancers.OtherChecker = func() bool { return calls.disproves(fault.HealthChecks) }
	databases := postgres.New(postgres.Options{Fabric: packets, Programs: postgres.Find(), Engines: o.Postgres,
		Log: o.Log})
	var routed netip.Prefix
	if r.real, _ = farm.(*metal.Farm); r.real != nil {
		routed = fabric.Routed
	}
	elastic := baremetal.Options{Dir: o.Dir, Nodes: farm, Fabric: packets, Log: o.Log}
	elastic.Volumes, _ = farm.(hardware.Volumes) // real nodes have no disks
	metals := baremetal.New(elastic)
	r.Access.RescueSSH = baremetal.SSHPort()
	r.parts = append(r.parts, gateways, balancers, databases, metals, farm)
	var unchecked http.Handler
	if simulated, ok := farm.(*node.Farm); ok {
		unchecked = &simulated.Assumed
	}
	pages := r.namePages()
	client := clientPage{clients: &packets.Clients, admin: o.Seed.Admin, balancers: balancers.SetClient}
	pages["PUT /sim/client"] = client
	pages["GET /sim/client"] = client
	handler := api.New(api.Options{
		PublicBlock: block, Clock: c, Machines: farm, Metals: metals, Trouble: farm, Balancers: balancers, Gateways: gateways, Databases: databases, Log: o.Log, Host: r.host,
		Rights: api.Credential{Deny: o.Deny}, Default: o.Access.Project, Unchecked: unchecked, PublicRange: routed,
		Pages: pages, Export: r.exportDisk,
		Objects: func(region, bucket, key string) (api.Object, error) {
			return diskImage(r.store, region, bucket, key) // the store is there before the first call is
		},
	})
	calls.region = handler
	return handler, nil
}

// farm is what runs the region's Instances.
type farm interface {
	hardware.Machines
	hardware.Trouble
	io.Closer
}

func (r *Region) machines(o Options, c clock.Clock, packets *fabric.Fabric, faults *calls) (farm, error) {
	if len(o.Real) > 0 {
		return metal.New(metal.Options{Fabric: packets, Dir: o.Dir, Self: o.EtcdProgram[0], Programs: o.Real,
			Admin: o.Seed.Admin, Names: r.names, Cloud: r.Access.URL, Service: r.serviceFor, Log: o.Log})
	}
	r.images.Dir = filepath.Join(o.Dir, "programs")
	if len(o.EtcdProgram) > 0 {
		r.images.Self = o.EtcdProgram[0]
	}
	return node.New(node.Options{
		PodImages: &r.images, PodEnviron: func() []string { return r.Access.podEnviron() },
		Clock: c, Fabric: packets, Dir: o.Dir, EtcdProgram: o.EtcdProgram, Kubernetes: o.Kubernetes, Log: o.Log, Host: r.host,
		Faults: faults, Schematic: r.schematic, Disproves: faults.disproves, Sealed: o.Sealed,
		HasVolume: func(server, volume string) bool { return faults.region.HasVolume(server, volume) },
		Cloud:     r.Access.URL, Objects: func() string { return r.Access.S3 }, Programs: map[string]container.Program{
			cloudcontroller.Image: cloudcontroller.Run, storage.Image: storage.Run, pod.Approver: pod.Approve, pod.CiliumOperator: pod.OperateCilium,
			talosbackup.Image: talosbackup.Run,
		},
	})
}

// publicBlocks is how many regions can run on one machine.
const publicBlocks = 60

// reservePublicBlock reserves a block of public addresses on this machine by listening on
// its last address, which the region never uses.
func (r *Region) reservePublicBlock() (uint8, error) {
	for block := range uint8(publicBlocks) {
		l, err := net.Listen("tcp", fmt.Sprintf("127.51.%d.255:61001", int(block)*4+3))
		if err == nil {
			r.parts = append(r.parts, l)
			return block, nil
		}
	}
	return 0, fmt.Errorf("no block of 127.51.0.0/16 is free: %d simulated regions run already, or the loopback interface has only 127.0.0.1", publicBlocks)
}

// calls connects the nodes with the API's fault script and log, which are created after
// them.
type calls struct {
	region *api.Region
	speed  float64
}

func (c *calls) disproves(b fault.Belief) bool { return c.region.Faults().Disproves(b) }

func (c *calls) roundTrip() time.Duration {
	return time.Duration(float64(c.region.Faults().RoundTrip()) / c.speed)
}

// RPC applies the fault script to a call of the Talos API and logs the call.
func (c *calls) RPC(machine, method string, changes bool) node.RPCFault {
	call := c.region.RPC(machine, method, changes)
	out := node.RPCFault{Killed: call.Killed, Served: func(err error) bool { return call.Served(machine, err) }}
	if f := call.Fault; f != nil {
		out.Code, out.Message, out.DropReply = f.Code, f.Message, f.DropReply
		// The delay is already scaled, and nodes scale it again.
		out.Delay = time.Duration(float64(f.Delay) * c.speed)
	}
	return out
}

// Wait blocks until the context ends or the API stops serving.
func (r *Region) Wait(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case err := <-r.served:
		if errors.Is(err, http.ErrServerClosed) {
			return nil
		}
		return err
	}
}

// Close stops everything in the region. Its files stay.
func (r *Region) Close() error {
	var errs []error
	if r.server != nil {
		errs = append(errs, r.server.Close())
	}
	for _, p := range r.parts {
		errs = append(errs, p.Close())
	}
	return errors.Join(errs...)
}

// listenLoopback refuses every address that other machines could reach, because the
// simulator hands out credentials and runs what its clients ask for.
func listenLoopback(addr string) (net.Listener, error) {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, fmt.Errorf("listen address %q: %w", addr, err)
	}
	if ip := net.ParseIP(host); ip == nil || !ip.IsLoopback() {
		return nil, fmt.Errorf("listen address %q is not in 127.0.0.0/8: the simulated region is for this machine only", addr)
	}
	return net.Listen("tcp", addr)
}

// HasPostgres says whether the databases of a region on this machine accept connections.
func HasPostgres() bool { return postgres.Find() != "" }
