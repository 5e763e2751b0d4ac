// Package tenant has the rules for namespaces that run strangers' code: what their pods may ask for, and
// what they reach. All of it follows from the file and the database's address.
package tenant

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/estate"
)

// Way is a kind of destination.
type Way string

// The ways that can be closed to a tenant.
const (
	Nodes          Way = "nodes"
	Kubernetes     Way = "kubernetes"
	PrivateNetwork Way = "private-network"
	Database       Way = "database"
	Metadata       Way = "metadata"
	OtherPods      Way = "other-pods"
	OtherTenants   Way = "other-tenants"
	Internet       Way = "internet"
)

// MetadataAddresses are those of Scaleway's metadata service.
var MetadataAddresses = []netip.Addr{netip.MustParseAddr("169.254.42.42"), netip.MustParseAddr("fd00:42::42")}

// Closed lists the ways that the estate has, and that are closed to the pods of a tenant's namespace. A rule for a
// range or a namespace opens only a part of a way: Reaches and ReachesNamespace say which.
func Closed(e *estate.Estate, namespace string) []Way {
	if e.Tenants == nil {
		return nil
	}
	t := e.Tenants.Of(namespace)
	var out []Way
	for _, w := range []struct {
		Way
		closed bool
	}{
		{Nodes, true}, {Kubernetes, !t.Allows(estate.ToKubernetes)}, {PrivateNetwork, !e.Public()},
		{Database, e.Services.Postgres != nil && !t.Allows(estate.ToDatabase)},
		{Metadata, true}, {OtherPods, true}, {OtherTenants, true}, {Internet, !*t.Internet},
	} {
		if w.closed {
			out = append(out, w.Way)
		}
	}
	return out
}

// Reaches says whether a tenant reaches a TCP port of a host that is neither a node nor a pod.
func Reaches(e *estate.Estate, namespace string, database, to netip.AddrPort) bool {
	var nearest region
	for _, r := range regions(e, e.Tenants.Of(namespace), database) {
		if r.prefix.Contains(to.Addr()) && r.prefix.Bits() > nearest.prefix.Bits() {
			nearest = r
		}
	}
	p := port{tcp, int(to.Port())}
	return slices.Contains(nearest.open.ports, p) || (nearest.open.all && !slices.Contains(guardedNodePorts(e), p))
}

// ReachesNamespace says whether the file opens a TCP port of another namespace's pods to a tenant.
func ReachesNamespace(e *estate.Estate, namespace, other string, number int) bool {
	open := namespaces(e, e.Tenants.Of(namespace))[other]
	return open.all || slices.Contains(open.ports, port{tcp, number})
}

const (
	tcp = "TCP"
	udp = "UDP"
)

type port struct {
	protocol string
	number   int
}

// opening says which ports of a destination are open. The zero value is closed.
type opening struct {
	all   bool
	ports []port // sorted
}

func tcpPorts(numbers ...int) opening {
	return openingOf(estate.Allow{Ports: numbers})
}

func openingOf(a estate.Allow) opening {
	var ports []port
	for _, number := range a.Ports {
		ports = append(ports, port{cmp.Or(strings.ToUpper(a.Protocol), tcp), number})
	}
	return opening{all: len(ports) == 0}.and(opening{ports: ports})
}

// and returns the union of two openings.
func (o opening) and(other opening) opening {
	ports := slices.Concat(o.ports, other.ports)
	slices.SortFunc(ports, func(a, b port) int { return cmp.Or(cmp.Compare(a.protocol, b.protocol), a.number-b.number) })
	return opening{o.all || other.all, slices.Compact(ports)}
}

func (o opening) closed() bool { return !o.all && len(o.ports) == 0 }

// guardedNodePorts returns the ports of nodes that stay closed at every address, unless a rule names them. Cilium
// recognises a node only after it has joined. Until then Cilium treats it as any other host, while the new node's
// firewall already admits the node on which the tenant's pod runs.
func guardedNodePorts(e *estate.Estate) []port {
	if e.Public() {
		return tcpPorts(constants.ApidPort, constants.TrustdPort, constants.DefaultControlPlanePort).ports
	}
	return tcpPorts(constants.ApidPort, constants.TrustdPort).ports
}

// proxyPorts are those of the edge's pods, and of its nodes in a public estate.
var proxyPorts = tcpPorts(80, 443)

// namespaces are the other namespaces that the file opens to a tenant.
func namespaces(e *estate.Estate, t estate.Tenant) map[string]opening {
	out := map[string]opening{}
	if t.Allows(estate.ToEdge) && !e.Public() {
		out[estate.EdgeNamespace] = proxyPorts
	}
	for _, a := range t.Allow {
		if a.Namespace != "" && a.Namespace != t.Name {
			out[a.Namespace] = out[a.Namespace].and(openingOf(a))
		}
	}
	return out
}

func prefixes(texts ...string) []netip.Prefix {
	var out []netip.Prefix
	for _, text := range texts {
		out = append(out, netip.MustParsePrefix(text))
	}
	return out
}

// Cilium reads a prefix of length 0 as "world", in both families at once. So all addresses are written as halves.
var (
	allIPv4 = prefixes("0.0.0.0/1", "128.0.0.0/1")
	allIPv6 = prefixes("::/1", "8000::/1")
)

// private are the ranges that are not the internet.
func private(e *estate.Estate) []netip.Prefix {
	out := append(prefixes("10.0.0.0/8", "100.64.0.0/10", "172.16.0.0/12", "192.168.0.0/16"), estate.LinkLocal)
	for _, own := range []estate.Prefix{e.Network.CIDR, e.Network.Pods, e.Network.Services} {
		if own.IsValid() && !slices.ContainsFunc(out, func(r netip.Prefix) bool { return estate.InRange(own.Prefix, r) }) {
			out = append(out, own.Prefix)
		}
	}
	return out
}

// region is a range of addresses without the smaller regions in it.
type region struct {
	prefix netip.Prefix
	except []netip.Prefix
	open   opening
}

// regions divides all IPv4 addresses into ranges by the ports that a tenant reaches there. A rule opens a private
// range only if the rule's range is not wider than it, so 0.0.0.0/0 opens only the internet.
func regions(e *estate.Estate, t estate.Tenant, database netip.AddrPort) []region {
	grants := map[netip.Prefix]opening{}
	grant := func(r netip.Prefix, open opening) {
		parts := []netip.Prefix{r}
		if r.Bits() == 0 {
			parts = allIPv4
		}
		for _, part := range parts {
			grants[part] = grants[part].and(open)
		}
	}
	grant(netip.PrefixFrom(netip.IPv4Unspecified(), 0), opening{all: *t.Internet})
	if t.Allows(estate.ToDatabase) && database.IsValid() {
		grant(netip.PrefixFrom(database.Addr(), 32), tcpPorts(int(database.Port())))
	}
	for _, a := range t.Allow {
		if a.CIDR.IsValid() {
			grant(a.CIDR.Prefix, openingOf(a))
		}
	}
	walls := private(e)
	all := slices.Clone(walls)
	for r := range grants {
		all = append(all, r)
	}
	slices.SortFunc(all, netip.Prefix.Compare)
	all = slices.Compact(all)
	var out []region
	for _, p := range all {
		r := region{prefix: p}
		for _, other := range all {
			if strictlyInside(other, p) && !slices.ContainsFunc(r.except, func(x netip.Prefix) bool {
				return strictlyInside(other, x)
			}) {
				r.except = append(r.except, other)
			}
			walled := slices.ContainsFunc(walls, func(wall netip.Prefix) bool {
				return estate.InRange(p, wall) && strictlyInside(wall, other)
			})
			if estate.InRange(p, other) && !walled {
				r.open = r.open.and(grants[other])
			}
		}
		out = append(out, r)
	}
	return out
}

func strictlyInside(r, outer netip.Prefix) bool { return r != outer && estate.InRange(r, outer) }
