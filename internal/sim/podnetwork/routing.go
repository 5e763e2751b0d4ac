package podnetwork

import (
	"context"
	"fmt"
	"net/netip"
	"os/exec"
	"strings"
)

// The UDP ports of VXLAN, in Talos's flannel and in Cilium.
const (
	flannelPort = 4789
	ciliumPort  = 8472
)

// member is a node with the addresses of its pods.
type member struct {
	name    string
	address netip.Addr
	pods    netip.Prefix
}

// routing has the tunnels and the rules of nftables by which a node's pods reach other pods and the internet.
type routing struct {
	port    int
	tunnels map[string]string // the pods behind each device
	rules   string
}

// route adds a route to the pods of another node. Between public nodes it leads through a tunnel.
func (r *routing) route(ctx context.Context, self, to member) error {
	if to.address.IsPrivate() {
		return ip(ctx, "route replace %s via %s", to.pods, to.address)
	}
	// Each pair of nodes has a tunnel, whose number both ends get from their addresses.
	a := self.address.As4()
	b := to.address.As4()
	number := int(a[1]^b[1])<<16 | int(a[2]^b[2])<<8 | int(a[3]^b[3])
	device := fmt.Sprintf("vxlan%d", number)
	if r.tunnels[device] == to.pods.String() {
		return nil
	}
	_ = ip(ctx, "link del %s", device) // an earlier container may have left it
	for _, line := range []string{
		fmt.Sprintf("link add %s mtu 1450 up type vxlan id %d local %s remote %s dstport %d nolearning", device, number,
			self.address, to.address, r.port),
		fmt.Sprintf("addr add %s/32 dev %s", self.pods.Addr(), device),
		fmt.Sprintf("route replace %s via %s dev %s onlink", to.pods, to.pods.Addr(), device),
	} {
		if err := ip(ctx, "%s", line); err != nil {
			return err
		}
	}
	r.tunnels[device] = to.pods.String()
	return nil
}

// masquerade gives the node's address to what its pods send to anything but pods.
func (r *routing) masquerade(ctx context.Context, self member, others []member) error {
	pods := []string{self.pods.String()}
	for _, m := range others {
		pods = append(pods, m.pods.String())
	}
	rules := fmt.Sprintf(`table ip pods
delete table ip pods
table ip pods {
	chain out { type nat hook postrouting priority 101; ip saddr %s ip daddr != { %s } masquerade; }
}
`, self.pods, strings.Join(pods, ", "))
	if rules == r.rules {
		return nil
	}
	cmd := exec.CommandContext(ctx, "/usr/sbin/nft", "-f", "-")
	cmd.Stdin = strings.NewReader(rules)
	if err := run(cmd); err != nil {
		return err
	}
	r.rules = rules
	return nil
}

func ip(ctx context.Context, format string, values ...any) error {
	return run(exec.CommandContext(ctx, "ip", strings.Fields(fmt.Sprintf(format, values...))...))
}

func run(cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", cmd, err, strings.TrimSpace(string(out)))
	}
	return nil
}
