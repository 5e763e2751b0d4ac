package scaleway

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"

	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"
)

// The VPC of network.vpc is never an item of the inventory, so nothing changes, deletes or exports it. It is read only
// while the estate has no private network, so that its owners cannot block a repair.

// tagJoinedVPC marks a private network that network.vpc has put into an existing VPC. An imported network can be in a
// shared VPC without that field.
const tagJoinedVPC = "bastide:joined-vpc"

// RefuseDroppedVPC refuses a file that has lost its network.vpc. The estate would stay in that VPC, but the rules that
// protect its neighbours would no longer be checked.
func (inv *Inventory) RefuseDroppedVPC() error {
	if inv.listings == nil {
		return nil
	}

	for _, n := range inv.listings.networks {
		if slices.Contains(n.Tags, blueprint.TagEstate+inv.estate) && slices.Contains(n.Tags, tagJoinedVPC) {
			return outcome.Refuse(fmt.Sprintf("network.vpc is %s and cannot be removed", n.VpcID),
				"Scaleway cannot move a private network to another VPC", "write vpc: "+n.VpcID+" under network again")
		}
	}
	return nil
}

// RefuseOtherVPC refuses a network.vpc that is not the VPC in which the estate began.
func (inv *Inventory) RefuseOtherVPC() error {
	want := inv.file.Network.VPC
	if want == "" {
		return nil
	}

	const why = "Scaleway cannot move a private network to another VPC"
	const otherwise = "; for another VPC, create a new estate with another name"
	ours := func(tags []string) bool { return slices.Contains(tags, blueprint.TagEstate+inv.estate) }

	joined := false
	for _, n := range inv.listings.networks {
		if !ours(n.Tags) || !slices.Contains(n.Tags, tagSharedVPC) {
			continue
		}
		if n.VpcID != want {
			return outcome.Refuse(fmt.Sprintf("network.vpc is %s and cannot change to %s", n.VpcID, want), why,
				"write vpc: "+n.VpcID+" in the file again"+otherwise)
		}
		joined = true
	}

	ownsVPC := slices.ContainsFunc(inv.listings.vpcs, func(v *vpc.VPC) bool { return ours(v.Tags) })
	elsewhere := slices.ContainsFunc(inv.listings.networks, func(n *vpc.PrivateNetwork) bool {
		return ours(n.Tags) && n.VpcID != want
	})
	if !joined && (ownsVPC || elsewhere) {
		return outcome.Refuse(inv.estate+" was created without network.vpc", why, "remove the line"+otherwise)
	}
	return nil
}

// CheckVPC refuses a network.vpc in which the estate's private network should not be created, and returns warnings. If
// the estate has servers, the creation is a repair, and the neighbours are not checked.
func CheckVPC(ctx context.Context, c *Cloud, inv *Inventory) (warnings []string, err error) {
	all, err := c.resources().ListVPCs(ctx, nil)
	if err != nil {
		return nil, err
	}

	host := hostVPC{file: c.estate}
	if i := slices.IndexFunc(all, func(v *vpc.VPC) bool { return v.ID == c.estate.Network.VPC }); i >= 0 {
		host.vpc = all[i]
	}
	if err := host.check(); err != nil || inv.HasServers() {
		return nil, err
	}

	if err := host.checkNetworks(inv.listings.networks); err != nil {
		return nil, err
	}

	routes, err := c.resources().ListRoutes(ctx, host.vpc.ID)
	if err != nil {
		return nil, err
	}
	return host.checkRoutes(routes)
}

// hostVPC judges the VPC that a file names.
type hostVPC struct {
	file *estate.Estate
	vpc  *vpc.VPC // nil if the project has no such VPC in the region
}

func (h hostVPC) refuse(why, do string) error {
	return outcome.Refuse(h.file.Name+" cannot join the VPC "+h.file.Network.VPC, why, do)
}

// check refuses a VPC that is missing, belongs to an estate, or does not route.
func (h hostVPC) check() error {
	place := h.file.Scaleway
	switch {
	case h.vpc == nil:
		return h.refuse(fmt.Sprintf("the project %s has no such VPC in %s", place.Project, place.Region),
			"write the ID of a VPC of that project and region into network.vpc, or remove the line to get a new VPC")
	case ofSomeEstate(h.vpc.Tags):
		return h.refuse("it has the tags of an estate, whose destroy would try to delete it",
			"write the ID of a VPC that bastide does not manage into network.vpc, or remove the line")
	case !h.vpc.RoutingEnabled:
		return h.refuse("its routing is off, so its private networks cannot reach each other",
			"enable routing in Scaleway's console, which cannot be undone, or name another VPC")
	}
	return nil
}

// checkNetworks refuses private networks of the VPC that the estate's would clash with or disturb.
func (h hostVPC) checkNetworks(all []*vpc.PrivateNetwork) error {
	for _, n := range all {
		if n.VpcID != h.vpc.ID {
			continue
		}

		name := fmt.Sprintf("the private network %s (%s)", n.Name, n.ID)
		if n.Name == blueprint.NetworkName(h.file.Name) {
			return h.refuse(name+" has the name that the estate's would get, so internal DNS names would be ambiguous",
				"give the estate another name; if that network runs this cluster already, import it")
		}
		if n.DefaultRoutePropagationEnabled {
			return h.refuse(name+" accepts all default routes of the VPC, so its traffic could move to the estate's gateway",
				"let that network accept only its own default route, or name another VPC")
		}

		taken := refs{}.networkSpec(n).CIDR
		for _, own := range h.ranges() {
			if own.Overlaps(taken) {
				return h.refuseOverlap(own, taken, name)
			}
		}
	}
	return nil
}

// checkRoutes refuses routes to addresses of the estate's ranges, and a default route that the nodes would get beside
// their gateway's. It only warns of a wider route, such as a VPN's to 10.0.0.0/8, because that does not show which
// addresses are in use.
func (h hostVPC) checkRoutes(all []*vpc.RouteWithNexthop) (warnings []string, err error) {
	for _, r := range all {
		to, ok := prefix(r.Route.Destination)
		if peering := r.Route.NexthopVpcConnectorID; ok && to.Bits() == 0 && to.Addr().Is4() && orZero(peering) != "" {
			return nil, h.refuse(fmt.Sprintf("it has a route to %s through the peering connector %s, which Scaleway sends "+
				"to every private network, so the nodes' traffic could leave through the peer", to, *peering),
				"replace that route by routes to the peer's own ranges, or name another VPC")
		}
		if !ok || to.Bits() == 0 {
			continue
		}

		for _, own := range h.ranges() {
			switch {
			case !own.Overlaps(to):
			case to.Bits() >= own.Bits():
				return nil, h.refuseOverlap(own, to, "a route of the VPC")
			default:
				warnings = append(warnings, fmt.Sprintf("the VPC's route to %s includes %s (%s); "+
					"the cluster will not reach hosts behind that route that have such addresses", to, own.field, own.Prefix))
			}
		}
	}
	return warnings, nil
}

// fileRange is an address range of the file.
type fileRange struct {
	netip.Prefix
	field string
}

func (h hostVPC) ranges() []fileRange {
	n := h.file.Network
	return []fileRange{
		{n.CIDR.Prefix, "network.cidr"}, {n.Pods.Prefix, "network.pods"}, {n.Services.Prefix, "network.services"},
	}
}

func (h hostVPC) refuseOverlap(own fileRange, taken netip.Prefix, holder string) error {
	return h.refuse(fmt.Sprintf("%s (%s) overlaps %s of %s", own.field, own.Prefix, taken, holder),
		"write a range into "+own.field+" that no network or route of the VPC uses")
}
