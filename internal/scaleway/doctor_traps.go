package scaleway

import (
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
)

// traps asks for what is allowed, works, and hurts later.
var traps = []question{
	{problem.OpenBastions, []reading{readGateways}, openBastions},
	{problem.OpenPorts, []reading{readPorts, readGateways}, openPorts},
	{problem.DefaultRoute, []reading{readEstate}, noDefaultRoute},
	{problem.NetworkName, []reading{readEstate}, hiddenDomain},
	{problem.PublicNodes, []reading{readServers}, publicNodes},
	{problem.AcceptingGroups, []reading{readServers, readGroups}, acceptingGroups},
	{problem.FilteredInterfaces, []reading{readEstate, readNICGroups}, filteredInterfaces},
	{problem.TalosSnapshot, []reading{readSnapshots}, missingSnapshot},
	{problem.IdleMetal, []reading{readEstate}, idleMetal},
	{problem.SharedMachines, []reading{readServers}, sharedMachines},
	{problem.ProtectedInstances, []reading{readServers}, protectedInstances},
}

// openBastions are SSH doors that everybody may knock at; that is how Scaleway
// makes them.
func openBastions(p *Premises, _ *blueprint.Graph) []problem.Problem {
	var out []problem.Problem
	for _, v := range p.gateways {
		if !v.BastionEnabled {
			continue
		}
		for _, r := range v.BastionAllowedIPs {
			if ones, _ := r.Mask.Size(); ones > 0 {
				continue
			}
			fix := advice.Say("limit it in the Scaleway console, or turn it off")
			if p.cloud.marked(v.Tags) {
				fix = advice.Sayf("limit it to admin.cidrs: %s", advice.Up())
			}
			out = append(out, finding(called("gateway", v.Name, v.ID, string(v.Zone)),
				fmt.Sprintf("its SSH bastion is open to %s, which is everybody", r.String()),
				fix))
			break
		}
	}
	return out
}

// openPorts are port mappings of the estate's gateway. They have no source
// filter: a mapped port is open to the world.
func openPorts(p *Premises, _ *blueprint.Graph) []problem.Problem {
	ours := map[string]string{}
	for _, v := range p.gateways {
		if p.cloud.marked(v.Tags) {
			ours[v.ID] = v.Name
		}
	}
	var out []problem.Problem
	for _, r := range p.ports {
		if name, estates := ours[r.GatewayID]; estates {
			out = append(out, finding(fmt.Sprintf("port %d of the gateway %s (%s) in %s", r.PublicPort, name, r.ID, r.Zone),
				fmt.Sprintf("it opens %s port %d to everybody: a port mapping has no source filter", r.PrivateIP, r.PrivatePort),
				ifNotNeeded(deleteInZone("vpc-gw", "pat-rule")(r.ID, string(r.Zone)))))
		}
	}
	return out
}

// noDefaultRoute is asked as soon as there are nodes: without it they neither
// fetch images nor answer anybody outside.
func noDefaultRoute(p *Premises, _ *blueprint.Graph) []problem.Problem {
	if !p.Inventory.HasServers() || p.cloud.estate.Public() {
		return nil
	}
	for _, it := range p.Inventory.Items {
		if spec, ok := it.Spec.(blueprint.GatewayNetwork); ok && spec.DefaultRoute && spec.NAT &&
			strings.HasPrefix(spec.Network, string(blueprint.KindPrivateNetwork)+"/") {
			return nil
		}
	}
	return []problem.Problem{finding("the nodes of "+p.cloud.estate.Name,
		"their private network has no default route through a gateway, so they cannot reach the Internet",
		advice.Sayf("%s", advice.Up()))}
}

// hiddenDomain finds a private network of the estate that has the name of a top-level domain.
func hiddenDomain(p *Premises, _ *blueprint.Graph) (found []problem.Problem) {
	for _, it := range p.Inventory.Items {
		if it.Kind != blueprint.KindPrivateNetwork || !blueprint.IsTopLevelDomain(it.Name) {
			continue
		}

		rename := advice.Command{"scw", "vpc", "private-network", "update", it.CloudID,
			"name=" + blueprint.NetworkName(p.cloud.estate.Name), "region=" + string(p.cloud.Region)}
		found = append(found, finding(called("private network", it.Name, it.CloudID, ""),
			"it has the name of a top-level domain, so nodes and pods may resolve no host under ."+it.Name,
			advice.Sayf("%s", rename)))
	}
	return found
}

// publicNodes have an address that the nodes' firewall and the closed network
// were not made for.
func publicNodes(p *Premises, _ *blueprint.Graph) []problem.Problem {
	if p.cloud.estate.Public() {
		return nil
	}
	var out []problem.Problem
	for _, s := range p.servers {
		if !p.cloud.marked(s.Tags) || len(s.PublicIPs) == 0 {
			continue
		}
		ip := s.PublicIPs[0]
		out = append(out, finding(called("server", s.Name, s.ID, string(s.Zone)),
			fmt.Sprintf("it has the public address %s, and the estate is private", ip.Address),
			advice.Sayf("%s", advice.Command{"scw", "instance", "ip", "detach", ip.ID, "zone=" + string(s.Zone)})))
	}
	return out
}

// acceptingGroups are security groups of the estate's servers that let in
// whatever no rule names. The group of a project's first server is one.
func acceptingGroups(p *Premises, _ *blueprint.Graph) []problem.Problem {
	used := map[string][]string{}
	for _, s := range p.servers {
		if p.cloud.marked(s.Tags) && s.SecurityGroup != nil {
			used[s.SecurityGroup.ID] = append(used[s.SecurityGroup.ID], s.Name)
		}
	}
	var out []problem.Problem
	for _, g := range p.groups {
		servers := used[g.ID]
		if len(servers) == 0 || g.InboundDefaultPolicy != instance.SecurityGroupPolicyAccept && g.Stateful {
			continue
		}
		slices.Sort(servers)
		why := "it allows what no rule names"
		if g.InboundDefaultPolicy != instance.SecurityGroupPolicyAccept {
			why = "it does not follow connections, so answers are dropped too"
		}
		out = append(out, finding(called("security group", g.Name, g.ID, string(g.Zone)),
			fmt.Sprintf("%s, and %s use it", why, strings.Join(servers, ", ")),
			advice.Sayf("%s", advice.Up())))
	}
	return out
}

// sharedMachines are control plane nodes on one machine of Scaleway: its failure can cost etcd's quorum. Placement groups
// avoid that only when a server starts, and only while there is room elsewhere.
func sharedMachines(p *Premises, _ *blueprint.Graph) []problem.Problem {
	on := map[instance.ServerLocation][]string{}
	for _, s := range p.servers {
		if pool, _, ours := p.cloud.estate.ParseName(s.Name); ours && pool == estate.ControlPlanePool && p.cloud.marked(s.Tags) && s.Location != nil {
			at := *s.Location
			at.NodeID = "" // the place of the server on its machine
			on[at] = append(on[at], s.Name)
		}
	}
	var out []problem.Problem
	for _, names := range on {
		if slices.Sort(names); len(names) > 1 {
			out = append(out, finding("control plane nodes "+strings.Join(names, " and "),
				"they run on one machine of Scaleway, so its failure stops them together",
				advice.Sayf("%s", replaceCommand(names[len(names)-1]))))
		}
	}
	slices.SortFunc(out, func(a, b problem.Problem) int { return strings.Compare(a.Subject, b.Subject) })
	return out
}

// missingSnapshot: nothing that runs needs it, and no node can be made again
// without it.
func missingSnapshot(p *Premises, _ *blueprint.Graph) []problem.Problem {
	wanted := p.cloud.estate.Talos.Snapshot
	for _, s := range p.snapshots {
		if s.Name == wanted || s.ID == wanted {
			return nil
		}
	}
	if wanted == "" {
		return nil
	}
	return []problem.Problem{finding("snapshot "+wanted,
		fmt.Sprintf("%s has none: existing nodes keep running, but no new node can be created",
			p.cloud.Zone),
		advice.Say("import the Talos disk again, or name another in talos.snapshot"))}
}

// idleMetal are servers of Elastic Metal that cost money and do not run Talos, as after an up that
// was interrupted.
func idleMetal(p *Premises, _ *blueprint.Graph) []problem.Problem {
	disks := map[string]Item{}
	for _, it := range p.Inventory.Items {
		if it.Kind == blueprint.KindMetalDisk {
			disks[it.on] = it
		}
	}
	var out []problem.Problem
	for _, it := range p.Inventory.Items {
		disk, written := disks[it.CloudID]
		if it.Kind != blueprint.KindMetalServer || it.Step == "" || !it.Settled || disk.Settled {
			continue
		}
		why := "no disk has a complete Talos"
		if written {
			why = "it waits in its rescue system"
		}
		out = append(out, finding(called("server", it.Name, it.CloudID, it.Zone),
			why+", so the node does not run",
			advice.Sayf("if no up is running: %s", advice.Up())))
	}
	return out
}
