package scaleway

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"

	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
)

// matcher gives resources of the project to the steps of a graph.
type matcher struct {
	*Cloud
	Import
	all     []Resource
	graph   *blueprint.Graph
	chosen  map[string]string // by the user, and not used yet
	steps   map[string]string // by ID
	network *vpc.PrivateNetwork
}

func (m *matcher) matchNetwork(context.Context) (err error) {
	cidr := m.estate.Network.CIDR.Prefix
	named := m.estate.Network.VPC
	m.network, err = choose(m, blueprint.ID(blueprint.KindPrivateNetwork, m.estate.Name), "it has the range of network.cidr",
		func(n *vpc.PrivateNetwork) bool {
			return refs{}.networkSpec(n).CIDR == cidr && (named == "" || n.VpcID == named)
		})
	if err != nil {
		return err
	}
	if err := m.checkNamedVPC(); err != nil {
		return err
	}
	if m.network == nil {
		why := "the project has none"
		for _, n := range entries[vpc.PrivateNetwork](m) {
			why += fmt.Sprintf("; %s has %s", n.Name, refs{}.networkSpec(n).CIDR)
		}
		return outcome.Refuse("found no private network with the range "+cidr.String(), why, "write the range of the cluster's network into network.cidr")
	}
	network := &m.Matches[0]
	network.tags = slices.DeleteFunc(network.tags, func(tag string) bool { return tag == tagImporting })
	v := entryOf[vpc.VPC](m, m.network.VpcID)
	shared := v == nil || v.IsDefault || slices.Contains(network.tags, tagSharedVPC) || slices.ContainsFunc(entries[vpc.PrivateNetwork](m),
		func(n *vpc.PrivateNetwork) bool { return n.VpcID == v.ID && n != m.network })
	if named == "" && (!shared || (v != nil && m.marked(v.Tags))) {
		return m.take(blueprint.ID(blueprint.KindVPC, m.estate.Name), v, "it holds only the private network")
	}
	if named != "" {
		network.tags = withTags(network.tags, tagJoinedVPC)
	}
	if network.tags = withTags(network.tags, tagSharedVPC); v != nil {
		why := "it is the project's default, or holds other networks too"
		if named != "" {
			why = "network.vpc names it"
		}
		m.leave(v, why)
	}
	return nil
}

// checkNamedVPC refuses a network.vpc that is unsuitable, or does not hold the cluster's private network.
func (m *matcher) checkNamedVPC() error {
	named := m.estate.Network.VPC
	if named == "" {
		return nil
	}

	host := hostVPC{file: m.estate, vpc: entryOf[vpc.VPC](m, named)}
	if err := host.check(); err != nil {
		return err
	}
	if m.network == nil || m.network.VpcID != named {
		return host.refuse("it does not hold the cluster's private network, with the range "+m.estate.Network.CIDR.String(),
			"correct network.cidr or network.vpc, or remove network.vpc")
	}
	return nil
}

// addressesOf are those that an interface, a gateway's attachment or a load balancer has in the private network.
func (m *matcher) addressesOf(holder string) []*ipam.IP {
	f := found{networks: []*vpc.PrivateNetwork{m.network}}
	return slices.DeleteFunc(entries[ipam.IP](m), func(ip *ipam.IP) bool {
		return ip.Resource == nil || ip.Resource.ID != holder || f.networkOf(ip) != m.network.ID
	})
}

func (m *matcher) matchAddress(name, holder string) error {
	all := m.addressesOf(holder)
	if len(all) != 1 {
		return outcome.Refuse(fmt.Sprintf("%s has %d IPv4 addresses in the private network %s", name, len(all), m.network.Name),
			"bastide knows it by exactly one", "check network.cidr and --match")
	}
	return m.take(blueprint.ID(blueprint.KindAddress, name), all[0], name+" uses it")
}

func (m *matcher) matchGateway(context.Context) error {
	attachment := func(g *vpcgw.Gateway) string {
		for _, n := range g.GatewayNetworks {
			if n != nil && n.PrivateNetworkID == m.network.ID {
				return n.ID
			}
		}
		return ""
	}
	g, err := choose(m, m.gatewayStep(blueprint.KindGateway), "it is in the private network", func(g *vpcgw.Gateway) bool { return attachment(g) != "" })
	switch {
	case err != nil:
		return err
	case g == nil || g.IPv4 == nil || entryOf[vpcgw.IP](m, g.IPv4.ID) == nil:
		return outcome.Refuse(fmt.Sprintf("the private network %s has no gateway in %s", m.network.Name, m.Zone), "bastide reaches the nodes through it",
			"write the gateway's zone into scaleway.zones, or attach a gateway")
	case len(g.GatewayNetworks) > 1 && !m.marked(g.Tags):
		return outcome.Refuse("the gateway "+g.Name+" serves other private networks too", "up would decide who may use its bastion, and destroy would delete it",
			"give the other networks a gateway of their own")
	case !g.BastionEnabled:
		return outcome.Refuse("the bastion of the gateway "+g.Name+" is off", "import reads the nodes through it before it takes anything",
			"open it for the ranges of admin.cidrs: in the console, or with bastion_enabled and allowed_ip_ranges in OpenTofu")
	}
	return cmp.Or(m.take(m.gatewayStep(blueprint.KindGatewayIP), entryOf[vpcgw.IP](m, g.IPv4.ID), "the gateway uses it"),
		m.matchAddress(blueprint.GatewayName(m.estate.Name), attachment(g)))
}

func (m *matcher) matchBalancer(ctx context.Context) error {
	serves, other := map[*lb.LB]bool{}, map[*lb.LB]*lb.Frontend{}
	for _, b := range entries[lb.LB](m) {
		if len(m.addressesOf(b.ID)) == 0 || slices.Contains(b.Tags, tagCloudController) {
			continue
		}
		frontends, err := m.resources().ListFrontends(ctx, b.ID)
		if err != nil {
			return err
		}
		serves[b] = slices.ContainsFunc(frontends, func(f *lb.Frontend) bool { return f.InboundPort == blueprint.APIPort })
		for _, f := range frontends {
			if !slices.Contains([]int32{blueprint.APIPort, blueprint.TalosPort, blueprint.TrustPort}, f.InboundPort) {
				other[b] = f
			}
		}
	}
	name, port := m.estate.Name+"-api", fmt.Sprintf("serves port %d in the private network", blueprint.APIPort)
	b, err := choose(m, blueprint.ID(blueprint.KindLoadBalancer, name), "it "+port, func(b *lb.LB) bool { return serves[b] })
	if err != nil {
		return err
	}
	if !serves[b] {
		return outcome.Refuse(fmt.Sprintf("found no load balancer in %s that %s", m.Zone, port), "the nodes of a private estate find the Kubernetes API there",
			"put a private load balancer before the control plane, and make its address the cluster endpoint")
	}
	if f := other[b]; f != nil && !m.marked(b.Tags) {
		return outcome.Refuse(fmt.Sprintf("the load balancer %s also serves port %d", b.Name, f.InboundPort),
			"the nodes' new firewall could cut that traffic, and destroy would delete it", "move the frontend "+f.Name+" and its backend to another load balancer")
	}
	return m.matchAddress(name, b.ID)
}

// matchPostgres takes the instance and none of its users: bastide cannot know their passwords, and would set new ones.
func (m *matcher) matchPostgres(ctx context.Context) error {
	want := m.estate.Services.Postgres
	if want == nil {
		return nil
	}
	i, err := choose(m, blueprint.ID(blueprint.KindPostgres, blueprint.PostgresName(m.estate.Name)), "it is in the private network",
		func(i *rdb.Instance) bool { inside, _ := within(i, m.network.ID); return inside != nil })
	if err != nil || i == nil || m.marked(i.Tags) {
		return err
	}
	if _, outside := within(i, m.network.ID); len(outside) > 0 {
		return outcome.Refuse("the database instance "+i.Name+" has an endpoint outside the private network", "up would delete it, and its clients would lose the database",
			"delete that endpoint first, or remove services.postgres from the file")
	}
	users, err := m.resources().ListDatabaseUsers(ctx, i.ID)
	for _, u := range users {
		if _, named := m.graph.Step(blueprint.ID(blueprint.KindPostgresUser, u.Name)); named {
			return outcome.Refuse("up would change the password of the database user "+u.Name, "bastide sets the password of each user in the file, and leaves all others alone",
				"name only new users in services.postgres, such as `users: [{name: bastide, privileges: {}}]`")
		}
		m.LeftAlone = append(m.LeftAlone, Resource{Kind: blueprint.KindPostgresUser, Name: u.Name, ID: i.ID, Why: "it keeps its password and its rights"})
	}
	return err
}

// matchServices takes what has a name that exists only once, and the edge's address.
func (m *matcher) matchServices(context.Context) error {
	var idle []Resource
	for _, r := range m.all {
		step, named := m.graph.Step(blueprint.ID(r.Kind, r.Name))
		if named && slices.Contains([]blueprint.Kind{blueprint.KindBucket, blueprint.KindRegistry, blueprint.KindSecret}, r.Kind) {
			if err := m.take(step.ID, r.entry, "the file names it"); err != nil {
				return err
			}
		}
		if r.Kind == blueprint.KindEdgeIP && !ofSomeEstate(r.tags) {
			idle = append(idle, r)
		}
	}
	edge, wanted := m.graph.Step(blueprint.ID(blueprint.KindEdgeIP, m.estate.Name+"-edge"))
	if !wanted {
		return nil
	}
	if _, has := m.owned(edge.ID); !has && m.chosen[edge.ID] == "" && len(idle) > 0 {
		return outcome.Refuse("nothing shows which address is the edge's", "the project has "+listOf(idle),
			fmt.Sprintf("name it with --match %s=ID; for a new one, write %s as the ID", edge.ID, None))
	}
	return errOf(choose(m, edge.ID, "", func(*lb.IP) bool { return false }))
}
