//go:build linux && soak

package metal

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
)

// FirstInterface is what a guest finds on the public interface that a private Instance has at Scaleway.
type FirstInterface int

// Nobody has recorded that interface, so tests try both readings of the belief one-lease.
const (
	NoFirstInterface FirstInterface = iota // the private interface is the only one
	SilentInterface                        // it has a link, and nothing answers
	LeasedInterface                        // it gets an address and a default route, which lead nowhere
)

var (
	firstPort    = port{tap: "tap1", mac: "de:00:00:00:00:01"}
	firstAddress = netip.MustParseAddr("198.18.7.7")
	firstGateway = netip.MustParsePrefix("198.19.0.1/32") // outside the lease, as for Scaleway's public addresses

	// DistantClock is the time server of a guest with a first interface. Only the gateway's default route leads there.
	DistantClock = netip.MustParseAddr("203.0.113.123")
)

// addFirstInterface gives the network's guests an interface before the private one. Nothing but DHCP gets through it.
func (n *GuestNetwork) addFirstInterface(dir string, kind FirstInterface) (err error) {
	n.ports = append([]port{firstPort}, n.ports...)
	tap := firstPort.tap

	err = errors.Join(
		n.space.ip("tuntap add "+tap+" mode tap", "link set "+tap+" up",
			fmt.Sprintf("address add %s/32 dev %s", DistantClock, guestTap)),
		n.space.table("nft", "nowhere", fmt.Sprintf(`chain input {
			type filter hook input priority 0
			iifname %[1]q udp dport 67 accept
			iifname %[1]q drop
		}`, tap)))
	if err != nil || kind == SilentInterface {
		return err
	}

	dir = filepath.Join(dir, tap)
	err = errors.Join(os.Mkdir(dir, 0o700), n.space.ip(fmt.Sprintf("address add %s dev %s", firstGateway, tap),
		fmt.Sprintf("route add %s dev %s", firstAddress, tap)))
	if err != nil {
		return err
	}

	n.firstDHCP, err = n.startDHCP(dir, leases{device: tap, gateway: firstGateway,
		addresses: map[string]netip.Addr{firstPort.mac: firstAddress}})
	return err
}
