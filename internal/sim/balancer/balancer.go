// Package balancer runs the region's load balancers. They forward TCP connections in turn
// to the servers that pass their health check. A balancer listens on its private addresses
// through the region's network, and on its public addresses, which are loopback addresses
// of this host.
package balancer

import (
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"

	"bastide/internal/sim/clock"
	"bastide/internal/sim/fabric"
	"bastide/internal/sim/hardware"
)

// Set is all load balancers of a region.
type Set struct {
	clock  clock.Clock
	fabric *fabric.Fabric
	log    *slog.Logger
	// Client is the apparent address of clients at public addresses, because all of them
	// connect from a loopback address. Access lists use it. The zero value is inside the
	// list's first range; an empty list still admits nobody. Clients at a private address
	// seem to have that address, whose network they share. Set it before the first Apply.
	Client netip.Addr
	client atomic.Pointer[netip.Addr] // takes its place; see SetClient
	// OtherChecker says whether health checks come from a range that nobody expects; may be nil.
	OtherChecker func() bool

	mu     sync.Mutex
	all    map[string]*balancer
	closed bool
}

var _ hardware.Balancers = (*Set)(nil)

// New returns a region without load balancers.
func New(c clock.Clock, f *fabric.Fabric, log *slog.Logger) *Set {
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	return &Set{clock: c, fabric: f, log: log, all: map[string]*balancer{}}
}

// balancer is one load balancer, with a frontend for each address and port.
type balancer struct {
	conf      hardware.Balancer
	frontends map[place]*frontend
	retired   []*frontend      // take no connections any more, but still have some
	pools     map[string]*pool // by what the pool is made of
}

// has says whether the balancer has the address of a place.
func (b *balancer) has(at place) bool {
	if at.network == "" {
		return slices.Contains(b.conf.PublicIPs, at.addr)
	}
	return slices.Contains(b.conf.Attachments, hardware.Attachment{NetworkID: at.network, Address: at.addr})
}

// retire closes a frontend as a reload of HAProxy does: its connections continue, unless
// the address itself is gone.
func (b *balancer) retire(f *frontend) {
	f.close()
	b.retired = append(b.retired, f)
}

// sweep closes the connections of retired frontends whose address is gone, and forgets
// idle ones.
func (b *balancer) sweep() {
	b.retired = slices.DeleteFunc(b.retired, func(f *frontend) bool {
		if !b.has(f.at) {
			f.cut()
			return true
		}
		return f.idle()
	})
}

// place is an address and port that a frontend listens on; network is empty for
// a public address.
type place struct {
	network string
	addr    netip.Addr
	port    int
}

// Apply implements hardware.Balancers. It keeps unchanged listeners and the results of
// health checks. Only the loss of an address closes connections.
func (s *Set) Apply(conf hardware.Balancer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	b := s.all[conf.ID]
	if b == nil {
		b = &balancer{frontends: map[place]*frontend{}, pools: map[string]*pool{}}
		s.all[conf.ID] = b
	}
	s.attach(b.conf.Attachments, conf.Attachments)
	for _, a := range conf.Attachments {
		s.fabric.Guard(a.NetworkID, a.Address, guard(conf.Frontends))
	}
	b.conf = conf
	wanted := places(conf)
	for at, f := range b.frontends {
		if _, ok := wanted[at]; !ok {
			b.retire(f)
			delete(b.frontends, at)
		}
	}
	b.sweep()
	used := map[*pool]bool{}
	for at, want := range wanted {
		p := s.pool(b, want.Backend)
		used[p] = true
		f, err := s.frontend(b, at)
		if err != nil {
			s.log.Error("load balancer cannot listen", "balancer", conf.ID, "address", at.addr, "port", at.port, "err", err)
			continue
		}
		f.use(want, p)
	}
	for key, p := range b.pools {
		if !used[p] {
			p.close()
			delete(b.pools, key)
		}
	}
}

// places are all addresses and ports of a balancer's frontends.
func places(conf hardware.Balancer) map[place]hardware.Frontend {
	all := map[place]hardware.Frontend{}
	for _, f := range conf.Frontends {
		for _, a := range conf.Attachments {
			all[place{a.NetworkID, a.Address, f.Port}] = f
		}
		for _, ip := range conf.PublicIPs {
			all[place{"", ip, f.Port}] = f
		}
	}
	return all
}

// frontend returns the frontend of a place, which it creates if necessary.
func (s *Set) frontend(b *balancer, at place) (*frontend, error) {
	if f := b.frontends[at]; f != nil {
		return f, nil
	}
	l, err := s.listen(at)
	if err != nil {
		return nil, err
	}
	f := newFrontend(at, l, func() netip.Addr { return s.clientAt(at) })
	b.frontends[at] = f
	return f, nil
}

// pool returns the pool of a backend, which all its places share.
func (s *Set) pool(b *balancer, want hardware.Backend) *pool {
	key := b.poolKey(want)
	if b.pools[key] == nil {
		b.pools[key] = newPool(s, want, b.conf.Attachments, b.known(want))
	}
	return b.pools[key]
}

func (b *balancer) poolKey(want hardware.Backend) string {
	return fmt.Sprintf("%+v %+v", want, b.conf.Attachments)
}

// Health implements hardware.Balancers.
func (s *Set) Health(id string, want hardware.Backend, server netip.Addr) hardware.Health {
	s.mu.Lock()
	defer s.mu.Unlock()
	if b := s.all[id]; b != nil {
		if p := b.pools[b.poolKey(want)]; p != nil {
			return p.health(server)
		}
	}
	return hardware.Health{}
}

// known returns the servers that pass a check now in any pool with the same port or check,
// so that another change does not make them unknown.
func (b *balancer) known(want hardware.Backend) map[netip.Addr]bool {
	up := map[netip.Addr]bool{}
	for _, p := range b.pools {
		sameCheck := p.conf.CheckPort == want.CheckPort && p.conf.CheckHTTPS == want.CheckHTTPS && p.conf.CheckURI == want.CheckURI
		sameCheck = sameCheck && p.conf.CheckHTTP == want.CheckHTTP
		if p.conf.Port != want.Port && !sameCheck {
			continue
		}
		for _, a := range p.healthy() {
			up[a] = true
		}
	}
	return up
}

// Remove implements hardware.Balancers. It cuts every connection.
func (s *Set) Remove(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.remove(id)
}

func (s *Set) remove(id string) {
	b := s.all[id]
	if b == nil {
		return
	}
	delete(s.all, id)
	for _, f := range b.frontends {
		b.retire(f)
	}
	for _, p := range b.pools {
		p.close()
	}
	s.attach(b.conf.Attachments, nil)
	b.conf = hardware.Balancer{}
	b.sweep()
}

// Close removes all load balancers for good.
func (s *Set) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for id := range s.all {
		s.remove(id)
	}
	return nil
}

// attach changes a balancer's private addresses. A removed one closes its listeners and
// connections.
func (s *Set) attach(had, now []hardware.Attachment) {
	for _, a := range had {
		if !slices.Contains(now, a) {
			s.fabric.HostDown(a.NetworkID, a.Address)
		}
	}
	for _, a := range now {
		if !slices.Contains(had, a) {
			s.fabric.HostUp(a.NetworkID, a.Address)
		}
	}
}

func (s *Set) listen(at place) (net.Listener, error) {
	if at.network != "" {
		return s.fabric.Listen(at.network, at.addr, at.port)
	}
	return s.fabric.ListenPublic(netip.AddrPortFrom(at.addr, uint16(at.port)))
}
