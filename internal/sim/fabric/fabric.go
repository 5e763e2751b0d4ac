// Package fabric is the simulated region's network. Simulated hosts have addresses such as
// 172.16.0.11 in private networks. These do not exist on this machine, so each (network,
// address, port) leads to a real loopback socket. All connections inside the region use
// Dial, which applies partitions, dead hosts and firewalls. Public addresses exist on this
// machine, and everything that comes to them goes through Dial too. With real nodes they exist in a Router.
package fabric

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"
)

// Fabric holds all private networks of a region.
type Fabric struct {
	Clients Clients

	mu        sync.Mutex
	services  map[endpoint]string         // -> loopback "ip:port"
	open      map[endpoint]net.Listener   // ports of public addresses
	hosts     map[host]bool               // whether a host is up
	cut       map[[2]host]bool            // one-way cuts, from -> to
	conns     map[host]map[*conn]struct{} // open connections touching a host
	filters   map[host]Filter             // what protects a host
	real      map[host]Real               // hosts that are reached by packets
	processes map[int]netip.Addr          // of hosts with a public address, by process number
	changed   func(network string)
	router    Router   // nil without real nodes
	moved     sync.Map // see listenHere
	bound     sync.Map // see bind
	listening sync.Map // the Status of each known listener, or a nil one, by loopback "ip:port"

	silent map[netip.Addr][]net.Listener // see Silence
}

// Real connects to a host that exists on the machine, in a network namespace, from
// an address that the caller has there.
type Real func(ctx context.Context, from netip.Addr, port int) (net.Conn, error)

// Filter says whether a host admits a new TCP connection. It is called without a lock, at
// any time.
type Filter func(from netip.Addr, port int) bool

type host struct {
	network string
	addr    netip.Addr
}

type endpoint struct {
	host
	port int
}

// New returns an empty fabric.
func New() *Fabric {
	return &Fabric{
		services: map[endpoint]string{}, open: map[endpoint]net.Listener{}, hosts: map[host]bool{}, processes: map[int]netip.Addr{},
		cut: map[[2]host]bool{}, conns: map[host]map[*conn]struct{}{}, filters: map[host]Filter{},
		real: map[host]Real{}, changed: func(string) {}, silent: map[netip.Addr][]net.Listener{},
	}
}

// OnChange sets the function to call after a change of a network's hosts or ports. Call it
// before the first host is up.
func (f *Fabric) OnChange(tell func(network string)) { f.changed = tell }

// Attach gives an address to a real host, until HostDown.
func (f *Fabric) Attach(network string, addr netip.Addr, dial Real) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hosts[host{network, addr}], f.real[host{network, addr}] = true, dial
}

// Simulated lists the ports that the simulated hosts of a network serve.
func (f *Fabric) Simulated(network string) map[netip.Addr][]int {
	f.mu.Lock()
	defer f.mu.Unlock()
	out := map[netip.Addr][]int{}
	for h, up := range f.hosts {
		if up && h.network == network && f.real[h] == nil {
			out[h.addr] = nil
		}
	}
	for e := range f.services {
		if ports, ok := out[e.addr]; ok && e.network == network {
			out[e.addr] = append(ports, e.port)
		}
	}
	return out
}

// HostUp makes an address answer: ports without a listener refuse connections instead of
// timing out.
func (f *Fabric) HostUp(network string, addr netip.Addr) {
	if network == Public {
		f.EndSilence(addr)
	}

	defer f.changed(network)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hosts[host{network, addr}] = true
}

// Guard sets what protects a host until the host goes down. It drops blocked connections
// silently. Open ones stay.
func (f *Fabric) Guard(network string, addr netip.Addr, let Filter) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.filters[host{network, addr}] = let
}

// HostDown removes an address with its listeners and connections.
func (f *Fabric) HostDown(network string, addr netip.Addr) {
	defer f.changed(network)
	f.mu.Lock()
	h := host{network, addr}
	f.hosts[h] = false
	delete(f.real, h)
	delete(f.filters, h)
	for e := range f.services {
		if e.host == h {
			f.withdraw(e)
		}
	}
	open := f.conns[h]
	delete(f.conns, h)
	f.mu.Unlock()
	for c := range open {
		_ = c.Close()
	}
}

// Listen opens a loopback socket and serves it at the address and port until it is closed.
func (f *Fabric) Listen(network string, addr netip.Addr, port int) (net.Listener, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	if err := f.Serve(network, addr, port, l.Addr().String()); err != nil {
		_ = l.Close()
		return nil, err
	}

	f.listening.Store(l.Addr().String(), Status(nil))
	return &listener{Listener: l, withdraw: sync.OnceFunc(func() {
		f.listening.Delete(l.Addr().String())
		f.Withdraw(network, addr, port, l.Addr().String())
	})}, nil
}

// Serve forwards an address and port to a loopback socket, such as a child process's. It
// fails only if a program of this machine has the port of a public address.
func (f *Fabric) Serve(network string, addr netip.Addr, port int, target string) error {
	defer f.changed(network)
	f.mu.Lock()
	defer f.mu.Unlock()
	e := endpoint{host{network, addr}, port}
	if network == Public && f.open[e] == nil && f.silent[addr] == nil {
		if err := f.publish(e); err != nil {
			return err
		}
	}
	f.services[e] = target
	return nil
}

// Withdraw reverses Serve, if target is still served there.
func (f *Fabric) Withdraw(network string, addr netip.Addr, port int, target string) {
	defer f.changed(network)
	f.mu.Lock()
	defer f.mu.Unlock()
	e := endpoint{host{network, addr}, port}
	if f.services[e] == target {
		f.withdraw(e)
	}
}

// withdraw closes a port. The lock must be held.
func (f *Fabric) withdraw(e endpoint) {
	delete(f.services, e)
	if l := f.open[e]; l != nil {
		_ = l.Close()
		delete(f.open, e)
	}
}

// Cut drops traffic from one address to another, in one direction. It closes their open
// connections.
func (f *Fabric) Cut(network string, from, to netip.Addr) {
	f.mu.Lock()
	a, b := host{network, from}, host{network, to}
	f.cut[[2]host{a, b}] = true
	var open []*conn
	for c := range f.conns[a] {
		if (c.from == a && c.to == b) || (c.from == b && c.to == a) {
			open = append(open, c)
		}
	}
	f.mu.Unlock()
	for _, c := range open {
		_ = c.Close()
	}
}

// Heal undoes Cut.
func (f *Fabric) Heal(network string, from, to netip.Addr) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.cut, [2]host{{network, from}, {network, to}})
}

// Dial connects two simulated addresses. A host that is down, partitioned or blocks the
// caller drops packets. They are repeated, as in TCP, until the host answers, the context
// ends, or five seconds have passed. A host without a listener refuses at once.
func (f *Fabric) Dial(ctx context.Context, network string, from, to netip.Addr, port int) (net.Conn, error) {
	a, b := host{network, from}, host{network, to}
	addr := net.JoinHostPort(to.String(), fmt.Sprint(port))
	target, served, err := f.reach(ctx, a, b, port)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: fmt.Errorf("%s: %w", addr, err)}
	}
	f.mu.Lock()
	dial := f.real[b]
	f.mu.Unlock()
	if dial == nil && !served {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: fmt.Errorf("%s: %w", addr, syscall.ECONNREFUSED)}
	}
	if dial == nil {
		dial = func(ctx context.Context, _ netip.Addr, _ int) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", target)
		}
	}
	raw, err := dial(ctx, from, port)
	if err != nil {
		return nil, err
	}
	c := &conn{Conn: raw, fabric: f, from: a, to: b}
	f.mu.Lock()
	for _, h := range []host{a, b} {
		if f.conns[h] == nil {
			f.conns[h] = map[*conn]struct{}{}
		}
		f.conns[h][c] = struct{}{}
	}
	up := f.passes(a, b)
	f.mu.Unlock()
	if !up { // it was lost or cut off while we connected
		_ = c.Close()
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: fmt.Errorf("%s: %w", addr, syscall.ECONNRESET)}
	}
	return c, nil
}

// passes says whether packets pass between two hosts. The lock must be held.
func (f *Fabric) passes(a, b host) bool {
	return f.hosts[b] && !f.cut[[2]host{a, b}] && !f.cut[[2]host{b, a}]
}

// reach waits until packets pass between two hosts, and returns the target of the port.
func (f *Fabric) reach(ctx context.Context, a, b host, port int) (target string, served bool, err error) {
	const patience, resend = 5 * time.Second, 100 * time.Millisecond
	wait, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		f.mu.Lock()
		up := f.passes(a, b)
		target, served = f.services[endpoint{b, port}]
		let := f.filters[b]
		f.mu.Unlock()
		dropped := let != nil && a != b && !let(a.addr, port) // to itself a host speaks over lo
		if up && !dropped {
			return target, served, nil
		}
		t := time.NewTimer(resend)
		select {
		case <-t.C:
		case <-wait.Done():
			t.Stop()
			if err := ctx.Err(); err != nil {
				return "", false, err
			}
			if up { // nobody said that there is no such host
				return "", false, syscall.ETIMEDOUT
			}
			return "", false, syscall.EHOSTUNREACH
		}
	}
}

type conn struct {
	net.Conn
	fabric   *Fabric
	from, to host
}

func (c *conn) Close() error {
	c.fabric.mu.Lock()
	delete(c.fabric.conns[c.from], c)
	delete(c.fabric.conns[c.to], c)
	c.fabric.mu.Unlock()
	return c.Conn.Close()
}

// CloseWrite forwards a half-close, so that proxied streams end cleanly.
func (c *conn) CloseWrite() error {
	if w, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return w.CloseWrite()
	}
	return nil
}

type listener struct {
	net.Listener
	withdraw func()
}

func (l *listener) Close() error {
	l.withdraw()
	return l.Listener.Close()
}
