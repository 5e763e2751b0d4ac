package scaleway

import (
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan/blueprint"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
)

// traps asks for what is allowed, works, and hurts later.
var traps = []question{
	{"open-bastions", []reading{readGateways}, openBastions},
	{"open-ports", []reading{readPorts, readGateways}, openPorts},
	{"default-route", []reading{readEstate}, noDefaultRoute},
	{"public-nodes", []reading{readServers}, publicNodes},
	{"accepting-groups", []reading{readServers, readGroups}, acceptingGroups},
	{"talos-snapshot", []reading{readSnapshots}, missingSnapshot},
	{"idle-metal", []reading{readEstate}, idleMetal},
	{"shared-machines", []reading{readServers}, sharedMachines},
}

// openBastions are SSH doors that everybody may knock at; that is how Scaleway
// makes them.
func openBastions(p *Premises, _ *blueprint.Graph) []Finding {
	var out []Finding
	for _, v := range p.gateways {
		if !v.BastionEnabled {
			continue
		}
		for _, r := range v.BastionAllowedIPs {
			if ones, _ := r.Mask.Size(); ones > 0 {
				continue
			}
			fix := "limit it in the Scaleway console, or turn it off"
			if p.cloud.marked(v.Tags) {
				fix = "limit it to admin.cidrs: bastide up ENV"
			}
			out = append(out, Finding{called("gateway", v.Name, v.ID, string(v.Zone)),
				fmt.Sprintf("its SSH bastion is open to %s, which is everybody", r.String()), fix})
			break
		}
	}
	return out
}

// openPorts are port mappings of the estate's gateway. They have no source
// filter: a mapped port is open to the world.
func openPorts(p *Premises, _ *blueprint.Graph) []Finding {
	ours := map[string]string{}
	for _, v := range p.gateways {
		if p.cloud.marked(v.Tags) {
			ours[v.ID] = v.Name
		}
	}
	var out []Finding
	for _, r := range p.ports {
		if name, estates := ours[r.GatewayID]; estates {
			out = append(out, Finding{fmt.Sprintf("port %d of the gateway %s (%s) in %s", r.PublicPort, name, r.ID, r.Zone),
				fmt.Sprintf("it opens %s port %d to everybody: a port mapping has no source filter", r.PrivateIP, r.PrivatePort),
				fmt.Sprintf("if you do not need it: scw vpc-gw pat-rule delete %s zone=%s", shell.Word(r.ID), shell.Word(r.Zone))})
		}
	}
	return out
}

// noDefaultRoute is asked as soon as there are nodes: without it they neither
// fetch images nor answer anybody outside.
func noDefaultRoute(p *Premises, _ *blueprint.Graph) []Finding {
	if !p.Inventory.HasServers() || p.cloud.estate.Public() {
		return nil
	}
	for _, it := range p.Inventory.Items {
		if spec, ok := it.Spec.(blueprint.GatewayNetwork); ok && spec.DefaultRoute && spec.NAT &&
			strings.HasPrefix(spec.Network, string(blueprint.KindPrivateNetwork)+"/") {
			return nil
		}
	}
	return []Finding{{"the nodes of " + p.cloud.estate.Name,
		"their private network has no default route through a gateway, so they cannot reach the Internet", "bastide up ENV"}}
}

// publicNodes have an address that the nodes' firewall and the closed network
// were not made for.
func publicNodes(p *Premises, _ *blueprint.Graph) []Finding {
	if p.cloud.estate.Public() {
		return nil
	}
	var out []Finding
	for _, s := range p.servers {
		if !p.cloud.marked(s.Tags) || len(s.PublicIPs) == 0 {
			continue
		}
		ip := s.PublicIPs[0]
		out = append(out, Finding{called("server", s.Name, s.ID, string(s.Zone)),
			fmt.Sprintf("it has the public address %s, and the estate is private", ip.Address),
			fmt.Sprintf("scw instance ip detach %s zone=%s", shell.Word(ip.ID), shell.Word(s.Zone))})
	}
	return out
}

// acceptingGroups are security groups of the estate's servers that let in
// whatever no rule names. The group of a project's first server is one.
func acceptingGroups(p *Premises, _ *blueprint.Graph) []Finding {
	used := map[string][]string{}
	for _, s := range p.servers {
		if p.cloud.marked(s.Tags) && s.SecurityGroup != nil {
			used[s.SecurityGroup.ID] = append(used[s.SecurityGroup.ID], s.Name)
		}
	}
	var out []Finding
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
		out = append(out, Finding{called("security group", g.Name, g.ID, string(g.Zone)),
			fmt.Sprintf("%s, and %s use it", why, strings.Join(servers, ", ")), "bastide up ENV"})
	}
	return out
}

// sharedMachines are control plane nodes on one machine of Scaleway: its failure can cost etcd's quorum. Placement groups
// avoid that only when a server starts, and only while there is room elsewhere.
func sharedMachines(p *Premises, _ *blueprint.Graph) []Finding {
	on := map[instance.ServerLocation][]string{}
	for _, s := range p.servers {
		if pool, _, ours := p.cloud.estate.ParseName(s.Name); ours && pool == estate.ControlPlanePool && p.cloud.marked(s.Tags) && s.Location != nil {
			at := *s.Location
			at.NodeID = "" // the place of the server on its machine
			on[at] = append(on[at], s.Name)
		}
	}
	var out []Finding
	for _, names := range on {
		if slices.Sort(names); len(names) > 1 {
			out = append(out, Finding{"control plane nodes " + strings.Join(names, " and "), "they run on one machine of Scaleway, so its failure stops them together",
				"bastide node replace ENV " + shell.Word(names[len(names)-1])})
		}
	}
	slices.SortFunc(out, func(a, b Finding) int { return strings.Compare(a.What, b.What) })
	return out
}

// missingSnapshot: nothing that runs needs it, and no node can be made again
// without it.
func missingSnapshot(p *Premises, _ *blueprint.Graph) []Finding {
	wanted := p.cloud.estate.Talos.Snapshot
	for _, s := range p.snapshots {
		if s.Name == wanted || s.ID == wanted {
			return nil
		}
	}
	if wanted == "" {
		return nil
	}
	return []Finding{{"snapshot " + wanted,
		fmt.Sprintf("%s has none: existing nodes keep running, but no new node can be created",
			p.cloud.Zone), "import the Talos disk again, or name another in talos.snapshot"}}
}

// idleMetal are servers of Elastic Metal that cost money and do not run Talos, as after an up that
// was interrupted.
func idleMetal(p *Premises, _ *blueprint.Graph) []Finding {
	disks := map[string]Item{}
	for _, it := range p.Inventory.Items {
		if it.Kind == blueprint.KindMetalDisk {
			disks[it.on] = it
		}
	}
	var out []Finding
	for _, it := range p.Inventory.Items {
		disk, written := disks[it.CloudID]
		if it.Kind != blueprint.KindMetalServer || it.Step == "" || !it.Settled || disk.Settled {
			continue
		}
		why := "no disk has a complete Talos"
		if written {
			why = "it waits in its rescue system"
		}
		out = append(out, Finding{called("server", it.Name, it.CloudID, it.Zone), why + ", so the node does not run",
			"if no up is running: bastide up ENV"})
	}
	return out
}
