package estate

import (
	"fmt"
	"net/netip"
	"strings"
)

// Limits of Scaleway's Private Networks (from their documentation) and of Kubernetes'
// ranges.
const (
	widestNetwork   = 20  // prefix length; the console offers /20 to /28
	smallestNetwork = 28  // prefix length
	heldAddresses   = 4   // the first two and last two of a Private Network are never given out
	maxAttached     = 512 // resources that one Private Network holds
	nodePodBits     = 24  // each node gets a /24 of the pod range
	widestServices  = 12  // kube-apiserver takes at most 20 bits of service addresses
	smallestRange   = 24  // the fewest addresses for pods (one node) and services
)

var (
	gatewayTypes      = []string{"VPC-GW-S", "VPC-GW-M", "VPC-GW-L", "VPC-GW-XL"}
	loadBalancerTypes = []string{"LB-S", "LB-GP-M", "LB-GP-L", "LB-GP-XL"}
	networkModes      = []string{ModePrivate, ModePublic}
)

// The modes of a network.
const (
	ModePrivate = "private"
	ModePublic  = "public"
)

// Public reports whether the nodes reach each other over public addresses.
func (e *Estate) Public() bool { return e.Network.Mode == ModePublic }

var privateRanges = []netip.Prefix{
	netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("172.16.0.0/12"), netip.MustParsePrefix("192.168.0.0/16"),
}

// NodeRange has the addresses by which nodes reach each other.
func (e *Estate) NodeRange() netip.Prefix {
	if e.Public() {
		return netip.PrefixFrom(netip.IPv4Unspecified(), 0)
	}
	return e.Network.CIDR.Prefix
}

type namedRange struct {
	path  string
	value Prefix
}

func (s *source) validateNetwork(e *Estate) {
	n := &e.Network
	s.oneOf("network.mode", n.Mode, networkModes, "it says how nodes reach each other")
	if e.Public() {
		s.validatePublic(e)
	} else if !n.CIDR.IsValid() {
		s.refuse("network.cidr", "is missing", "it has no default", "add cidr: 172.16.0.0/22, with your own value")
	}
	if n.AllowMail && n.Mode == ModePrivate {
		s.refuse("network.allowMail", "is for public estates", "mail of a private estate leaves through its gateway",
			"remove the line, and enable SMTP on the gateway in the Scaleway console")
	}
	s.validateOffer("network.gateway.type", n.Gateway.Type, gatewayType, gatewayTypes, "a type of gateway")

	ranges := []namedRange{{"network.cidr", n.CIDR}, {"network.pods", n.Pods}, {"network.services", n.Services}}
	var sound []namedRange
	for _, r := range ranges {
		if r.value.IsValid() && s.validatePrivateRange(r) {
			sound = append(sound, r)
		}
	}
	s.prefixLength(ranges[0], widestNetwork, smallestNetwork, "that is the size of a Private Network at Scaleway")
	s.prefixLength(ranges[1], 8, smallestRange, "each node takes a /24 of it")
	s.prefixLength(ranges[2], widestServices, smallestRange, "kube-apiserver takes no more than 20 bits")

	for i, a := range sound {
		for _, b := range sound[:i] {
			if a.value.Overlaps(b.value.Prefix) {
				s.refuse(a.path, fmt.Sprintf("%s overlaps %s (%s)", s.written(a), b.path, s.written(b)),
					"an address in both would be reachable in one of them only", "choose ranges that do not overlap")
			}
		}
	}
}

// written is the range, marked if it is a default.
func (s *source) written(r namedRange) string {
	if _, ok := s.at[r.path]; !ok {
		return "the default " + r.value.String()
	}
	return r.value.String()
}

// validatePrivateRange refuses ranges that are not private IPv4: a public one would hide
// real hosts from the nodes. Scaleway's own ranges (169.254.0.0/16 for metadata and DHCP,
// 100.64.0.0/10) are not private either.
func (s *source) validatePrivateRange(r namedRange) bool {
	if !r.value.Addr().Is4() {
		s.refuse(r.path, r.value.String()+" is not IPv4", "the cluster uses IPv4", "write an IPv4 range")
		return false
	}
	for _, private := range privateRanges {
		if private.Bits() <= r.value.Bits() && private.Contains(r.value.Addr()) {
			return true
		}
	}
	why := "nodes could not reach the real hosts with these addresses"
	switch reserved := reservedRange(r.value.Prefix); {
	case reserved != "":
		why = reserved
	case r.value.Overlaps(privateRanges[0]), r.value.Overlaps(privateRanges[1]), r.value.Overlaps(privateRanges[2]):
		why = "it is larger than the private range that it starts in"
	}
	s.refuse(r.path, r.value.String()+" is not a private range", why, "choose one inside 10.0.0.0/8, 172.16.0.0/12 or 192.168.0.0/16")
	return false
}

var reservedRanges = []struct {
	prefix netip.Prefix
	why    string
}{
	{netip.MustParsePrefix("169.254.0.0/16"), "Scaleway and Talos use link-local addresses themselves"},
	{netip.MustParsePrefix("100.64.0.0/10"), "100.64.0.0/10 is the provider's own shared space"},
	{netip.MustParsePrefix("127.0.0.0/8"), "loopback addresses never leave a node"},
	{netip.MustParsePrefix("0.0.0.0/8"), "addresses in 0.0.0.0/8 belong to no host"},
	{netip.MustParsePrefix("224.0.0.0/4"), "multicast addresses belong to no host"},
	{netip.MustParsePrefix("240.0.0.0/4"), "addresses from 240.0.0.0 on are reserved"},
	{netip.MustParsePrefix("198.18.0.0/15"), "198.18.0.0/15 is kept for benchmarks of network devices"},
}

func reservedRange(p netip.Prefix) string {
	for _, r := range reservedRanges {
		if p.Bits() >= r.prefix.Bits() && r.prefix.Contains(p.Addr()) {
			return r.why
		}
	}
	return ""
}

func (s *source) prefixLength(r namedRange, widest, smallest int, why string) {
	if bits := r.value.Bits(); r.value.IsValid() && (bits < widest || bits > smallest) {
		s.refuse(r.path, fmt.Sprintf("%s is a /%d", r.value, bits),
			fmt.Sprintf("it has to be between /%d and /%d: %s", widest, smallest, why), "choose a range of such a size")
	}
}

// validatePublic refuses what only a private network offers.
func (s *source) validatePublic(e *Estate) {
	const why = "a public estate has no private network"
	private := "write network.mode: private"
	if e.Network.CIDR.IsValid() {
		s.refuse("network.cidr", "has no network", why, "remove the line, or "+private)
	}
	if _, written := s.at["network.gateway"]; written {
		s.refuse("network.gateway", "has no network", why+", so nodes need no gateway", "remove it, or "+private)
	}
	if e.Network.EdgeAddress == "reserved" {
		s.refuse("network.edgeAddress", "reserves an address for load balancers", "a public estate has none", "remove the line, or "+private)
	}
	if _, written := s.at["api.loadBalancer"]; written {
		s.refuse("api.loadBalancer", "has no use", "the nodes of a public estate serve the API themselves", "remove the line, or "+private)
	}
	if e.Services.Postgres != nil {
		s.refuse("services.postgres", "needs a private network", "its only endpoint is there", private)
	}
	if e.Addons.CloudController.On() {
		s.refuse("addons.cloudController.enabled", "needs a private network", "its load balancers reach the nodes there",
			"remove the line, or "+private)
	}
}

// validateRoom checks that the ranges have room for all nodes.
func (s *source) validateRoom(e *Estate) {
	if !s.nodesAreKnown(e) {
		return
	}
	nodes := e.nodeCount()
	const spare = 1 // a node's replacement while the old one still stands
	others := []string{"the gateway", "the load balancer"}
	if e.Services.Postgres != nil {
		others = append(others, "the database")
	}
	if e.Network.EdgeAddress == "reserved" {
		others = append(others, "the edge's load balancer")
	}
	shared := len(others)
	if wanted := nodes + shared; wanted > maxAttached {
		s.refuse("network.cidr", fmt.Sprintf("would hold %d nodes, %s", nodes, listed(others)),
			fmt.Sprintf("a Private Network holds at most %d resources", maxAttached), "lower the counts, or split the estate")
		return
	}
	if cidr := e.Network.CIDR; cidr.IsValid() && cidr.Addr().Is4() && cidr.Bits() >= widestNetwork && cidr.Bits() <= smallestNetwork {
		free, wanted := 1<<(32-cidr.Bits())-heldAddresses, nodes+shared+spare
		if free < wanted {
			s.refuse("network.cidr", fmt.Sprintf("%s has %d usable addresses and %d are needed", cidr, free, wanted),
				fmt.Sprintf("%d nodes, %s each take one, and Scaleway keeps %d", nodes, listed(append(others, "one spare for a replacement")),
					heldAddresses),
				fmt.Sprintf("choose a /%d or wider, or lower the counts; a network cannot be resized later", bitsFor(wanted+heldAddresses)))
		}
	}
	if pods := e.Network.Pods; pods.IsValid() && pods.Addr().Is4() && pods.Bits() >= 8 && pods.Bits() <= smallestRange {
		if room := 1 << (nodePodBits - pods.Bits()); room < nodes+spare {
			s.refuse("network.pods", fmt.Sprintf("%s has room for %d nodes and %d are needed", pods, room, nodes+spare),
				fmt.Sprintf("each of %d nodes takes a /%d of it, and so does the replacement of one", nodes, nodePodBits),
				fmt.Sprintf("choose a /%d or wider; it cannot be changed later", nodePodBits-(32-bitsFor(nodes+spare))))
		}
	}
}

func listed(things []string) string {
	last := len(things) - 1
	return strings.Join(things[:last], ", ") + " and " + things[last]
}

// bitsFor is the longest prefix with at least n addresses.
func bitsFor(n int) int {
	bits := 32
	for 1<<(32-bits) < n {
		bits--
	}
	return bits
}
