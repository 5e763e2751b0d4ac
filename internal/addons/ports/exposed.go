package ports

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/cilium"
	"bastide/internal/estate/firewall"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// Metal finds out which ports of Services and pods are reachable at the public addresses of Elastic Metal servers,
// which have no security group.
type Metal struct {
	Estate *estate.Estate
	Public map[string]netip.Addr // by node
}

// Exposed lists the ports that answer the internet although the file does not open them. The caller sets the cause
// of each problem.
func (m Metal) Exposed(a Agents, claims []Claim) []problem.Problem {
	if !a.Serve {
		return nil
	}
	var out []problem.Problem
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
		fix := advice.Sayf("%s", advice.Up())
		if key := cilium.Reopens(m.Estate); key != "" {
			fix = advice.Sayf("remove %s from addons.cilium.values, and run `%s`", key, advice.Up())
		} else if a.Overridden != "" {
			fix = advice.Sayf("remove %s from the CiliumNodeConfig %s, and restart Cilium's agents", cilium.AddressesKey,
				a.Overridden)
		}
		out = append(out, problem.Problem{
			What: fmt.Sprintf("node ports and host ports of %s are open to the internet: %s", strings.Join(nodes, ", "),
				cmp.Or(strings.Join(open, ", "), "none is in use now")),
			Why: "Cilium serves them at the public address, before any firewall", Advice: fix})
	}
	return append(out, m.named(claims)...)
}

// named returns a problem for each claim that names the public address of a server. Cilium serves such a claim even
// if its agents are limited to other addresses.
func (m Metal) named(claims []Claim) []problem.Problem {
	var out []problem.Problem
	for _, n := range m.Estate.Nodes() {
		for _, c := range claims {
			if c, some := m.unopened(c, n); some && c.address.IsValid() && c.address == m.Public[n.Name] {
				out = append(out, problem.Problem{What: c.String() + " is open to the internet",
					Why:    fmt.Sprintf("%s has the public address of %s, which Cilium serves before any firewall", c.field, n.Name),
					Advice: c.withdrawal()})
			}
		}
	}
	return out
}

// Doubts names the claims of other public addresses. bastide does not know the flexible addresses of a server, so
// admission lets such claims pass. It leaves out the addresses of load balancers, which are seldom a server's.
func (m Metal) Doubts(a Agents, claims []Claim) (warnings []string) {
	if !a.Serve || len(m.Public) == 0 {
		return nil
	}
	own := slices.Collect(maps.Values(m.Public))
	for _, c := range claims {
		if c.field != balancerIP && c.address.IsGlobalUnicast() && !c.address.IsPrivate() &&
			!slices.Contains(own, c.address) {
			warnings = append(warnings, fmt.Sprintf("%s is open to the internet if %s is a flexible address of a server "+
				"of Elastic Metal; unless you mean that, %s", c, c.address, c.withdrawal().Text))
		}
	}
	return warnings
}

// unopened returns a claim without the ports that the file opens to everybody on a node. some says whether any port
// is left and the claim applies to that node.
func (m Metal) unopened(c Claim, n estate.Node) (rest Claim, some bool) {
	open := firewall.ToEverybody(m.Estate, n.Pool)
	c.ports = slices.DeleteFunc(slices.Clone(c.ports), func(p port) bool {
		return slices.ContainsFunc(open, func(r firewall.Rule) bool {
			return r.Protocol == p.protocol && r.First <= p.number && p.number <= r.Last
		})
	})
	return c, len(c.ports) > 0 && (c.node == "" || c.node == n.Name)
}

// withdrawal says how to take the public address out of the object.
func (c Claim) withdrawal() advice.Advice {
	switch c.field {
	case hostIP:
		return advice.Say("remove hostIP from the pod's manifest, and create the pod again")
	case balancerIP:
		return advice.Say("give the Service another type, or let the program that assigns its address choose another one")
	}
	others, _ := json.Marshal(c.others) // a list of strings always has a JSON form
	patch := `{"spec":{"externalIPs":` + string(others) + `}}`
	return advice.Sayf("remove the address: %s",
		advice.Kubectl("--namespace", c.namespace, "patch", "service", c.name, "--patch", patch))
}

// Closes says whether agents that serve ports at public addresses stop doing so when they change from have to want.
func Closes(have, want Agents) bool { return have.Serve && have.At.Public() && !want.At.Public() }

// Closing returns the notes of a plan in which Cilium stops serving at public addresses: which Services and pods stop
// answering there, and which stay open.
func (m Metal) Closing(claims []Claim) []string {
	var out []string
	for _, c := range claims {
		switch {
		case c.address.IsValid(): // the change does not close a fixed address; the loop below reports it
		case !m.Estate.Public():
			onPublicMetal := (c.node == "" && len(m.Public) > 0) || m.Public[c.node].IsValid()
			if onPublicMetal {
				out = append(out,
					c.String()+": stops answering at the public address of Elastic Metal, and stays in the private network")
			}
		case c.node == "":
			out = append(out, c.String()+": stops answering at the nodes' addresses, and keeps its cluster IP")
		default: // portmap learns of a pod only when it starts
			out = append(out,
				c.String()+": stops answering; the ports that the firewalls open answer again when you recreate the pod after up: "+
					advice.Kubectl("--namespace", c.namespace, "delete", "pod", c.name).String())
		}
	}
	for _, e := range m.named(claims) {
		out = append(out, e.What+", and stays so: "+e.Why+"; "+e.Advice.Text)
	}
	return out
}
