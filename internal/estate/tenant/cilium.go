package tenant

import (
	"net/netip"
	"slices"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// The part of CiliumClusterwideNetworkPolicy that bastide writes.
type (
	ciliumPolicy struct {
		metav1.TypeMeta `json:",inline"`
		Metadata        metav1.ObjectMeta `json:"metadata"`
		Spec            ciliumSpec        `json:"spec"`
	}
	ciliumSpec struct {
		Description string    `json:"description"`
		Subject     selector  `json:"endpointSelector"`
		Ingress     []ingress `json:"ingress,omitempty"`
		IngressDeny []ingress `json:"ingressDeny,omitempty"`
		Egress      []egress  `json:"egress,omitempty"`
		EgressDeny  []egress  `json:"egressDeny,omitempty"`
	}
	selector struct {
		All []metav1.LabelSelectorRequirement `json:"matchExpressions"`
	}
	ingress struct {
		Pods     []selector `json:"fromEndpoints,omitempty"`
		Entities []string   `json:"fromEntities,omitempty"`
	}
	egress struct {
		Pods     []selector `json:"toEndpoints,omitempty"`
		Entities []string   `json:"toEntities,omitempty"`
		Ranges   []cidrSet  `json:"toCIDRSet,omitempty"`
		Ports    []portRule `json:"toPorts,omitempty"`
		ICMP     []icmpRule `json:"icmps,omitempty"`
	}
	cidrSet struct {
		CIDR   netip.Prefix   `json:"cidr"`
		Except []netip.Prefix `json:"except,omitempty"`
	}
	portRule struct {
		Ports []portRange `json:"ports"`
	}
	portRange struct {
		First    string `json:"port"`
		Last     int    `json:"endPort,omitempty"`
		Protocol string `json:"protocol"`
	}
	icmpRule struct {
		Fields []icmpField `json:"fields"`
	}
	icmpField struct {
		Family string `json:"family"`
		Type   int    `json:"type"`
	}
)

func newPolicy(name string, spec ciliumSpec) ciliumPolicy {
	return ciliumPolicy{metav1.TypeMeta{APIVersion: "cilium.io/v2", Kind: "CiliumClusterwideNetworkPolicy"},
		metav1.ObjectMeta{Name: name}, spec}
}

func pods(all ...metav1.LabelSelectorRequirement) selector { return selector{all} }

func label(key string, is metav1.LabelSelectorOperator, values ...string) metav1.LabelSelectorRequirement {
	return metav1.LabelSelectorRequirement{
		Key: key, Operator: is, Values: slices.Compact(slices.Sorted(slices.Values(values))),
	}
}

// open lets pods reach the open ports of a destination, and denies its other ports. Without the denial, any
// NetworkPolicy could open those.
func (s *ciliumSpec) open(to egress, o opening) {
	s.allow(to, o)
	s.denyBut(to, o)
}

func (s *ciliumSpec) allow(to egress, o opening) {
	switch {
	case o.all:
		s.Egress = append(s.Egress, to)
	case !o.closed():
		s.Egress = append(s.Egress, to.on(onePortRanges(o.ports)))
	}
}

// denyBut denies all traffic to a destination except the opening. A denial in Cilium can have no exceptions, so it
// lists all other ports, and ping.
func (s *ciliumSpec) denyBut(to egress, o opening) {
	switch {
	case o.closed():
		s.EgressDeny = append(s.EgressDeny, to)
	case !o.all:
		ping := to
		ping.ICMP = []icmpRule{{[]icmpField{{"IPv4", 8}}}}
		s.EgressDeny = append(s.EgressDeny, to.on(allBut(o.ports)), ping)
	}
}

// mostPorts is the limit of a list of ports in Cilium's schema.
const mostPorts = 40

func (to egress) on(ports []portRange) egress {
	for some := range slices.Chunk(ports, mostPorts) {
		to.Ports = append(to.Ports, portRule{some})
	}
	return to
}

func span(protocol string, first, last int) portRange {
	if first == last {
		last = 0
	}
	return portRange{strconv.Itoa(first), last, protocol}
}

func onePortRanges(ports []port) []portRange {
	var out []portRange
	for _, p := range ports {
		out = append(out, span(p.protocol, p.number, p.number))
	}
	return out
}

// allBut returns the ranges that cover every port of TCP, UDP and SCTP except the given ports, which must be
// sorted.
func allBut(ports []port) []portRange {
	const highest = 65535
	var out []portRange
	for _, protocol := range []string{tcp, udp, "SCTP"} {
		next := 1
		for _, p := range ports {
			if p.protocol != protocol {
				continue
			}
			if p.number > next {
				out = append(out, span(protocol, next, p.number-1))
			}
			next = p.number + 1
		}
		switch {
		case next == 1:
			out = append(out, span(protocol, 0, 0)) // all, in one entry of Cilium's table
		case next <= highest:
			out = append(out, span(protocol, next, highest))
		}
	}
	return out
}
