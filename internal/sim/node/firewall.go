package node

import (
	"net/netip"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/nethelpers"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/hardware"
)

// lets says whether the node's ingress firewall admits a new TCP connection from an
// address to a port, with the active configuration. Without firewall documents it admits
// all.
//
// In block mode a connection needs a rule that admits it. In accept mode a rule blocks the
// addresses that it does not name. Loopback, answers, ICMP and pod traffic, which always
// pass, are not part of the simulated network.
func (n *node) lets(from netip.Addr, port int) bool {
	cfg := n.config()
	if cfg == nil {
		return true
	}
	block := cfg.NetworkRules().DefaultAction() == nethelpers.DefaultActionBlock
	for _, rule := range cfg.NetworkRules().Rules() {
		if rule.Protocol() != nethelpers.ProtocolTCP || !about(rule, port) {
			continue
		}
		switch named := covers(rule, from); {
		case block && named:
			return true
		case !block && !named:
			return false
		}
	}
	return !block
}

func about(rule config.NetworkRule, port int) bool {
	return slices.ContainsFunc(rule.PortRanges(), func(r [2]uint16) bool { return int(r[0]) <= port && port <= int(r[1]) })
}

func covers(rule config.NetworkRule, from netip.Addr) bool {
	holds := func(p netip.Prefix) bool { return fabric.Covers(p, from) }
	return slices.ContainsFunc(rule.Subnets(), holds) && !slices.ContainsFunc(rule.ExceptSubnets(), holds)
}

// Filter implements hardware.Machines.
func (f *Farm) Filter(serverID string, g *hardware.SecurityGroup) {
	f.mu.Lock()
	m := f.machines[serverID]
	f.mu.Unlock()
	if m == nil {
		return // it gets the group when it is switched on
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.hw.Group = g
}
