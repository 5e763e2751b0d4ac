// A change that could shut bastide out is made on trial. If bastide cannot connect afterwards, it restores the
// security group's old rules; if bastide is killed first, the next up does. Elastic Metal has no security group, so
// there Talos itself undoes the change after two minutes.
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

// OnDemand returns the rule that opens Talos's API to admins if admin.talosAPI is on demand. A security group has
// this rule only while the API is needed, so Rules leaves it out. A private estate shuts its bastion instead.
func OnDemand(e *estate.Estate) []Rule {
	if e.Admin.TalosAPI != estate.TalosAPIOnDemand || !e.Public() {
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

// party is a group of senders that a row of the table admits.
type party int

const (
	nodes        party = iota // all nodes of the estate
	controlPlane              // control plane nodes
	admins                    // the ranges of admin.cidrs
	users                     // the ranges of admin.kubernetesCidrs
	balancer                  // the load balancer of a private estate
	pods                      // the range of network.pods
	world                     // everybody
)

// balancerChecks is Scaleway's shared range. It is not documented where the health checks of a private load
// balancer come from; a team that runs this layout admits them from this range. That is safe, because nothing
// outside Scaleway has such an address, and the ports of trustd and the API server ask for a certificate or a
// token.
var balancerChecks = netip.MustParsePrefix("100.64.0.0/10")

// Rules returns the open ports of a pool's nodes. pool is estate.ControlPlanePool or a pool's name, and at has the
// address of each node. What no rule names is closed.
//
// The rules admit every node that has an address. A new node is included because it may join as soon as it runs,
// and a leaving node because it needs the network until its pods have moved.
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

// ranges returns, for each party, the source addresses that a node sees. In a private estate everybody comes from
// the private network: admins through the bastion, clients of the API through the load balancer.
func ranges(e *estate.Estate, at map[string]netip.Addr) map[party][]netip.Prefix {
	members := map[string]bool{}
	for i := range e.ControlPlane.Count {
		members[e.NodeName(estate.ControlPlanePool, i+1)] = true
	}
	for _, n := range e.LeavingVoters() {
		members[n.Name] = true
	}
	voters := singleAddresses(at, func(node string) bool { return members[node] })
	if !e.Public() {
		inside := without(e.Network.CIDR.Masked(), e.Fenced)
		return map[party][]netip.Prefix{
			nodes: inside, controlPlane: voters, admins: inside, balancer: append(slices.Clip(inside), balancerChecks),
			pods: {e.Network.Pods.Masked()},
		}
	}
	all := singleAddresses(at, func(string) bool { return true })
	out := map[party][]netip.Prefix{nodes: all, controlPlane: voters, world: {netip.MustParsePrefix("0.0.0.0/0")}}
	for _, r := range e.Admin.CIDRs {
		out[admins] = append(out[admins], r.Masked())
	}
	for _, r := range e.Admin.KubernetesCIDRs {
		out[users] = append(out[users], r.Masked())
	}
	return out
}

// singleAddresses returns the addresses of the wanted nodes in order, each as a range of one address.
func singleAddresses(at map[string]netip.Addr, wanted func(node string) bool) []netip.Prefix {
	var out []netip.Prefix
	for node, address := range at {
		if address.IsValid() && wanted(node) {
			out = append(out, netip.PrefixFrom(address, address.BitLen()))
		}
	}
	slices.SortFunc(out, netip.Prefix.Compare)
	return out
}

// widest returns the ranges without duplicates, and without those that lie inside another one.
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
