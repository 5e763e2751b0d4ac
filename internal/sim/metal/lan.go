//go:build linux

package metal

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"bastide/internal/sim/fabric"
)

// lan is a private network with real packets: a bridge for the real machines. The region's
// other hosts, such as its load balancers, have their addresses on the bridge, which
// forwards connections to them.
type lan struct {
	id     string
	fabric *fabric.Fabric
	log    *slog.Logger
	ns     *namespace

	mu        sync.Mutex
	addresses map[netip.Addr]bool // on the bridge: true for a host, false for one that only calls
	listeners map[netip.AddrPort]net.Listener
	others    []io.Closer
	closed    bool
}

// internet are addresses outside that machines use by themselves: Talos's default name
// servers. They lead to the region.
var internet = []string{"1.1.1.1", "8.8.8.8"}

func newLAN(id string, f *fabric.Fabric, log *slog.Logger) (*lan, error) {
	ns, err := newNamespace()
	if err != nil {
		return nil, err
	}
	l := &lan{id: id, fabric: f, log: log, ns: ns, addresses: map[netip.Addr]bool{}, listeners: map[netip.AddrPort]net.Listener{}}
	// Without its own address a bridge takes that of one of its ports, and another one
	// when that machine goes. The other machines would then not find it for a while.
	lines := []string{"link add br0 address 02:00:00:ff:ff:01 type bridge", "link set br0 up"}
	for _, a := range internet {
		lines = append(lines, "addr add "+a+"/32 dev lo")
	}
	if err := ns.ip(lines...); err != nil {
		ns.close()
		return nil, err
	}
	return l, nil
}

// sync makes the bridge answer for the current simulated hosts.
func (l *lan) sync() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return
	}
	hosts := l.fabric.Simulated(l.id)
	for at, listener := range l.listeners {
		if !slices.Contains(hosts[at.Addr()], int(at.Port())) {
			_ = listener.Close()
			delete(l.listeners, at)
		}
	}
	for a, isHost := range l.addresses {
		if _, up := hosts[a]; isHost && !up {
			l.report(l.ns.ip("addr del " + a.String() + "/32 dev br0"))
			delete(l.addresses, a)
		}
	}
	for a, ports := range hosts {
		l.own(a, true)
		for _, port := range ports {
			at := netip.AddrPortFrom(a, uint16(port))
			if l.listeners[at] != nil {
				continue
			}
			listener, err := l.listen(at.String())
			if err != nil {
				l.report(err)
				continue
			}
			l.listeners[at] = listener
			go l.lead(listener, at)
		}
	}
}

// own adds an address to the bridge, if it is missing. The lock must be held.
func (l *lan) own(a netip.Addr, isHost bool) {
	if _, ok := l.addresses[a]; !ok {
		l.report(l.ns.ip("addr add " + a.String() + "/32 dev br0"))
	}
	l.addresses[a] = isHost || l.addresses[a]
}

func (l *lan) report(err error) {
	if err != nil {
		l.log.Warn("a private network of real machines", "network", l.id, "err", err)
	}
}

func (l *lan) listen(at string) (listener net.Listener, err error) {
	err = l.ns.inside(func() error {
		listener, err = net.Listen("tcp", at)
		return err
	})
	return listener, err
}

// lead forwards connections of real machines to a simulated host.
func (l *lan) lead(listener net.Listener, to netip.AddrPort) {
	for {
		c, err := listener.Accept()
		if err != nil {
			return
		}
		go func() {
			from, _ := netip.ParseAddrPort(c.RemoteAddr().String())
			ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
			defer cancel()
			up, err := l.fabric.Dial(ctx, l.id, from.Addr().Unmap(), to.Addr(), int(to.Port()))
			if err != nil {
				_ = c.Close()
				return
			}
			fabric.Splice(c, up)
		}()
	}
}

// dialer connects simulated hosts to a real one.
func (l *lan) dialer(to netip.Addr) fabric.Real {
	return func(ctx context.Context, from netip.Addr, port int) (net.Conn, error) {
		l.mu.Lock()
		l.own(from, false)
		l.mu.Unlock()
		return l.ns.dial(ctx, from, netip.AddrPortFrom(to, uint16(port)))
	}
}

// portOf is the name of a machine's port on the bridge.
func portOf(a netip.Addr) string { return fmt.Sprintf("m%x", a.AsSlice()) }

func (l *lan) unplug(a netip.Addr) { l.report(l.ns.ip("link del " + portOf(a))) }

// plug connects a machine's network to the bridge.
func (l *lan) plug(machine *namespace, device, mac string, address netip.Prefix, gateway netip.Addr) error {
	port := portOf(address.Addr())
	if err := l.ns.ip("route replace "+address.Masked().String()+" dev br0", "link add "+port+" type veth peer name "+device+" netns "+machine.path(),
		"link set "+port+" master br0 up"); err != nil {
		return err
	}
	lines := []string{"addr add " + address.String() + " dev " + device, "link set " + device + " up"}
	if mac != "" {
		lines = append([]string{"link set " + device + " address " + mac}, lines...)
	}
	if gateway.IsValid() {
		lines = append(lines, "route add default via "+gateway.String())
	}
	return machine.ip(lines...)
}

// also closes something with the network.
func (l *lan) also(c io.Closer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.others = append(l.others, c)
}

func (l *lan) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	for _, c := range l.others {
		_ = c.Close()
	}
	for _, listener := range l.listeners {
		_ = listener.Close()
	}
	l.ns.close()
}
