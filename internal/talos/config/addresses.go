package config

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// Addresses are those that a machine configuration names.
type Addresses struct {
	Gateway netip.Addr            // the public gateway's public address, through which tunnels come
	API     netip.Addr            // the load balancer's address in the private network
	Name    string                // of the API in a public estate, which has neither of the two
	Nodes   map[string]netip.Addr // by node name; private if there is a private network
	// Instances are the nodes' provider IDs, as Scaleway's cloud controller writes them. It finds
	// a node without one by its name.
	Instances map[string]string
	VLANs     map[string]VLAN // by node on Elastic Metal in a private estate
	PublicAPI netip.Addr      // of kubernetes.publicApi; Scaleway assigns it
}

// AddressesOf reads the addresses from a graph. Scaleway assigns the gateway's public one.
func AddressesOf(g *blueprint.Graph, e *estate.Estate, gateway netip.Addr) Addresses {
	a := Addresses{Gateway: gateway, API: blueprint.AddressOf(g, e.Name+"-api"), Nodes: map[string]netip.Addr{}}
	if e.Public() {
		a.Name = e.EndpointName()
	}
	a.PublicAPI = g.PublicAPI
	maps.Copy(a.Nodes, e.Leaving)
	for _, n := range e.Nodes() {
		a.Nodes[n.Name] = blueprint.AddressOf(g, n.Name)
	}
	return a
}

// Now adds what Scaleway has assigned since the graph was built.
func (a Addresses) Now(e *estate.Estate, known plan.Known) Addresses {
	a.Instances = InstancesOf(e, known)
	a.VLANs = vlansOf(e, known)
	if o, ok := known.Get(blueprint.PublicAPIAddress(e)); ok && e.Kubernetes.PublicAPI != nil {
		a.PublicAPI = blueprint.AddressIn(o.Spec)
	}
	if e.Public() {
		a.Nodes = blueprint.PublicAddresses(e, func(step string) netip.Addr {
			o, _ := known.Get(step)
			return blueprint.AddressIn(o.Spec)
		})
	} else if o, ok := known.Get(blueprint.ID(blueprint.KindGatewayIP, blueprint.GatewayName(e.Name))); ok {
		a.Gateway = blueprint.AddressIn(o.Spec)
	}
	return a
}

// assumed replaces addresses that are not known yet.
func (r *Renderer) assumed(a Addresses) Addresses {
	next := StandIn
	if r.estate.Kubernetes.PublicAPI != nil {
		a.PublicAPI = cmp.Or(a.PublicAPI, StandIn)
	}
	if a.Name == "" && !a.Gateway.IsValid() {
		a.Gateway = StandIn
	}
	a.Nodes = maps.Clone(a.Nodes)
	a.VLANs = maps.Clone(a.VLANs)
	if a.VLANs == nil {
		a.VLANs = map[string]VLAN{}
	}
	for _, n := range r.nodes {
		next = next.Next()
		if !a.Nodes[n.Name].IsValid() {
			a.Nodes[n.Name] = next
		}
		if r.tagged(n) && a.VLANs[n.Name].ID == 0 {
			a.VLANs[n.Name] = VLAN{1, "00:00:5e:00:53:01", StandIn} // the MAC address is of RFC 7042
		}
	}
	return a
}

// controlPlane are the addresses of the control plane nodes, in their order. Those that are leaving
// stay until they are gone.
func (r *Renderer) controlPlane(a Addresses) []netip.Addr {
	var out []netip.Addr
	for _, n := range append(r.nodes[:len(r.nodes):len(r.nodes)], r.estate.LeavingVoters()...) {
		if n.Role == estate.RoleControlPlane {
			out = append(out, a.Nodes[n.Name])
		}
	}
	return out
}

// ProviderID is how Kubernetes names a node's server.
func ProviderID(n estate.Node, server string) string {
	if n.Metal != nil {
		return "scaleway://baremetal/" + n.Zone + "/" + server
	}
	return "scaleway://instance/" + n.Zone + "/" + server
}

// ProviderID is the one that the kubelet gets as a flag; empty if it gets none.
func (c Rendered) ProviderID() string {
	kubelet := c.provider.K8sKubeletConfig()
	if kubelet == nil {
		return ""
	}
	return strings.Join(kubelet.ExtraArgs()["provider-id"], ",")
}

// InstancesOf finds the provider IDs of the nodes that have a server.
func InstancesOf(e *estate.Estate, known plan.Known) map[string]string {
	out := map[string]string{}
	for _, n := range e.Nodes() {
		kind := blueprint.KindServer
		if n.Metal != nil {
			kind = blueprint.KindMetalServer
		}
		if o, ok := known.Get(blueprint.ID(kind, n.Name)); ok && o.CloudID != "" {
			out[n.Name] = ProviderID(n, o.CloudID)
		}
	}
	return out
}

// Endpoint is the cluster endpoint: the Kubernetes API at the load balancer, or at any control plane
// node of a public estate.
func (a Addresses) Endpoint() string {
	if a.Name != "" {
		return fmt.Sprintf("https://%s:%d", a.Name, blueprint.APIPort)
	}
	return "https://" + netip.AddrPortFrom(a.API, blueprint.APIPort).String()
}
