package fabric

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"net/netip"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"bastide/internal/sim/hardware"
)

// Public is the network of the region's public addresses. They are loopback addresses of
// this machine, so its programs can call them.
const Public = "public"

// Operator is the address of clients that are no part of the region.
var Operator = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// shared is the range of providers' own devices, such as load balancers' health checks.
var shared = netip.MustParsePrefix("100.64.0.0/10")

// elsewhere is a range without the operator, for tests of firewalls that shut the operator out.
var elsewhere = netip.MustParsePrefix("192.0.2.0/24")

// Admits says whether a security group lets a new connection in.
func Admits(g *hardware.SecurityGroup, from netip.Addr, port int) bool {
	if g == nil {
		return true
	}
	for _, r := range g.Rules {
		if r.First <= port && port <= r.Last && Covers(r.From, from) {
			return !r.Drop
		}
	}
	return !g.Drop
}

// Covers says whether a range has a caller. Nobody knows the operator's address, so every
// range of the internet but elsewhere has it, but no private one and none of the region's own
// addresses.
func Covers(r netip.Prefix, from netip.Addr) bool {
	r = r.Masked()
	if from != Operator {
		return r.Contains(from)
	}
	within := func(other netip.Prefix) bool { return other.Contains(r.Addr()) && r.Bits() >= other.Bits() }
	return r.IsValid() && !r.Addr().IsLoopback() && !r.Addr().IsPrivate() && !within(shared) && !within(Routed) &&
		!within(elsewhere)
}

// synPatience is how long a client tries to connect to an address that does not answer, as
// Linux does with its six repetitions.
const synPatience = 127 * time.Second

// publish opens a port of a public address for this machine's programs. The lock must be
// held.
func (f *Fabric) publish(e endpoint) error {
	l, err := f.listenHere(netip.AddrPortFrom(e.addr, uint16(e.port)))
	if err != nil {
		return err
	}
	f.open[e] = l
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go f.admit(c.(*net.TCPConn), e)
		}
	}()
	return nil
}

// admit forwards a connection. This machine has accepted it already, so one that the
// address drops stays open without an answer until the client gives up.
func (f *Fabric) admit(c *net.TCPConn, to endpoint) {
	defer c.Close()
	from := f.caller(c)
	if from == Operator {
		from = cmp.Or(f.Clients.Of(c), Operator)
	}
	for end := time.Now().Add(synPatience); time.Now().Before(end) && !gone(c); {
		up, err := f.Dial(context.Background(), Public, from, to.addr, to.port)
		switch {
		case err == nil:
			Splice(c, up)
			return
		case !errors.Is(err, syscall.ETIMEDOUT) && !errors.Is(err, syscall.EHOSTUNREACH):
			Reset(c)
			return
		}
	}
}

// DialPublic connects a host, which has a public address or is hidden behind one, to a public
// address. What no simulated host has, such as the address of a load balancer, is a socket of
// this machine.
func (f *Fabric) DialPublic(ctx context.Context, from, to netip.Addr, port int) (net.Conn, error) {
	if !f.IsPublic(to) {
		return nil, notPublic(to)
	}
	if f.routes(to) {
		return f.router.Dial(ctx, from, netip.AddrPortFrom(to, uint16(port)))
	}
	f.mu.Lock()
	_, known := f.hosts[host{Public, to}]
	f.mu.Unlock()
	if known {
		return f.Dial(ctx, Public, from, to, port)
	}
	var d net.Dialer
	if from.IsLoopback() {
		d.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, 0))
	}
	at := netip.AddrPortFrom(to, uint16(port))
	if other, moved := f.moved.Load(at); moved {
		return d.DialContext(ctx, "tcp", other.(string))
	}
	return d.DialContext(ctx, "tcp", at.String())
}

// listenHere opens a port of a public address on this machine. Only root gets ports such as 80. Other users get
// another one, which only DialPublic knows.
func (f *Fabric) listenHere(at netip.AddrPort) (net.Listener, error) {
	l, err := f.bind(at)
	if errors.Is(err, syscall.EACCES) {
		if l, err = listenPlain(netip.AddrPortFrom(at.Addr(), 0)); err == nil {
			f.moved.Store(at, l.Addr().String())
		}
	}
	return l, err
}

// bind waits for a port that the fabric had before a reboot. A process that is just starting has a copy of each
// socket, until it runs its program.
func (f *Fabric) bind(at netip.AddrPort) (net.Listener, error) {
	_, had := f.bound.Load(at.String())
	for tries := 1; ; tries++ {
		l, err := listenPlain(at)
		if err == nil {
			f.bound.Store(l.Addr().String(), true)
		}
		if !had || !errors.Is(err, syscall.EADDRINUSE) || tries == 500 {
			return l, err
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// listenPlain listens without Multipath TCP, which is Go's default and lacks the socket option that Silence needs.
func listenPlain(at netip.AddrPort) (net.Listener, error) {
	var plain net.ListenConfig
	plain.SetMultipathTCP(false)
	return plain.Listen(context.Background(), "tcp", at.String())
}

// caller is the source of a connection: the address that it is bound to, or that of the
// simulated host whose process opened it.
func (f *Fabric) caller(c *net.TCPConn) netip.Addr {
	at, err := netip.ParseAddrPort(c.RemoteAddr().String())
	if err != nil {
		return netip.Addr{}
	}
	if from := at.Addr().Unmap(); from != Operator {
		return from
	}
	f.mu.Lock()
	processes := maps.Clone(f.processes)
	f.mu.Unlock()
	if len(processes) == 0 {
		return Operator
	}
	socket := socketOf(at, c.LocalAddr().(*net.TCPAddr).AddrPort())
	for pid, addr := range processes {
		if socket != "" && holds(pid, socket) {
			return addr
		}
	}
	return Operator
}

// Runs says that a process of this machine is part of a host with a public address. Its
// connections then have that source, although the process does not bind to it. ended undoes that.
func (f *Fabric) Runs(pid int, addr netip.Addr) (ended func()) {
	if !addr.IsLoopback() {
		return func() {}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.processes[pid] = addr
	return func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		delete(f.processes, pid)
	}
}

// gone says whether the client has closed the connection.
func gone(c *net.TCPConn) bool {
	raw, err := c.SyscallConn()
	if err != nil {
		return true
	}
	closed := false
	err = raw.Control(func(fd uintptr) {
		poll := []unix.PollFd{{Fd: int32(fd), Events: hungUp}}
		n, _ := unix.Poll(poll, 0)
		closed = n > 0
	})
	return closed || err != nil
}
