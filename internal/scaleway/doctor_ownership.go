package scaleway

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"bastide/internal/outcome/shell"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
)

// ownership asks whose things are: what carries the estate's mark without a
// reason, and what looks like the estate's without the mark.
var ownership = []question{
	{"unexplained-marks", []reading{readEstate}, unexplained},
	{"in-the-way", []reading{readEstate}, inTheWay},
	{"taken-names", []reading{readEstate}, takenNames},
	{"names-without-mark",
		[]reading{readServers, readVolumes, readVPCs, readNetworks, readGateways, readGatewayIPs, readBalancers, readGroups}, namesakes},
	{"cluster-load-balancers", []reading{readEstate},
		func(p *Premises, _ *blueprint.Graph) []Finding { return p.ofCluster(blueprint.KindClusterBalancer) }},
	{"cluster-volumes", []reading{readEstate},
		func(p *Premises, _ *blueprint.Graph) []Finding { return p.ofCluster(blueprint.KindClusterVolume) }},
	{"cluster-snapshots", []reading{readEstate},
		func(p *Premises, _ *blueprint.Graph) []Finding { return p.ofCluster(blueprint.KindClusterSnapshot) }},
}

func called(kind, name, id, zone string) string {
	if zone != "" {
		zone = " in " + zone
	}
	if name == "" {
		return fmt.Sprintf("%s %s%s", kind, id, zone)
	}
	return fmt.Sprintf("%s %s (%s)%s", kind, name, id, zone)
}

// unexplained are things with the mark for which the file has no step.
func unexplained(p *Premises, g *blueprint.Graph) []Finding {
	out, told := p.surplus(g)
	for _, it := range p.Inventory.Items {
		step, wanted := g.Step(it.Step)
		var why string
		switch {
		case !wanted && told[nodeOf(it.Step)]:
			continue // told as one node
		case it.Kind == blueprint.KindPower, it.Kind == blueprint.KindMetalDisk, it.Kind.ByCluster(), it.aside != "":
			continue // told with its server, or by checks of their own
		case api.Leaving(it.Status):
			continue
		case it.Kind == blueprint.KindSnapshot && !it.Second && it.Step != "" &&
			slices.Contains(slices.Collect(maps.Values(p.Inventory.parents)), it.CloudID):
			continue // an earlier image, of which something is made
		case it.Second:
			why = "it has the tags of " + it.Step + ", and so does an older one"
		case it.useless():
			why = it.failed
		case it.Step == "":
			why = "it has the estate's tag, but no tag that says what it is"
		case !wanted || step.Kind != it.Kind:
			why = "it has the estate's tags, but is not in the file"
			if it.left.why != "" {
				out = append(out, Finding{called(string(it.Kind), it.Name, it.CloudID, it.Zone), it.left.why, it.left.fix})
				continue
			}
		default:
			continue
		}
		fix := "if you do not need it: " + p.cloud.removal(it.Kind, it.CloudID, it.Zone)
		if it.Kind == blueprint.KindSSHKey { // the bastion keeps a deleted key
			fix += p.Inventory.thenRefresh()
		}
		if it.Kind == blueprint.KindVolume && it.on != "" && !p.Inventory.gone[it.on] {
			fix += ", once the server " + it.on + " is gone or does not use it any more"
		}
		out = append(out, Finding{called(string(it.Kind), it.Name, it.CloudID, it.Zone), why, fix})
	}
	return out
}

// surplus are the nodes that the file does not ask for, each told once. up removes
// them, and nobody is advised to delete a control plane node.
func (p *Premises) surplus(g *blueprint.Graph) (out []Finding, told map[string]bool) {
	told = map[string]bool{}
	leaving := p.Inventory.Live(g).Steps
	for _, it := range p.Inventory.Items {
		name := nodeOf(it.Step)
		if _, asked := g.ServerOf(name); asked || name == "" || told[name] {
			continue
		}
		if n, ok := leaving[blueprint.ID(blueprint.KindRemovedNode, name)].Spec.(blueprint.RemovedNode); ok {
			told[name] = true
			var parts []string
			for _, part := range n.Parts {
				parts = append(parts, fmt.Sprintf("%s %s", part.Kind, part.Name))
			}
			what := "worker "
			if n.Votes() {
				what = "control plane node "
			}
			out = append(out, Finding{what + name, "it is not in the file any more, but still exists: " + strings.Join(parts, ", "),
				"bastide up ENV deletes it, and asks first"})
		} else if number, ok := strings.CutPrefix(name, g.Estate+"-cp-"); ok {
			told[name] = true
			out = append(out, Finding{"control plane node " + name, "it is not in the file any more, but etcd may need it",
				"raise controlPlane.count to include number " + number + "; do not delete its server"})
		}
	}
	return out, told
}

// inTheWay is what would stop a destroy.
func inTheWay(p *Premises, _ *blueprint.Graph) []Finding {
	var out []Finding
	for _, f := range p.Inventory.Foreign {
		out = append(out, Finding{f.What, f.Why + " without the estate's tags, and would stop destroy",
			"remove or detach it; if it is the estate's, add the tags that names-without-mark shows"})
	}
	return out
}

// takenNames are the steps in whose place something without the mark is, of the
// kinds that can be there once only.
func takenNames(p *Premises, g *blueprint.Graph) []Finding {
	var out []Finding
	for _, step := range slices.Sorted(maps.Keys(p.Inventory.squatters)) {
		if _, asked := g.Step(step); !asked {
			continue // a name that the file does not want
		}
		out = append(out, Finding{step, p.Inventory.squatters[step],
			"choose another name in the file; delete what has it only if you are sure that nobody needs it"})
	}
	return out
}

// namesakes are things that have the name of something of the estate and no
// mark of any estate: they may have lost it.
func namesakes(p *Premises, g *blueprint.Graph) []Finding {
	names := map[blueprint.Kind]map[string]string{}
	for _, s := range g.Steps {
		if names[s.Kind] == nil {
			names[s.Kind] = map[string]string{}
		}
		names[s.Kind][s.Name] = s.ID
	}
	var out []Finding
	look := func(kind blueprint.Kind, name, id, zone string, tags []string) {
		step, wanted := names[kind][name]
		if !wanted || ofSomeEstate(tags) || slices.Contains(tags, tagCloudController) {
			return
		}
		out = append(out, Finding{called(string(kind), name, id, zone),
			"it has the name of " + step + " and no tags: bastide neither uses nor deletes it",
			fmt.Sprintf("if it is the estate's, give it the tags %s%s and %s%s", blueprint.TagEstate, g.Estate, blueprint.TagStep, step)})
	}
	for _, v := range p.servers {
		look(blueprint.KindServer, v.Name, v.ID, string(v.Zone), v.Tags)
	}
	for _, v := range p.volumes {
		look(blueprint.KindVolume, v.Name, v.ID, string(v.Zone), v.Tags)
	}
	for _, v := range p.vpcs {
		look(blueprint.KindVPC, v.Name, v.ID, "", v.Tags)
	}
	for _, v := range p.networks {
		look(blueprint.KindPrivateNetwork, v.Name, v.ID, "", v.Tags)
	}
	for _, v := range p.gateways {
		look(blueprint.KindGateway, v.Name, v.ID, string(v.Zone), v.Tags)
	}
	lost := p.cloud.lostMarks(p.gateways, p.gatewayIPs, p.cloud.bonds(p.networks, p.gatewayIPs, false))
	for _, step := range slices.Sorted(maps.Keys(lost)) {
		l := lost[step]
		what := called(string(l.kind), l.name, l.id, l.zone)
		if _, wanted := g.Step(step); wanted && l.fix != "" && !slices.ContainsFunc(out, func(f Finding) bool { return f.What == what }) {
			out = append(out, Finding{what, "it " + l.how, l.fix})
		}
	}
	for _, v := range p.balancers {
		look(blueprint.KindLoadBalancer, v.Name, v.ID, string(v.Zone), v.Tags)
	}
	for _, v := range p.groups {
		look(blueprint.KindSecurityGroup, v.Name, v.ID, string(v.Zone), v.Tags)
	}
	return out
}

// ofSomeEstate says that tags carry the mark of an estate, this one or another:
// another's is that estate's business.
func ofSomeEstate(tags []string) bool {
	return slices.ContainsFunc(tags, func(t string) bool { return strings.HasPrefix(t, blueprint.TagEstate) })
}

// ofCluster are the things of one kind that a cluster made: those that nothing
// ties to this one, and those of this one when it has no node any more.
func (p *Premises) ofCluster(kind blueprint.Kind) []Finding {
	var out []Finding
	for _, l := range p.Inventory.Lookalikes {
		if l.Kind == kind && !p.Used.has(l.ID) {
			out = append(out, Finding{called(string(kind), l.Name, l.ID, l.Zone), l.Why,
				p.Used.deletion("if no cluster needs it: " + p.cloud.removal(kind, l.ID, l.Zone))})
		}
	}
	if p.Inventory.HasServers() {
		return out
	}
	for _, it := range p.Inventory.Items {
		if it.Kind != kind {
			continue
		}
		fix := "bastide destroy ENV"
		if class := kind.Data(); class != "" {
			fix += fmt.Sprintf(" --delete-data %s", shell.Word(class))
		}
		out = append(out, Finding{called(string(kind), it.Name, it.CloudID, it.Zone), "the estate's cluster created it, and the cluster is gone",
			"if you do not need it: " + fix})
	}
	return out
}
