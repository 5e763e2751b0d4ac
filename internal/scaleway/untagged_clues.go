package scaleway

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	domain "github.com/scaleway/scaleway-sdk-go/api/domain/v2beta1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

// follow goes along the attachments until they lead to nothing new.
func (s *search) follow() {
	for before := -1; before < len(s.found); {
		before = len(s.found)
		s.followServers()
		s.followNetwork()
		s.followBalancers()
	}
}

// attached notes that two resources belong together, so that each tells the name of the other.
func (s *search) attached(a, b string) {
	s.suspect(a, s.nameOf(b), "is attached to "+s.steps[b])
	s.suspect(b, s.nameOf(a), "is attached to "+s.steps[a])
}

func (s *search) followServers() {
	for _, server := range withOthers(s.f, s.f.servers) {
		if strings.HasSuffix(s.steps[server.ID], rescueSuffix) {
			continue
		}
		for _, n := range server.PrivateNics {
			if s.marked(n.Tags) {
				s.suspect(server.ID, nodeOf(stepOf(n.Tags)), "has the interface "+stepOf(n.Tags))
			}
		}
		for _, id := range publicIPs(server) {
			s.attached(id, server.ID)
		}

		node := s.nameOf(server.ID)
		for slot, v := range server.Volumes {
			switch {
			case v == nil:
			case s.steps[v.ID] == "" && !s.mayBeDiskOf(v.ID, server):
			case slot == "0":
				s.attached(v.ID, server.ID)
			case slot == "1" && s.hasSecondDisk(node):
				s.suspect(v.ID, node+"-ephemeral", "is the second disk of "+s.steps[server.ID])
			}
		}
	}
}

// mayBeDiskOf tells a node's own disk from a claim's volume that was renamed, and is attached in its place. A disk is
// created before its server. If it has had another server, only its name tells.
func (s *search) mayBeDiskOf(id string, server *instance.Server) bool {
	return slices.ContainsFunc(withOthers(s.f, s.f.volumes), func(v *block.Volume) bool {
		madeForIt := v.LastDetachedAt == nil && !orZero(v.CreatedAt).After(orZero(server.CreationDate))
		return v.ID == id && (madeForIt || s.isNode(strings.TrimSuffix(v.Name, "-ephemeral")))
	})
}

func (s *search) hasSecondDisk(node string) bool {
	pool, _, _ := s.estate.ParseName(node)
	return slices.ContainsFunc(s.estate.Nodes(), func(n estate.Node) bool { return n.Pool == pool && n.Ephemeral != nil })
}

func (s *search) followNetwork() {
	for _, ip := range s.f.addresses {
		network := s.f.networkOf(ip)
		if network == "" {
			continue
		}
		user := orZero(ip.Resource).ID
		s.attached(ip.ID, cmp.Or(s.owners[user], user))
		if step := s.steps[ip.ID]; step != "" {
			s.suspect(network, s.estate.Name, "has "+step)
		}
	}
	for _, n := range s.f.networks {
		if step := s.steps[n.ID]; step != "" && !s.sharesVPC(n) {
			s.suspect(n.VpcID, s.estate.Name, "has "+step)
		}
	}
	for _, g := range s.f.allGateways {
		if g.IPv4 != nil {
			s.attached(g.IPv4.ID, g.ID)
		}
		for _, n := range g.GatewayNetworks {
			if step := s.steps[n.PrivateNetworkID]; step != "" {
				s.suspect(g.ID, blueprint.GatewayName(s.estate.Name), "is attached to "+step)
			}
		}
	}
}

func (s *search) followBalancers() {
	_, edge, _ := strings.Cut(blueprint.EdgeAddressStep(s.estate), "/")
	for _, ip := range withOthers(s.f, s.f.edgeIPs) {
		balancer := orZero(ip.LBID)
		if s.nameOf(balancer) == s.estate.PublicAPIBalancer() || s.nameOf(ip.ID) == s.estate.PublicAPIBalancer() {
			s.attached(ip.ID, balancer)
		}
		if s.steps[ip.ID] == "" && s.steps[balancer] == "" && servesEdge(s.Cloud, s.f, ip) {
			s.suspect(ip.ID, edge, "is the address of the estate's hosts")
		}
	}
}

// servesEdge reports whether a record of the estate has an address, or the edge's load balancer. The cluster's load
// balancers have generated names, so the short timeout that the edge asks for tells it from the others.
func servesEdge(c *Cloud, f *found, ip *lb.IP) bool {
	ofEdge := func(b *lb.Backend) bool { return orZero(b.TimeoutConnect) == 2*time.Second }
	return slices.ContainsFunc(f.balancers, func(b *lb.LB) bool {
		return b.ID == orZero(ip.LBID) && slices.Contains(b.Tags, tagCloudController) &&
			slices.ContainsFunc(f.backends[b.ID], ofEdge)
	}) || slices.ContainsFunc(f.zones, func(z *zone) bool {
		return slices.ContainsFunc(z.records, func(r *domain.Record) bool { return r.Data == ip.IPAddress && c.ownRecord(r) })
	})
}

// byName is suspect for a weaker clue, which counts only if no other kind of clue has led to the step.
func (s *search) byName(id, name, clue string) {
	step := blueprint.ID(s.free[id].Kind, name)
	if !slices.ContainsFunc(s.found, func(u untagged) bool { return u.Step == step && u.clue != clue }) {
		s.suspect(id, name, clue)
	}
}

const hasItsName = "has its name"

func (s *search) isNode(name string) bool {
	_, _, is := s.estate.ParseName(name)
	return is
}

// recognize goes by names, for the steps to which no attachment leads.
func (s *search) recognize() {
	for _, g := range s.f.allGateways {
		if len(s.f.servers) > 0 && g.Name == blueprint.GatewayName(s.estate.Name) {
			s.byName(g.ID, g.Name, hasItsName)
		}
	}
	for _, b := range withOthers(s.f, s.f.balancers) {
		if s.steps[b.ID] == "" && b.Description == s.madeBy() {
			s.byName(b.ID, b.Name, hasItsName)
		}
	}
	for _, v := range withOthers(s.f, s.f.volumes) {
		if len(s.claimed) > 0 && isDetached(v) && s.isNode(strings.TrimSuffix(v.Name, "-ephemeral")) {
			s.byName(v.ID, v.Name, hasItsName)
		}
	}
	for _, server := range withOthers(s.f, s.f.servers) {
		if s.steps[server.ID] == "" && s.isNode(server.Name) && s.madeGroup(orZero(server.SecurityGroup).ID) {
			s.byName(server.ID, server.Name, hasItsName)
		}
	}
	s.recognizeMetal()
}

func (s *search) recognizeMetal() {
	for _, m := range s.f.metal {
		if s.steps[m.ID] == "" && s.isNode(m.Name) {
			s.byName(m.ID, m.Name, hasItsName)
		}
	}
	for _, m := range s.f.metal {
		if s.steps[m.ID] != "" || m.Description != s.madeBy() || strings.HasSuffix(m.Name, ".cancelled") {
			continue
		}
		for _, n := range s.estate.Nodes() {
			if isMetal(n) {
				s.byName(m.ID, n.Name, "was ordered for the estate")
			}
		}
	}
}

func (c *Cloud) madeBy() string { return "made by bastide for the estate " + c.estate.Name }

// madeGroup reports whether a security group is the estate's, or was created for it.
func (s *search) madeGroup(id string) bool {
	return slices.ContainsFunc(withOthers(s.f, s.f.groups), func(g *instance.SecurityGroup) bool {
		return g.ID == id && (s.marked(g.Tags) || g.Description == s.madeBy())
	})
}

// groups finds those of the estate's servers.
func (s *search) groups() {
	for _, server := range withOthers(s.f, s.f.servers) {
		member := s.steps[server.ID]
		ids := []string{orZero(server.PlacementGroup).ID}
		if id := orZero(server.SecurityGroup).ID; s.madeGroup(id) { // each server has one, so that alone says nothing
			ids = append(ids, id)
		}
		for _, id := range ids {
			if it, free := s.free[id]; free && member != "" {
				s.found = append(s.found, untagged{Item: it, member: member, clue: "has " + member})
			}
		}
	}
}
