package scaleway

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
)

// ownership asks whose things are: what carries the estate's mark without a
// reason, and what looks like the estate's without the mark.
var ownership = []question{
	{problem.UnexplainedMarks, []reading{readEstate}, unexplained},
	{problem.InTheWay, []reading{readEstate}, inTheWay},
	{problem.TakenNames, []reading{readEstate}, takenNames},
	{problem.NamesWithoutMark,
		[]reading{readEstate, readServers, readVolumes, readVPCs, readNetworks, readGateways,
			readBalancers, readGroups}, namesakes},
	{problem.ClusterLoadBalancers, []reading{readEstate},
		func(p *Premises, _ *blueprint.Graph) []problem.Problem {
			return p.ofCluster(blueprint.KindClusterBalancer)
		}},
	{problem.ClusterVolumes, []reading{readEstate},
		func(p *Premises, _ *blueprint.Graph) []problem.Problem {
			return p.ofCluster(blueprint.KindClusterVolume)
		}},
	{problem.ClusterSnapshots, []reading{readEstate},
		func(p *Premises, _ *blueprint.Graph) []problem.Problem {
			return p.ofCluster(blueprint.KindClusterSnapshot)
		}},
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
func unexplained(p *Premises, g *blueprint.Graph) []problem.Problem {
	out, told := p.surplus(g)
	deletable, others := p.leftTheFile(g)
	out = append(out, deletable...)
	for _, it := range others {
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
			if caution := p.UserCautions[it.Name]; caution != "" && it.left.why != "" &&
				it.Kind == blueprint.KindPostgresUser {
				it.left.why += "; " + caution
			}
			if it.left.why != "" {
				out = append(out, finding(called(string(it.Kind), it.Name, it.CloudID, it.Zone), it.left.why, it.left.fix))
				continue
			}
		default:
			continue
		}
		fix := ifNotNeeded(p.cloud.removal(it.Kind, it.CloudID, it.Zone))
		if it.Kind == blueprint.KindSSHKey { // the bastion keeps a deleted key
			fix = ifNotNeeded(p.Inventory.keyRemoval(it.CloudID))
		}
		if it.Kind == blueprint.KindVolume && it.on != "" && !p.Inventory.gone[it.on] {
			fix = advice.Sayf("%s, once the server %s is gone or does not use it any more", fix, it.on)
		}
		out = append(out, finding(called(string(it.Kind), it.Name, it.CloudID, it.Zone), why, fix))
	}
	return out
}

// leftTheFile reports the resources that up can delete, without their parts, and returns all other items.
func (p *Premises) leftTheFile(g *blueprint.Graph) (out []problem.Problem, others []Item) {
	strays := p.Inventory.Live(g).Strays
	for _, it := range p.Inventory.Items {
		i := slices.IndexFunc(strays, it.isStray)
		switch {
		case i < 0 || strays[i].Deletion == nil || api.Leaving(it.Status):
			others = append(others, it)
		case !strays[i].IsPart():
			out = append(out, finding(called(string(it.Kind), it.Name, it.CloudID, it.Zone), strays[i].Why,
				ifNotNeeded(strays[i].Command())))
		}
	}
	return out, others
}

// surplus are the nodes that the file does not ask for, each told once. up removes
// them, and nobody is advised to delete a control plane node.
func (p *Premises) surplus(g *blueprint.Graph) (out []problem.Problem, told map[string]bool) {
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
			out = append(out, finding(what+name,
				"it is not in the file any more, but still exists: "+strings.Join(parts, ", "),
				advice.Sayf("`%s` deletes it, and asks first", advice.Up())))
		} else if number, ok := strings.CutPrefix(name, g.Estate+"-cp-"); ok {
			told[name] = true
			out = append(out, finding("control plane node "+name,
				"it is not in the file any more, but etcd may need it",
				advice.Say("raise controlPlane.count to include number "+number+"; do not delete its server")))
		}
	}
	return out, told
}

// inTheWay is what would stop a destroy.
func inTheWay(p *Premises, _ *blueprint.Graph) []problem.Problem {
	var out []problem.Problem
	for _, f := range p.Inventory.Foreign {
		out = append(out, finding(f.What,
			f.Why+" without the estate's tags, and would stop destroy",
			advice.Say("if it is the estate's, plan says which tags it needs; otherwise detach it")))
	}
	return out
}

// takenNames are the steps in whose place something without the mark is, of the
// kinds that can be there once only.
func takenNames(p *Premises, g *blueprint.Graph) []problem.Problem {
	var out []problem.Problem
	for _, step := range slices.Sorted(maps.Keys(p.Inventory.squatters)) {
		if _, asked := g.Step(step); !asked {
			continue // a name that the file does not want
		}
		why := p.Inventory.squatters[step]
		do := "choose another name in the file; delete what has it only if you are sure that nobody needs it"
		if strings.HasPrefix(why, seesNoZone) {
			why, do, _ = strings.Cut(why, "; ")
		}
		out = append(out, finding(step, why, advice.Say(do)))
	}
	for _, step := range slices.Sorted(maps.Keys(p.Inventory.copies.doubts)) {
		d := p.Inventory.copies.doubts[step]
		out = append(out, finding(step, d.why, d.fix))
	}
	return out
}

// namesakes are things that have the name of something of the estate and no
// mark of any estate: they may have lost it.
func namesakes(p *Premises, g *blueprint.Graph) []problem.Problem {
	names := map[blueprint.Kind]map[string]string{}
	for _, s := range g.Steps {
		if names[s.Kind] == nil {
			names[s.Kind] = map[string]string{}
		}
		names[s.Kind][s.Name] = s.ID
	}
	var out []problem.Problem
	for _, s := range g.Steps {
		for _, u := range p.Inventory.untaggedFor(s, g) {
			if !ofSomeEstate(u.tags) {
				out = append(out, finding(called(string(u.Kind), u.Name, u.CloudID, u.Zone),
					"it "+u.clue+", and lacks the tags of "+s.ID,
					advice.Sayf("%s; `%s` adds them", u.words(p.cloud), u.command(p.cloud, g))))
				delete(names[s.Kind], s.Name)
			}
		}
	}
	look := func(kind blueprint.Kind, name, id, zone string, tags []string) {
		step, wanted := names[kind][name]
		has := slices.ContainsFunc(p.Inventory.Items, func(it Item) bool { return it.Step == step })
		if !wanted || has || ofSomeEstate(tags) || slices.Contains(tags, tagCloudController) ||
			slices.Contains(tags, tagCopy) {
			return
		}
		out = append(out, finding(called(string(kind), name, id, zone),
			"it has the name of "+step+" and no tags: bastide neither uses nor deletes it",
			advice.Sayf("if it is the estate's, give it the tags %s%s and %s%s", blueprint.TagEstate, g.Estate,
				blueprint.TagStep, step)))
	}
	for _, v := range p.servers {
		look(blueprint.KindServer, v.Name, v.ID, string(v.Zone), v.Tags)
	}
	for _, v := range p.volumes {
		look(blueprint.KindVolume, v.Name, v.ID, string(v.Zone), v.Tags)
	}
	for _, v := range p.vpcs {
		if !p.sharesVPC() { // with the tags, destroy would delete a VPC of others
			look(blueprint.KindVPC, v.Name, v.ID, "", v.Tags)
		}
	}
	for _, v := range p.networks {
		look(blueprint.KindPrivateNetwork, v.Name, v.ID, "", v.Tags)
	}
	for _, v := range p.gateways {
		look(blueprint.KindGateway, v.Name, v.ID, string(v.Zone), v.Tags)
	}
	for _, v := range p.balancers {
		look(blueprint.KindLoadBalancer, v.Name, v.ID, string(v.Zone), v.Tags)
	}
	for _, v := range p.groups {
		look(blueprint.KindSecurityGroup, v.Name, v.ID, string(v.Zone), v.Tags)
	}
	return out
}

// sharesVPC reports whether the estate's network is in a VPC of others, so that no VPC is the estate's.
func (p *Premises) sharesVPC() bool {
	for _, n := range p.networks {
		if p.cloud.marked(n.Tags) && slices.Contains(n.Tags, tagSharedVPC) {
			return true
		}
	}
	return p.cloud.estate.Network.VPC != ""
}

// ofSomeEstate says that tags carry the mark of an estate, this one or another:
// another's is that estate's business.
func ofSomeEstate(tags []string) bool {
	return slices.ContainsFunc(tags, func(t string) bool { return strings.HasPrefix(t, blueprint.TagEstate) })
}

// ofCluster are the things of one kind that a cluster made: those that nothing
// ties to this one, and those of this one when it has no node any more.
func (p *Premises) ofCluster(kind blueprint.Kind) []problem.Problem {
	var out []problem.Problem
	for _, l := range p.Inventory.Lookalikes {
		if l.Kind == kind && !p.Used.has(l.ID) {
			out = append(out, finding(called(string(kind), l.Name, l.ID, l.Zone),
				l.Why,
				p.Used.deletion(advice.Sayf("if no cluster needs it: %s", p.cloud.removal(kind, l.ID, l.Zone)))))
		}
	}
	oldDisk := func(it Item) bool { // up starts the cluster again from it
		disk, _ := it.Spec.(blueprint.Volume)
		return it.Kind == blueprint.KindVolume && disk.Used
	}
	if p.Inventory.HasServers() || slices.ContainsFunc(p.Inventory.Items, oldDisk) {
		return out
	}
	for _, it := range p.Inventory.Items {
		if it.Kind != kind {
			continue
		}
		destroy := advice.Bastide("destroy", advice.Env)
		if class := kind.Data(); class != "" {
			destroy = destroy.With("--delete-data", string(class))
		}
		why := "the estate's cluster created it, and the cluster is gone"
		if !it.Point().IsZero() {
			why = "it is part of a restore point, and the cluster is gone"
		}
		out = append(out, finding(called(string(kind), it.Name, it.CloudID, it.Zone), why, ifNotNeeded(destroy)))
	}
	return out
}
