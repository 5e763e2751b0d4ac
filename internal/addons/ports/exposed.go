package ports

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/cilium"
	"bastide/internal/estate/firewall"
	"bastide/internal/outcome/shell"
)

// Metal judges claims on the servers of Elastic Metal, which have no security group.
type Metal struct {
	Estate *estate.Estate
	Public map[string]netip.Addr // by node
}

// Exposure is something that answers the internet although the file does not open it.
type Exposure struct{ What, Why, Fix string }

// Exposed lists them. up is the command that applies the file.
func (m Metal) Exposed(a Agents, claims []Claim, up string) []Exposure {
	if !a.Serve {
		return nil
	}
	var out []Exposure
	var nodes, open []string
	for _, n := range m.Estate.Nodes() {
		if at := m.Public[n.Name]; at.IsValid() && a.At.Has(at) {
			nodes = append(nodes, n.Name)
			for _, c := range claims {
				if c, some := m.unopened(c, n); some && !c.address.IsValid() && !slices.Contains(open, c.String()) {
					open = append(open, c.String())
				}
			}
		}
	}
	if len(nodes) > 0 {
		fix := up
		if key := cilium.Reopens(m.Estate); key != "" {
			fix = "remove " + key + " from addons.cilium.values, and run " + up
		} else if a.Overridden != "" {
			fix = fmt.Sprintf("remove %s from the CiliumNodeConfig %s, and restart Cilium's agents", cilium.AddressesKey, a.Overridden)
		}
		out = append(out, Exposure{
			What: fmt.Sprintf("node ports and host ports of %s are open to the internet: %s", strings.Join(nodes, ", "), cmp.Or(strings.Join(open, ", "), "none is in use now")),
			Why:  "Cilium serves them at the public address, before any firewall", Fix: fix})
	}
	return append(out, m.named(claims)...)
}

// named are the claims that name a public address. Cilium serves those whatever its own addresses are.
func (m Metal) named(claims []Claim) []Exposure {
	var out []Exposure
	for _, n := range m.Estate.Nodes() {
		for _, c := range claims {
			if c, some := m.unopened(c, n); some && c.address.IsValid() && c.address == m.Public[n.Name] {
				out = append(out, Exposure{What: c.String() + " is open to the internet",
					Why: fmt.Sprintf("%s has the public address of %s, which Cilium serves before any firewall", c.field, n.Name), Fix: c.withdrawal()})
			}
		}
	}
	return out
}

// unopened is a claim on a node, without the ports that the file opens to everybody there.
func (m Metal) unopened(c Claim, n estate.Node) (rest Claim, some bool) {
	open := firewall.ToEverybody(m.Estate, n.Pool)
	c.ports = slices.DeleteFunc(slices.Clone(c.ports), func(p port) bool {
		return slices.ContainsFunc(open, func(r firewall.Rule) bool {
			return r.Protocol == p.protocol && r.First <= p.number && p.number <= r.Last
		})
	})
	return c, len(c.ports) > 0 && (c.node == "" || c.node == n.Name)
}

func (c Claim) withdrawal() string {
	switch c.field {
	case hostIP:
		return "remove hostIP from the pod's manifest, and create the pod again"
	case balancerIP:
		return "give the Service another type, or let the program that assigns its address choose another one"
	}
	others, _ := json.Marshal(c.others) // texts cannot fail
	return "remove the address: " + shell.Command("kubectl", "--namespace", c.namespace, "patch", "service", c.name, "--patch", `{"spec":{"externalIPs":`+string(others)+`}}`)
}

// Closes says whether a change of the agents ends their serving at public addresses.
func Closes(have, want Agents) bool { return have.Serve && have.At.Public() && !want.At.Public() }

// Closing says for a plan what happens to each claim then.
func (m Metal) Closing(claims []Claim) []string {
	var out []string
	for _, c := range claims {
		switch {
		case c.address.IsValid():
		case !m.Estate.Public():
			if c.node == "" && len(m.Public) > 0 || m.Public[c.node].IsValid() {
				out = append(out, c.String()+": stops answering at the public address of Elastic Metal, and stays in the private network")
			}
		case c.node == "":
			out = append(out, c.String()+": stops answering at the nodes' addresses, and keeps its cluster IP")
		default: // portmap learns of a pod only when it starts
			out = append(out, c.String()+": stops answering; the ports that the firewalls open answer again when you recreate the pod after up: "+
				shell.Command("kubectl", "--namespace", c.namespace, "delete", "pod", c.name))
		}
	}
	for _, e := range m.named(claims) {
		out = append(out, e.What+", and stays so: "+e.Why+"; "+e.Fix)
	}
	return out
}
