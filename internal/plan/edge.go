package plan

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
)

// An address is in the edge's records only while its node serves. A record that only loses addresses changes
// before the nodes do, and every other one after them.

// orderEdge places the records of the edge, and says what they wait for.
func (p *Plan) orderEdge(live Live) {
	var early []string // the records that change before the nodes do
	for i, a := range p.Actions {
		have, there := live.Steps[a.Step.ID].Spec.(blueprint.DNSRecord)
		if len(a.Step.EdgeNodes()) == 0 || !there || a.Op == Refuse {
			continue
		}
		if p.planRecord(&p.Actions[i], live, have) {
			early = append(early, a.Step.ID)
		}
	}
	var reboots []string
	for i, a := range p.Actions {
		if a.Drains() && a.Step.Kind != blueprint.KindTalos { // upgrades come after all records
			reboots = append(reboots, a.Step.ID)
		}
		if a.Op == Update && slices.Contains(closesPorts, a.Step.Kind) && len(early) > 0 {
			p.Actions[i].After = slices.Concat(a.After, early)
		}
	}
	for i, a := range p.Actions {
		if len(a.Step.EdgeNodes()) > 0 && a.Op != Keep && !slices.Contains(early, a.Step.ID) {
			p.Actions[i].After = reboots
		}
	}
	p.noteProxy(live)
}

// planRecord says what the change of an existing record waits for, or refuses it. It reports whether the record only
// loses addresses, so that it changes before the nodes do.
func (p *Plan) planRecord(a *Action, live Live, have blueprint.DNSRecord) (early bool) {
	want := a.Step.Spec.(blueprint.DNSRecord)
	reinstalled := p.installs(a.Step.EdgeNodes())
	if len(reinstalled) > 0 && a.Op == Keep {
		a.Op = Wait
		a.Reason = "it gets the address of " + strings.Join(reinstalled, ", ") + " back when that serves"
	}
	if p.swapsEdge(live, have, want) {
		a.Op = Refuse
		a.Reason = "the old nodes of the edge would stop before the new ones serve"
		a.Remedy = advice.Say("first add the new nodes to the edge and run up; then take the old ones out")
		return false
	}
	losesAddress := len(want.Values) > 0 && !within(have.Values, want.Values)
	if losesAddress {
		a.Detail.Note(
			fmt.Sprintf("if the address of a node leaves, bastide then waits %s for clients to forget it",
				time.Duration(have.TTL)*time.Second))
	}
	early = losesAddress && within(want.Values, have.Values) && len(reinstalled) == 0 && want.KeepsCheck(have)
	if early {
		a.Step.Needs = want.Targets
	}
	return early
}

// swapsEdge says that a node leaves the edge and stays in the estate, while another one enters it.
func (p *Plan) swapsEdge(live Live, have, want blueprint.DNSRecord) bool {
	if len(want.Values) > 0 && within(want.Values, have.Values) {
		return false
	}
	return slices.ContainsFunc(p.Actions, func(a Action) bool {
		var address netip.Addr
		switch spec := live.Steps[a.Step.ID].Spec.(type) {
		case blueprint.PublicIP:
			address = spec.Address
		case blueprint.MetalServer:
			address = spec.Address
		}
		return a.Op != Delete && !slices.Contains(want.Targets, a.Step.ID) && slices.Contains(have.Values, address.String())
	})
}

// closesPorts are the kinds of steps that can end the service of a node which is no longer in the edge.
var closesPorts = []blueprint.Kind{blueprint.KindSecurityRules, blueprint.KindMachine, blueprint.KindServer,
	blueprint.KindKubernetesNodes, blueprint.KindAddOn}

// within reports whether each of some is in all.
func within(some, all []string) bool {
	return !slices.ContainsFunc(some, func(v string) bool { return !slices.Contains(all, v) })
}

// installs returns those of the nodes that get a new server or a new system.
func (p Plan) installs(nodes []string) (out []string) {
	for _, a := range p.Actions {
		if a.Installs() && slices.Contains(nodes, a.Step.Node) {
			out = append(out, a.Step.Node)
		}
	}
	return out
}

// Installs says whether an action gives a node a new server or a new system.
func (a Action) Installs() bool {
	return a.Op == Create && (a.Step.Kind == blueprint.KindServer || a.Step.Kind == blueprint.KindMetalDisk)
}

// noteProxy says how the pods of the proxy are replaced. Two of them cannot listen on one node.
func (p *Plan) noteProxy(live Live) {
	record := slices.IndexFunc(p.Actions, func(a Action) bool {
		have, _ := live.Steps[a.Step.ID].Spec.(blueprint.DNSRecord)
		servedByOne := len(a.Step.EdgeNodes()) == 1 && have.Host
		return servedByOne || (len(a.Step.EdgeNodes()) > 0 && have.Check != "")
	})
	proxy := slices.IndexFunc(p.Actions, func(a Action) bool {
		return a.Step.ID == blueprint.ID(blueprint.KindAddOn, estate.EdgeName) && (a.Op == Update || a.Op == Wait)
	})
	if record < 0 || proxy < 0 {
		return
	}
	want := p.Actions[record].Step.Spec.(blueprint.DNSRecord)
	text := fmt.Sprintf("if the proxy has to restart, one node at a time leaves DNS first, and bastide waits %s for each",
		time.Duration(want.TTL)*time.Second)
	if len(want.Nodes) == 1 {
		text = "if the proxy has to restart, the edge is down for that time: it has one node"
	}
	p.Notes = append(p.Notes, text)
}

// removedHosts deletes the records of hosts that left the file.
func removedHosts(g *blueprint.Graph, live Live) (out []Action) {
	for _, id := range slices.Sorted(maps.Keys(live.Steps)) {
		r, is := live.Steps[id].Spec.(blueprint.DNSRecord)
		if _, asked := g.Step(id); is && !asked {
			s := blueprint.Step{ID: id, Kind: blueprint.KindDNSRecord,
				Name: strings.TrimPrefix(id, blueprint.ID(blueprint.KindDNSRecord, "")), Spec: r}
			out = append(out, Action{Step: s, Op: Delete, Disruption: None, Reason: "it is not in edge.hosts any more"})
		}
	}
	return out
}
