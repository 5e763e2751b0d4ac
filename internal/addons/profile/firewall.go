package profile

import (
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/cilium"
	"bastide/internal/estate/firewall"
	"bastide/internal/kube"
)

// hostPolicies are Cilium's policies for nodes that no security group protects: one for each of
// their pools, with the same rules as Talos's own firewall.
//
// They name no egress, because a policy shuts each direction that it names.
func hostPolicies(e *estate.Estate, known map[string]netip.Addr) []*kube.Object {
	at := map[string]netip.Addr{}
	maps.Copy(at, known)
	for _, n := range e.Nodes() {
		if !at[n.Name].IsValid() {
			at[n.Name] = Nobody
		}
	}
	var out []*kube.Object
	for _, p := range e.Pools {
		if p.Metal == nil {
			continue
		}
		o := &kube.Object{Object: map[string]any{"spec": map[string]any{
			"description":  "what may reach the nodes of the pool " + p.Name,
			"nodeSelector": map[string]any{"matchLabels": map[string]any{cilium.PoolLabel: p.Name}},
			"ingress":      ingress(firewall.Rules(e, p.Name, at)),
		}}}
		o.SetAPIVersion("cilium.io/v2")
		o.SetKind("CiliumClusterwideNetworkPolicy")
		o.SetName("bastide-" + p.Name)
		out = append(out, o)
	}
	return out
}

// ingress writes rules in Cilium's form. Cilium knows a node by its address only until it has joined,
// and by its role from then on. Talos's firewall goes on telling control plane nodes from others.
func ingress(rules []firewall.Rule) []any {
	var out, ofNodes []any
	ofPods := []any{port("udp", 53, 53), port("tcp", 53, 53)} // CoreDNS asks the DNS server of its node
	for _, r := range rules {
		from := map[string]any{"fromCIDR": texts(r.From)}
		if slices.ContainsFunc(r.From, func(p netip.Prefix) bool { return p.Bits() == 0 }) {
			from = map[string]any{"fromEntities": []any{"all"}}
		}
		if r.Protocol == "icmp" {
			echo := []any{map[string]any{"fields": []any{map[string]any{"family": "IPv4", "type": int64(8)}}}}
			from["icmps"] = echo
			out = append(out, from, map[string]any{"fromEntities": members, "icmps": echo})
			continue
		}
		ports := port(r.Protocol, r.First, r.Last)
		from["toPorts"] = []any{map[string]any{"ports": []any{ports}}}
		out = append(out, from)
		if r.Nodes {
			ofNodes = append(ofNodes, ports)
		}
		if r.Pods {
			ofPods = append(ofPods, ports)
		}
	}
	return append(out,
		map[string]any{"fromEntities": members, "toPorts": []any{map[string]any{"ports": ofNodes}}},
		map[string]any{"fromEndpoints": []any{map[string]any{}}, "toPorts": []any{map[string]any{"ports": ofPods}}})
}

// Nobody has this address (RFC 5737). It stands for those that Scaleway has yet to assign.
var Nobody = netip.AddrFrom4([4]byte{192, 0, 2, 1})

// members are Cilium's words for other nodes.
var members = []any{"remote-node", "kube-apiserver", "health"}

func port(protocol string, first, last int) any {
	out := map[string]any{"port": strconv.Itoa(first), "protocol": strings.ToUpper(protocol)}
	if last > first {
		out["endPort"] = int64(last)
	}
	return out
}

func texts(from []netip.Prefix) []any {
	var out []any
	for _, p := range from {
		out = append(out, p.String())
	}
	return out
}
