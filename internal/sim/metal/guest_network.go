//go:build linux && soak

package metal

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"
)

const (
	guestTap = "tap0"
	guestMAC = "02:00:00:00:00:01"
)

// GuestAddresses are the addresses in the network of a guest.
type GuestAddresses struct {
	Gateway   netip.Prefix // with the length of the network; it serves DHCP and the time
	Guest     netip.Addr
	Neighbour netip.Addr // another machine from which a test can connect

	First FirstInterface // with one, the private lease also has classless routes
}

// GuestNetwork is a network namespace for guests. It has no way out.
type GuestNetwork struct {
	space     *namespace
	ports     []port // of the one guest of NewGuestNetwork
	clock     net.PacketConn
	dhcp      *child
	firstDHCP *child
}

// NewGuestNetwork creates a network for one guest at a time, and keeps its files in dir.
func NewGuestNetwork(dir string, a GuestAddresses) (*GuestNetwork, error) {
	space, err := newNamespace()
	if err != nil {
		return nil, err
	}
	n := &GuestNetwork{space: space, ports: []port{{tap: guestTap, mac: guestMAC}}}
	err = space.ip("tuntap add "+guestTap+" mode tap", "link set "+guestTap+" up",
		fmt.Sprintf("address add %s dev %s", a.Gateway, guestTap),
		fmt.Sprintf("address add %s/32 dev %s", a.Neighbour, guestTap))

	offer := leases{device: guestTap, gateway: a.Gateway, services: a.Gateway.Addr(),
		addresses: map[string]netip.Addr{guestMAC: a.Guest}}
	if err == nil && a.First != NoFirstInterface {
		offer.services, offer.classless = DistantClock, true
		err = n.addFirstInterface(dir, a.First)
	}
	if err == nil {
		err = errors.Join(n.serveTime(offer.services), n.serveDHCP(dir, offer))
	}
	if err != nil {
		n.Close()
		return nil, err
	}
	return n, nil
}

// Close ends the network's servers.
func (n *GuestNetwork) Close() {
	n.stopServers()
	n.space.close()
}

func (n *GuestNetwork) stopServers() {
	for _, server := range []*child{n.dhcp, n.firstDHCP} {
		if server != nil {
			server.kill()
		}
	}
	if n.clock != nil {
		_ = n.clock.Close()
	}
}

// Dialer connects from the gateway's or the neighbour's address.
func (n *GuestNetwork) Dialer(from netip.Addr) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, _, address string) (net.Conn, error) {
		to, err := netip.ParseAddrPort(address)
		if err != nil {
			return nil, err
		}
		return n.space.dial(ctx, from, to)
	}
}

// leases are what DHCP tells the guests of a network.
type leases struct {
	device    string
	gateway   netip.Prefix          // with the length of the network
	services  netip.Addr            // DNS and the time; optional
	classless bool                  // the default route is in option 121, and not in the option for routers
	addresses map[string]netip.Addr // by MAC
}

// serveDHCP starts the network's DHCP server, in place of an earlier one.
func (n *GuestNetwork) serveDHCP(dir string, l leases) (err error) {
	if n.dhcp != nil {
		n.dhcp.kill()
	}

	n.dhcp, err = n.startDHCP(dir, l)
	return err
}

// startDHCP starts a DHCP server for one device.
func (n *GuestNetwork) startDHCP(dir string, l leases) (*child, error) {
	file := filepath.Join(dir, "udhcpd.conf")
	text := fmt.Sprintf(`interface %[1]s
start %[2]s
end %[2]s
lease_file %[3]s.leases
pidfile %[3]s.pid
option subnet %[4]s
`, l.device, l.gateway.Addr(), file, net.IP(net.CIDRMask(l.gateway.Bits(), 32)))

	if l.classless {
		text += fmt.Sprintf("option staticroutes 0.0.0.0/0 %s\n", l.gateway.Addr())
	} else {
		text += fmt.Sprintf("option router %s\n", l.gateway.Addr())
	}
	if l.services.IsValid() {
		text += fmt.Sprintf("option dns %[1]s\noption ntpsrv %[1]s\n", l.services)
	}
	for mac, address := range l.addresses {
		text += fmt.Sprintf("static_lease %s %s\n", mac, address)
	}

	if err := errors.Join(os.WriteFile(file, []byte(text), 0o600), os.WriteFile(file+".leases", nil, 0o600)); err != nil {
		return nil, err
	}
	return n.start(exec.Command("busybox", "udhcpd", "-f", file))
}

func (n *GuestNetwork) serveTime(at netip.Addr) error {
	err := n.space.inside(func() (err error) {
		n.clock, err = net.ListenPacket("udp4", netip.AddrPortFrom(at, 123).String())
		return err
	})
	if err != nil {
		return err
	}
	go func() {
		for {
			var request [48]byte
			_, from, err := n.clock.ReadFrom(request[:])
			if err != nil {
				return
			}
			_, _ = n.clock.WriteTo(timeAnswer(request, time.Now()), from) // the client asks again
		}
	}()
	return nil
}

// timeAnswer is the packet of a primary NTP server; see RFC 4330.
func timeAnswer(request [48]byte, now time.Time) []byte {
	const (
		serverOfVersion4 = 4<<3 | 4
		microsecond      = 256 - 20 // as a power of two
		from1900To1970   = 2208988800

		reference, originate, receive, transmit = 16, 24, 32, 40
	)
	answer := [48]byte{serverOfVersion4, 1, request[2], microsecond}
	copy(answer[originate:], request[transmit:])
	stamp := uint64(now.Unix()+from1900To1970)<<32 | uint64(now.Nanosecond())<<32/1e9
	for _, field := range []int{reference, receive, transmit} {
		binary.BigEndian.PutUint64(answer[field:], stamp)
	}
	return answer[:]
}

// child is a program in the network. It does not outlive this process.
type child struct {
	cmd   *exec.Cmd
	ended chan struct{}
}

func (n *GuestNetwork) start(cmd *exec.Cmd) (*child, error) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	c := &child{cmd: cmd, ended: make(chan struct{})}
	started := make(chan error, 2)
	go func() {
		defer close(c.ended)
		started <- n.space.inside(func() error {
			if err := cmd.Start(); err != nil {
				return err
			}
			started <- nil
			return cmd.Wait() // on this thread, because its end sends the signal
		})
	}()
	if err := <-started; err != nil {
		return nil, err
	}
	return c, nil
}

func (c *child) kill() {
	_ = c.cmd.Process.Kill() // it may have ended
	<-c.ended
}
