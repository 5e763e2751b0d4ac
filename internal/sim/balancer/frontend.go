package balancer

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/hardware"
)

// frontend takes connections at one address and port.
type frontend struct {
	at       place
	listener net.Listener
	from     func() netip.Addr // where its clients appear to come from; see Set.Client
	ctx      context.Context
	stop     context.CancelFunc

	mu   sync.Mutex
	conf hardware.Frontend
	pool *pool
	open map[net.Conn]struct{}
}

func newFrontend(at place, l net.Listener, from func() netip.Addr) *frontend {
	f := &frontend{at: at, listener: l, from: from, open: map[net.Conn]struct{}{}}
	f.ctx, f.stop = context.WithCancel(context.Background())
	go f.accept()
	return f
}

// use sets the target of new connections.
func (f *frontend) use(conf hardware.Frontend, p *pool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.conf, f.pool = conf, p
}

// close ends the listener; connections go on.
func (f *frontend) close() { _ = f.listener.Close() }

// cut ends every connection.
func (f *frontend) cut() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.stop()
	for c := range f.open {
		fabric.Reset(c)
	}
}

// idle tells whether no connection is left.
func (f *frontend) idle() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.open) == 0
}

func (f *frontend) accept() {
	for {
		c, err := f.listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // such as no file descriptors left, which passes
			select {
			case <-f.ctx.Done():
				return
			case <-time.After(shortestDelay):
				continue
			}
		}
		f.mu.Lock()
		p, conf, cut := f.pool, f.conf, f.ctx.Err() != nil
		f.open[c] = struct{}{}
		f.mu.Unlock()
		if cut {
			fabric.Reset(c)
			return
		}
		go func() {
			f.pass(c, conf, p)
			f.mu.Lock()
			defer f.mu.Unlock()
			delete(f.open, c)
		}()
	}
}

// RefusedMessage is logged, with the port, for each client that found no server.
const RefusedMessage = "load balancer found no server for a connection"

// pass forwards a connection to a healthy server. It resets the connection if there is
// none or the client is not allowed.
func (f *frontend) pass(c net.Conn, conf hardware.Frontend, p *pool) {
	from := f.from()
	if at, err := netip.ParseAddrPort(c.RemoteAddr().String()); err == nil && !at.Addr().IsLoopback() {
		from = at.Addr() // with real nodes, clients have addresses of their own
	}
	// A client without an address counts as listed, but it cannot have the load balancer's own address.
	onlyItself := !from.IsValid() && slices.Equal(conf.Allow, []netip.Prefix{netip.PrefixFrom(f.at.addr, 32)})
	if p == nil || onlyItself || !admitted(conf, from) {
		fabric.Reset(c)
		return
	}
	up, err := p.dial(f.ctx)
	if err != nil {
		p.set.log.Debug(RefusedMessage, "port", f.at.port, "err", err)
		fabric.Reset(c)
		return
	}
	fabric.Splice(c, up)
}

// admitted checks a client's apparent address.
func admitted(conf hardware.Frontend, from netip.Addr) bool {
	if denied(conf, from) {
		return false
	}
	if !conf.AllowOnly {
		return true
	}
	if !from.IsValid() {
		return len(conf.Allow) > 0 && conf.Allow[0].IsValid()
	}
	return slices.ContainsFunc(conf.Allow, func(p netip.Prefix) bool { return p.Contains(from) })
}

func denied(conf hardware.Frontend, from netip.Addr) bool {
	return slices.ContainsFunc(conf.Deny, func(p netip.Prefix) bool { return p.Contains(from) })
}

// guard applies the denials to simulated clients in a private network, whose addresses only the fabric knows.
func guard(frontends []hardware.Frontend) fabric.Filter {
	return func(from netip.Addr, port int) bool {
		return !slices.ContainsFunc(frontends, func(f hardware.Frontend) bool { return f.Port == port && denied(f, from) })
	}
}
