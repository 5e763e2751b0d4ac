//go:build linux && soak

package metal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/hardware"
)

var (
	admin          = netip.MustParseAddr("198.51.100.7")
	first, second  = netip.MustParseAddr("198.19.0.1"), netip.MustParseAddr("198.19.0.2")
	balancer, gate = netip.MustParseAddr("198.19.0.3"), netip.MustParseAddr("198.19.0.4")
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// networkOnlyFarm is a farm whose machines are only networks.
func networkOnlyFarm(t *testing.T) *Farm {
	nft, err := exec.LookPath("nft")
	if err = errors.Join(err, Able()); err != nil {
		t.Skipf("this machine cannot run real Talos nodes: %v", err)
	}
	opt := Options{Fabric: fabric.New(), Admin: admin, Programs: map[string]string{"nft": nft}, Log: slog.New(slog.DiscardHandler)}
	f := &Farm{opt: opt, machines: map[string]*machine{}, lans: map[string]*lan{}}
	f.public, err = newPublic(opt)
	must(t, err)
	opt.Fabric.Route(f.public)
	t.Cleanup(func() { _ = f.Close() })
	return f
}

func plugged(t *testing.T, f *Farm, hw hardware.Machine) (ns *namespace, unplug func()) {
	ns, err := newNamespace()
	must(t, err)
	t.Cleanup(ns.close)
	m := f.machine(hw.ServerID)
	m.hw = hw
	unplug, err = m.plug(ns, hw)
	must(t, err)
	return ns, unplug
}

// echoSource sends each client its own address, and then what it sends.
func echoSource(t *testing.T, l net.Listener) {
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go func() {
				_, _ = c.Write(c.RemoteAddr().(*net.TCPAddr).IP.To4())
				_, _ = io.Copy(c, c)
				_ = c.Close()
			}()
		}
	}()
}

func serve(t *testing.T, ns *namespace, port int) {
	l, err := (&lan{ns: ns}).listen(fmt.Sprintf(":%d", port))
	must(t, err)
	echoSource(t, l)
}

// seenAs returns a check of the source that the server of a new connection tells.
func seenAs(t *testing.T, want netip.Addr) func(net.Conn, error) net.Conn {
	return func(c net.Conn, err error) net.Conn {
		t.Helper()
		must(t, err)
		t.Cleanup(func() { _ = c.Close() })
		var from [4]byte
		_, err = io.ReadFull(c, from[:])
		must(t, err)
		if got := netip.AddrFrom4(from); got != want {
			t.Errorf("the server sees %s, want %s", got, want)
		}
		return c
	}
}

func TestSecurityGroupsFilterPackets(t *testing.T) {
	f := networkOnlyFarm(t)
	ctx := t.Context()
	from := func(a netip.Addr, port int) hardware.SecurityRule {
		return hardware.SecurityRule{From: netip.PrefixFrom(a, 32), First: port, Last: port}
	}
	group := &hardware.SecurityGroup{Drop: true, Rules: []hardware.SecurityRule{from(admin, 6443), from(second, 6443)},
		UDP: []hardware.SecurityRule{from(second, 8472)}}
	node, _ := plugged(t, f, hardware.Machine{ServerID: "first", PublicIPs: []netip.Addr{first}, Group: group})
	peer, _ := plugged(t, f, hardware.Machine{ServerID: "second", PublicIPs: []netip.Addr{second}})
	serve(t, node, 6443)
	serve(t, peer, 80)
	api := netip.AddrPortFrom(first, 6443)
	open := seenAs(t, admin)(f.opt.Fabric.DialPublic(ctx, fabric.Operator, first, 6443))
	seenAs(t, second)(peer.dial(ctx, netip.Addr{}, api))
	seenAs(t, first)(node.dial(ctx, netip.Addr{}, netip.AddrPortFrom(second, 80))) // the answer needs no rule
	seenAs(t, fabric.Stranger)(f.opt.Fabric.DialPublic(ctx, fabric.Stranger, second, 80))
	dropped(t, f, fabric.Stranger, api)

	// Datagrams arrive in order, so the stranger's would be the first.
	var vxlan net.PacketConn
	must(t, node.inside(func() (err error) { vxlan, err = net.ListenPacket("udp4", ":8472"); return err }))
	t.Cleanup(func() { _ = vxlan.Close() })
	for _, s := range []struct {
		ns   *namespace
		from netip.Addr
	}{{f.public.ns, fabric.Stranger}, {peer, second}} {
		must(t, s.ns.inside(func() error {
			c, err := net.DialUDP("udp4", &net.UDPAddr{IP: s.from.AsSlice()}, net.UDPAddrFromAddrPort(netip.AddrPortFrom(first, 8472)))
			if err != nil {
				return err
			}
			_, _ = c.Write([]byte(s.from.String())) // the router's own kernel reports a drop
			return c.Close()
		}))
	}
	text := make([]byte, 32)
	n, _, err := vxlan.ReadFrom(text)
	if err != nil || string(text[:n]) != second.String() {
		t.Errorf("the first datagram is from %s, want %s (%v)", text[:n], second, err)
	}

	f.Filter("first", &hardware.SecurityGroup{Drop: true, Rules: []hardware.SecurityRule{from(fabric.Stranger, 6443)}})
	dropped(t, f, fabric.Operator, api)
	seenAs(t, fabric.Stranger)(f.opt.Fabric.DialPublic(ctx, fabric.Stranger, first, 6443))
	_, err = open.Write([]byte("x"))
	must(t, err)
	_, err = open.Read(text) // it was open before the change
	must(t, err)
}

// dropped fails if a connection gets any answer before its first packet is sent again.
func dropped(t *testing.T, f *Farm, from netip.Addr, to netip.AddrPort) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan error, 1)
	go func() {
		_, err := f.opt.Fabric.DialPublic(ctx, from, to.Addr(), int(to.Port()))
		ended <- err
	}()
	for resent := false; !resent; {
		select {
		case err := <-ended:
			t.Fatalf("%s got an answer from %s: %v", from, to, err)
		case <-time.After(50 * time.Millisecond):
		}
		var sockets []byte
		must(t, f.public.ns.inside(func() (err error) { sockets, err = os.ReadFile("/proc/thread-self/net/tcp"); return err }))
		for line := range strings.Lines(string(sockets)) {
			c := strings.Fields(line)
			resent = resent || (c[3] == "02" && c[6] != "00000000") // SYN_SENT, with retransmissions
		}
	}
	cancel()
	if err := <-ended; err == nil {
		t.Errorf("%s got an answer from %s", from, to)
	}
}

func TestPrivateNodesLeaveByTheGateway(t *testing.T) {
	f := networkOnlyFarm(t)
	ctx := t.Context()
	inner := netip.MustParseAddr("172.16.0.2")
	l, err := newLAN("pn", f.opt.Fabric, f.opt.Log)
	must(t, err)
	f.lans["pn"] = l
	f.opt.Fabric.HostUp("pn", inner)
	l.sync()
	for _, at := range []netip.AddrPort{netip.AddrPortFrom(balancer, 443), netip.AddrPortFrom(gate, 61000)} {
		listener, err := f.opt.Fabric.ListenPublic(at)
		must(t, err)
		echoSource(t, listener)
	}
	node, _ := plugged(t, f, hardware.Machine{
		ServerID: "private", NICs: []hardware.NIC{{NetworkID: "pn", Address: netip.MustParsePrefix("172.16.0.4/22"), Gateway: inner, Masquerade: gate}},
	})
	public, _ := plugged(t, f, hardware.Machine{ServerID: "public", PublicIPs: []netip.Addr{first}})
	serve(t, public, 80)
	seenAs(t, gate)(node.dial(ctx, netip.Addr{}, netip.AddrPortFrom(balancer, 443)))
	seenAs(t, gate)(node.dial(ctx, netip.Addr{}, netip.AddrPortFrom(first, 80)))
	seenAs(t, first)(public.dial(ctx, netip.Addr{}, netip.AddrPortFrom(balancer, 443)))
	seenAs(t, fabric.Operator)(f.opt.Fabric.DialPublic(ctx, fabric.Operator, gate, 61000))

	// Health checks come from an address outside the private network.
	checker := netip.MustParseAddr("100.64.0.1")
	serve(t, node, 30080)
	seenAs(t, checker)(f.opt.Fabric.Dial(ctx, "pn", checker, netip.MustParseAddr("172.16.0.4"), 30080))
}

// A server's address moves from its rescue system to its node, and back.
func TestAnAddressChangesItsHost(t *testing.T) {
	f := networkOnlyFarm(t)
	ssh := netip.AddrPortFrom(first, 22)
	dropped(t, f, fabric.Operator, ssh)
	for range 2 {
		rescue, err := f.opt.Fabric.ListenPublic(ssh)
		must(t, err)
		echoSource(t, rescue)
		seenAs(t, fabric.Operator)(f.opt.Fabric.DialPublic(t.Context(), fabric.Operator, first, 22))
		must(t, rescue.Close())
		node, unplug := plugged(t, f, hardware.Machine{ServerID: "metal", PublicIPs: []netip.Addr{first}})
		serve(t, node, 50000)
		seenAs(t, admin)(f.opt.Fabric.DialPublic(t.Context(), fabric.Operator, first, 50000))
		if _, err := f.opt.Fabric.DialPublic(t.Context(), fabric.Operator, first, 22); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("the node's port 22: %v, want a refusal", err)
		}
		unplug()
		dropped(t, f, fabric.Operator, ssh)
	}
}
