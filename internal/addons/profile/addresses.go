package profile

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/firewall"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// publicPorts are lists in CEL, for the policies that keep Services and pods from naming the public address of
// Elastic Metal. Cilium would serve it before any firewall.
type publicPorts struct {
	Addresses string
	Open      string // what the file opens there, such as "203.0.113.9:443/TCP"
}

func publicPortsOf(e *estate.Estate, known map[string]netip.Addr) publicPorts {
	var addresses, open []string
	for _, n := range e.Nodes() {
		if n.Metal == nil {
			continue
		}
		at := known[n.Name]
		if !at.IsValid() {
			at = Nobody
		}
		addresses = append(addresses, strconv.Quote(at.String()))
		for _, r := range firewall.ToEverybody(e, n.Pool) {
			for port := r.First; port <= r.Last; port++ {
				open = append(open, strconv.Quote(fmt.Sprintf("%s:%d/%s", at, port, strings.ToUpper(r.Protocol))))
			}
		}
	}
	list := func(items []string) string {
		slices.Sort(items)
		return "[" + strings.Join(slices.Compact(items), ", ") + "]"
	}
	return publicPorts{list(addresses), list(open)}
}

// PublicAddresses returns the public addresses of the Elastic Metal servers, by node. A server without one yet is
// left out.
func PublicAddresses(e *estate.Estate, known plan.Known) map[string]netip.Addr {
	out := map[string]netip.Addr{}
	for _, n := range e.Nodes() {
		server, _ := known.Get(blueprint.ID(blueprint.KindMetalServer, n.Name))
		if at := blueprint.AddressIn(server.Spec); at.IsValid() {
			out[n.Name] = at
		}
	}
	return out
}

// NodeAddresses returns the addresses by which the nodes reach each other, by node. A node without one yet is left
// out.
func NodeAddresses(e *estate.Estate, known plan.Known) map[string]netip.Addr {
	out := map[string]netip.Addr{}
	for _, n := range e.Nodes() {
		kind := blueprint.KindAddress
		if e.Public() {
			kind = blueprint.KindPublicIP
			if n.Metal != nil {
				kind = blueprint.KindMetalServer
			}
		}
		o, _ := known.Get(blueprint.ID(kind, n.Name))
		if at := blueprint.AddressIn(o.Spec); at.IsValid() {
			out[n.Name] = at
		}
	}
	return out
}
