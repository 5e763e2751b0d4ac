package blueprint

import (
	"maps"
	"net/netip"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/estate/firewall"
)

// PublicIP is the reserved public address of a node. It outlives the Instance, so that certificates
// and rules can contain it.
type PublicIP struct {
	Zone string
	// Address is assigned by Scaleway; invalid until then.
	Address netip.Addr
}

// SecurityRules are the rules of a pool's security group in a public estate. They name nodes by
// their addresses, so they come after these. A server of Elastic Metal gets its address when it is
// delivered, perhaps much later; its own step lets it in.
type SecurityRules struct {
	Group string // step
	Pool  string // whose rules they are; not compared
	Rules []Rule // none while an Instance has no address
}

func (PublicIP) Kind() Kind      { return KindPublicIP }
func (SecurityRules) Kind() Kind { return KindSecurityRules }

func (s PublicIP) Attributes() []Attribute {
	return []Attribute{fixed("zone", s.Zone), assigned("address", s.Address)}
}

func (s SecurityRules) Attributes() []Attribute {
	rules := inPlace("rules", RulesText(s.Rules))
	if len(s.Rules) == 0 {
		rules.Unknown = "they name addresses that Scaleway assigns"
	}
	return []Attribute{fixed("group", s.Group), rules}
}

// publicNetwork is what the nodes of a public estate need to reach each other: addresses, which come
// first, and firewalls that name them.
func (b *builder) publicNetwork() {
	var first []string
	if b.e.Network.AllowMail { // Scaleway may refuse it, so nothing is bought before
		for _, s := range b.sites() {
			first = append(first, b.group(s.pool, s.zone))
		}
	}
	for _, n := range b.e.Nodes() {
		if n.Metal != nil {
			b.metalServer(n, first...)
			continue
		}
		b.g.add(Step{Kind: KindPublicIP, Name: n.Name, Node: n.Name, Needs: first,
			Spec: PublicIP{Zone: n.Zone, Address: b.booked[publicStep(n)]}})
	}
	reserved := b.publicAddresses(func(n estate.Node) bool { return n.Metal == nil })
	at := PublicAddresses(b.e, func(step string) netip.Addr { return b.booked[step] })
	for _, s := range b.sites() {
		b.placement(s, 1)
		group := b.group(s.pool, s.zone)
		b.groupOf[s] = group
		b.api = append(b.api, b.g.add(Step{Kind: KindSecurityRules, Name: b.in(s.zone, b.name(s.pool)), Needs: append([]string{group}, reserved...),
			Spec: SecurityRules{Group: group, Pool: s.pool, Rules: RulesOf(b.e, s.pool, at)}}))
	}
}

// publicAddresses are the steps with the public addresses of some nodes.
func (b *builder) publicAddresses(wanted func(estate.Node) bool) []string {
	var steps []string
	for _, n := range b.e.Nodes() {
		if wanted(n) {
			steps = append(steps, publicStep(n))
		}
	}
	return steps
}

// publicStep is the step whose resource has a node's public address.
func publicStep(n estate.Node) string {
	if n.Metal != nil {
		return ID(KindMetalServer, n.Name)
	}
	return ID(KindPublicIP, n.Name)
}

// edgeAddresses are the steps with the addresses that serve ports 80 and 443.
func (b *builder) edgeAddresses(reserved string) []string {
	if !b.e.Public() {
		return []string{reserved}
	}
	return b.publicAddresses(func(n estate.Node) bool { return b.e.Edge.On(n.Pool) })
}

// PublicAddresses are the public addresses of all nodes by name, also of those that are leaving. of
// returns that of a step.
func PublicAddresses(e *estate.Estate, of func(step string) netip.Addr) map[string]netip.Addr {
	out := map[string]netip.Addr{}
	maps.Copy(out, e.Leaving)
	for _, n := range e.Nodes() {
		out[n.Name] = of(publicStep(n))
	}
	return out
}

// RulesOf are the rules of a pool's security group. There are none while an Instance has no address.
func RulesOf(e *estate.Estate, pool string, at map[string]netip.Addr) []Rule {
	if slices.ContainsFunc(e.Nodes(), func(n estate.Node) bool { return n.Metal == nil && !at[n.Name].IsValid() }) {
		return nil
	}
	return inbound(firewall.Rules(e, pool, at))
}

// OnDemand are the rules by which admins reach Talos's API only while bastide works on the nodes.
// There are none unless the file asks for it.
func OnDemand(e *estate.Estate) []Rule { return inbound(firewall.OnDemand(e)) }

func inbound(rules []firewall.Rule) []Rule {
	var out []Rule
	for _, r := range rules {
		for _, from := range r.From {
			out = append(out, Rule{Action: "accept", Protocol: protocols[r.Protocol], Direction: "inbound", Range: from,
				PortFrom: r.First, PortTo: r.Last})
		}
	}
	return out
}

// protocols are the firewall's protocols in Scaleway's words.
var protocols = map[string]string{"tcp": "TCP", "udp": "UDP", "icmp": "ICMP"}
