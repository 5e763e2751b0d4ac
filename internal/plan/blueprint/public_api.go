package blueprint

import (
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/estate"
)

// Scaleway creates a frontend without an access list. So a public one first leads to a backend without servers, and
// gets the real one only when it has its list.
const (
	// ClosedPort is the port of that backend, which no other has.
	ClosedPort = 9
	// AccessList is the attribute with a public frontend's rules.
	AccessList = "access list"
)

// ClosedName is the name of a public load balancer's backend without servers.
func ClosedName(balancer string) string { return balancer + "-closed" }

// PublicAPIAddress is the step with the address of the public endpoint.
func PublicAPIAddress(e *estate.Estate) string { return ID(KindEdgeIP, e.PublicAPIBalancer()) }

// AccessRule describes one rule of an access list.
func AccessRule(action string, ranges ...string) string {
	return action + " " + strings.Join(slices.Sorted(slices.Values(ranges)), " ")
}

// Everybody is the range of the rule that denies.
const Everybody = "0.0.0.0/0"

func (b *builder) publicAPI() {
	wanted := b.e.Kubernetes.PublicAPI
	if wanted == nil {
		return
	}
	name := b.e.PublicAPIBalancer()
	ip := b.g.add(Step{Kind: KindEdgeIP, Name: name, Spec: EdgeIP{Zone: b.zone}})
	b.g.PublicAPI = b.booked[ip]
	address := b.address(name, "")
	lb := b.g.add(Step{Kind: KindLoadBalancer, Name: name, Needs: []string{ip},
		Spec: LoadBalancer{Name: name, Description: b.madeBy(), Zone: b.zone, Type: "LB-S", TLS: OldestTLS, IP: ip}})
	attach := b.g.add(Step{Kind: KindLBAttachment, Name: name, Needs: []string{lb, b.network_, address},
		Spec: LBAttachment{LoadBalancer: lb, Network: b.network_, Address: address}})
	private, _ := b.g.Step(ID(KindLBBackend, b.name("api")))
	backend := func(name string, port int, servers []netip.Addr, needs ...string) string {
		return b.g.add(Step{Kind: KindLBBackend, Name: name, Needs: needs, Spec: backendSpec(lb, name, port, servers)})
	}
	closed := backend(ClosedName(name), ClosedPort, nil, lb, attach)
	open := backend(name, APIPort, private.Spec.(LBBackend).Servers, append([]string{lb, closed}, private.Needs...)...)
	spec := LBFrontend{LoadBalancer: lb, Backend: open, Closed: closed, Name: name, Port: APIPort, Idle: IdleTimeout}
	for _, r := range wanted.CIDRs {
		spec.Allowed = append(spec.Allowed, r.Masked().String())
	}
	spec.Rules = []string{AccessRule("allow", spec.Allowed...), AccessRule("deny", Everybody)}
	b.g.add(Step{Kind: KindLBFrontend, Name: name, Needs: []string{open, closed}, Spec: spec})
	if record := b.e.PublicAPIName(); record != "" {
		b.record(record, DNSRecord{Zone: canonicalName(b.e.DNS.Zone), Type: "A", TTL: b.e.DNS.TTL, Targets: []string{ip}})
	}
}
