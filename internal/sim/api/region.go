// Package api is the simulated region's HTTP side: what api.scaleway.com
// answers, with the states, delays, refusals and oddities that were recorded
// from it. It is a model of behaviour; nothing here replays a file.
//
// Public addresses that the region hands out lie in 127.51.0.0/16, so that
// clients on the same machine can really dial them. Public IPv6 prefixes lie in
// 2001:db8::/32 and cannot be dialled.
//
// It knows nothing of Talos or SSH: what a server, a load balancer or a gateway
// does once it runs is behind the interfaces of package hardware.
package api

import (
	"context"
	"log/slog"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"bastide/internal/sim/clock"
	"bastide/internal/sim/fault"
	"bastide/internal/sim/hardware"
	"bastide/internal/sim/host"
)

// Options configures a region. The zero value works: real time, no hardware,
// every project and every UUID token accepted.
type Options struct {
	Clock     clock.Clock
	Machines  hardware.Machines
	Metals    hardware.Metals
	Balancers hardware.Balancers
	Gateways  hardware.Gateways
	Databases hardware.Databases
	// Trouble applies the node events of a fault script; nil ignores them.
	Trouble hardware.Trouble
	// Projects are the ids of existing projects. If no project is given or seeded, every
	// project id exists.
	Projects []string
	// Default is an existing project. Unlike Projects it does not make other ids unknown.
	Default string
	// Organization owns the projects; empty means each project's own id.
	Organization string
	// Rights are those of every secret key that is neither in Credentials nor created in
	// the region. The zero value may do everything.
	Rights Credential
	// Credentials limits secret keys. A key that is not listed has Rights. With OnlyListed
	// it is unknown.
	Credentials map[string]Credential
	OnlyListed  bool
	// Objects opens an object for a snapshot import. With nil every object is an empty
	// disk of 1 GiB.
	Objects ObjectReader
	// Export writes the file of an exported snapshot. With nil, only imports know of that file.
	Export func(region, bucket, key string, size int64, content []byte) error
	// Quotas limits the servers of a type in an organization; "*" is every other type.
	// Without an entry the published quota of a new account applies.
	Quotas map[string]int
	// DependentNICs deletes a private NIC with its server, as in the recordings.
	DependentNICs bool
	// PublicBlock is the start of the region's public addresses in 127.51.0.0/16, in units
	// of 1024 addresses, so that regions on one machine do not share any.
	PublicBlock uint8
	// PublicRange is a /16 that replaces 127.51.0.0/16, for real nodes.
	PublicRange netip.Prefix
	// Today selects the database engines on sale; zero means all known ones.
	Today time.Time
	// Lag is how long IPAM takes to show changes of other products, in the region's time;
	// zero means one second.
	Lag time.Duration
	// Log gets failures inside the simulator; may be nil.
	Log *slog.Logger
	// Host is the source of GET /sim/host; may be nil.
	Host *host.Host
	// Unchecked answers GET /sim/unchecked; may be nil.
	Unchecked http.Handler
	// Pages are further pages under /sim/, by their patterns.
	Pages map[string]http.Handler
}

// Region is the simulated region. It is an http.Handler for both the Scaleway
// API and the simulator's own pages under /sim/.
type Region struct {
	opts    Options
	mux     *http.ServeMux
	effects *effects
	log     *requestLog
	faults  *fault.Engine
	// operations are the patterns of all served operations.
	operations []string

	// background ends with Close. Work that outlives its call uses it.
	background context.Context
	end        context.CancelFunc

	mu    sync.Mutex
	store hardware.Store // nil without object storage
	world *world
	past  []moment // copies of the world, kept only while a fault asks for stale reads
	seeds []Seed   // from code, applied again after each reset

	registry *Registry // nil if nothing can be pushed
}

// New returns a region with only the content of a new account.
func New(opts Options) *Region {
	if opts.Lag == 0 {
		opts.Lag = time.Second
	}
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	r := &Region{opts: opts, mux: http.NewServeMux(), effects: newEffects(opts), log: newRequestLog(), faults: fault.NewEngine(opts.Clock)}
	r.background, r.end = context.WithCancel(context.Background())
	r.world = newWorld(opts)
	r.world.region = r
	r.routes()
	return r
}

// routes has one line for each product.
func (r *Region) routes() {
	r.pageRoutes()
	r.accountRoutes()
	r.iamRoutes()
	r.catalogueRoutes()
	r.vpcRoutes()
	r.ipamRoutes()
	r.gatewayRoutes()
	r.blockRoutes()
	r.lbRoutes()
	r.instanceRoutes()
	r.metalRoutes()
	r.secretRoutes()
	r.registryRoutes()
	r.dnsRoutes()
	r.rdbRoutes()
}

// Reset stops everything, empties the region and applies the seeds of Seed again. It
// returns when the hardware is gone.
func (r *Region) Reset() {
	r.mu.Lock()
	old := r.world
	old.stopTimers()
	r.world = newWorld(r.opts)
	r.world.region = r
	r.past = nil
	for _, s := range r.seeds {
		if err := r.world.seed(s); err != nil {
			r.opts.Log.Error("simulated region: seed", "error", err) // it was good the first time
		}
	}
	old.tearDown(r.effects)
	r.registry.sweep()
	store := r.store
	r.mu.Unlock()
	r.effects.wait()
	if store != nil {
		store.Reset()
	}
	r.log.clear()
	r.faults.Clear()
}

// Close stops everything. The region may not be used afterwards.
func (r *Region) Close() {
	r.end()
	r.mu.Lock()
	r.world.stopTimers()
	r.world.tearDown(r.effects)
	r.world = newWorld(r.opts) // what is still on its way to the old one finds it gone
	r.world.region = r
	r.mu.Unlock()
	r.effects.wait()
}

// Mount adds object storage to the state page and the reset.
func (r *Region) Mount(s hardware.Store) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.store = s
}

// Faults is the fault engine, for the packages that ask it about RPCs.
func (r *Region) Faults() *fault.Engine { return r.faults }

// stage is one step of something that takes its time.
type stage struct {
	at time.Duration // since the beginning, in the region's time
	// do makes the change; false ends the sequence.
	do   func(*world) bool
	keys []string // wait for the hardware of these first
}

// stages runs the steps in order, each after its time. Separate timers could overtake each
// other when the region's time runs fast.
func (w *world) stages(steps ...stage) {
	w.stagesFrom(0, steps)
}

func (w *world) stagesFrom(passed time.Duration, steps []stage) {
	if len(steps) == 0 {
		return
	}
	next := steps[0]
	w.after(next.at-passed, func(w *world) {
		if next.do(w) {
			w.stagesFrom(next.at, steps[1:])
		}
	}, next.keys...)
}

// after applies a change after a delay in the region's time, unless the region was reset.
// It first waits for hardware calls with the same keys.
func (w *world) after(d time.Duration, change func(*world), keys ...string) {
	r := w.region
	var t *time.Timer
	t = w.clock.After(d, func() {
		for _, k := range keys {
			r.effects.idle(k)
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.world != w {
			return
		}
		delete(w.timers, t)
		r.remember()
		change(w)
	})
	w.timers[t] = true
}
