// Package firewall has the one table of who may reach which port of which nodes. Security groups,
// Talos's firewall and Cilium's policies for nodes follow from it. It takes three filters, because
// Scaleway's security groups filter neither private networks nor Elastic Metal.
//
// Cilium's policies name nodes by address and by role, because Cilium knows a node by address only
// until it has joined. They name no outgoing traffic, because a policy shuts each direction that it
// names. They are their own add-on, host-firewall, because they need all addresses, and Cilium has
// to run before that.
//
// A change that could shut bastide out is tried. If bastide cannot connect again, it puts a security
// group's old rules back; after a kill, up does. Elastic Metal has no such way in, so Talos undoes
// the change after two minutes.
//
// Rules grow early and shrink late. A node is admitted before it boots. Its address is released only
// after the firewalls have forgotten it, because Scaleway may give it to a stranger.
package firewall

import (
	"net/netip"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/estate"
)

// Rule opens ports of a node.
type Rule struct {
	Name        string
	Protocol    string // tcp, udp or icmp
	First, Last int    // 0 for icmp
	From        []netip.Prefix
	Nodes       bool // other nodes use it
	Pods        bool // pods on the node itself use it too; they keep their own addresses
}

// OnDemand opens Talos's API to admins for as long as it is in force. It is for security groups, and
// Rules leave that out then.
func OnDemand(e *estate.Estate) []Rule {
	if e.Admin.TalosAPI != estate.TalosAPIOnDemand {
		return nil
	}
	return []Rule{{Name: "apid-on-demand", Protocol: tcp, First: constants.ApidPort, Last: constants.ApidPort, From: ranges(e, nil)[admins]}}
}

// Unconfigured lets admins configure a node of Elastic Metal. Nobody else reaches it until then: it has no
// security group.
func Unconfigured(e *estate.Estate) Rule {
	r := Rule{Name: "apid", Protocol: tcp, First: constants.ApidPort, Last: constants.ApidPort}
	for _, admin := range e.Admin.CIDRs {
		r.From = append(r.From, admin.Masked())
	}
	return r
}

// ToEverybody are the ports of a pool's nodes that the file opens to the internet.
func ToEverybody(e *estate.Estate, pool string) []Rule {
	return slices.DeleteFunc(Rules(e, pool, nil), func(r Rule) bool {
		return r.Protocol == icmp || !slices.ContainsFunc(r.From, func(p netip.Prefix) bool { return p.Bits() == 0 })
	})
}

// party is who comes in.
type party int

const (
	nodes        party = iota // all nodes of the estate
	controlPlane              // control plane nodes
	admins                    // the ranges of admin.cidrs
	balancer                  // the load balancer of a private estate
	pods                      // the range of network.pods
	world                     // everybody
)

// balancerChecks is the provider's shared range. Nobody has written down where the
// health checks of a private load balancer come from; a team that runs this layout
// admits them from here. Nothing outside the provider has such an address, and both
// ports ask for a certificate or a token.
var balancerChecks = netip.MustParsePrefix("100.64.0.0/10")

// Rules are the openings of a pool's nodes (estate.ControlPlanePool or a pool's name), given the
// nodes' addresses. What no rule names is closed.
//
// They name every node that has an address, also those that are still to come or about to leave: one
// may join as soon as it is there, and the other keeps its network until its pods have moved.
func Rules(e *estate.Estate, pool string, at map[string]netip.Addr) []Rule {
	from := ranges(e, at)
	var out []Rule
	for _, r := range table(e, pool) {
		var wanted []netip.Prefix
		for _, who := range r.from {
			wanted = append(wanted, from[who]...)
		}
		if wanted = widest(wanted); len(wanted) > 0 {
			byNodes := slices.Contains(r.from, nodes) || slices.Contains(r.from, controlPlane)
			out = append(out, Rule{r.name, r.protocol, r.first, r.last, wanted, byNodes, r.pods})
		}
	}
	return out
}

// ranges are the addresses that a node sees. In a private estate everybody comes from the private
// network: admins through the bastion, clients of the API through the load balancer.
func ranges(e *estate.Estate, at map[string]netip.Addr) map[party][]netip.Prefix {
	members := map[string]bool{}
	for _, n := range e.Nodes() {
		members[n.Name] = n.Role == estate.RoleControlPlane
	}
	for _, n := range e.LeavingVoters() {
		members[n.Name] = true
	}
	voters := each(at, func(node string) bool { return members[node] })
	if !e.Public() {
		inside := []netip.Prefix{e.Network.CIDR.Masked()}
		return map[party][]netip.Prefix{
			nodes: inside, controlPlane: voters, admins: inside, balancer: {inside[0], balancerChecks},
			pods: {e.Network.Pods.Masked()},
		}
	}
	all := each(at, func(string) bool { return true })
	out := map[party][]netip.Prefix{nodes: all, controlPlane: voters, world: {netip.MustParsePrefix("0.0.0.0/0")}}
	for _, r := range e.Admin.CIDRs {
		out[admins] = append(out[admins], r.Masked())
	}
	return out
}

// each are the addresses of some nodes, each alone and in order.
func each(at map[string]netip.Addr, wanted func(node string) bool) []netip.Prefix {
	var out []netip.Prefix
	for node, address := range at {
		if address.IsValid() && wanted(node) {
			out = append(out, netip.PrefixFrom(address, address.BitLen()))
		}
	}
	slices.SortFunc(out, netip.Prefix.Compare)
	return out
}

// widest leaves out ranges that another one holds.
func widest(from []netip.Prefix) []netip.Prefix {
	var out []netip.Prefix
	for i, p := range from {
		if !slices.ContainsFunc(from[:i], func(q netip.Prefix) bool { return holds(q, p) }) &&
			!slices.ContainsFunc(from[i+1:], func(q netip.Prefix) bool { return q != p && holds(q, p) }) {
			out = append(out, p)
		}
	}
	return out
}

func holds(wide, narrow netip.Prefix) bool {
	return wide.Bits() <= narrow.Bits() && wide.Contains(narrow.Addr())
}
