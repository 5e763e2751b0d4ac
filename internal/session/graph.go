package session

import (
	"fmt"
	"net/netip"
	"strings"

	"bastide/internal/blueprint"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/scaleway"
)

// graph builds the graph of the file around what exists at Scaleway. inv is nil if that is not
// known.
func (s *Session) graph(inv *scaleway.Inventory) (*blueprint.Graph, error) {
	var booked map[string]netip.Addr
	if inv != nil {
		if err := s.checkRange(inv); err != nil {
			return nil, err
		}
		booked = inv.Booked()
		s.Estate.Placed, s.Estate.Types = inv.Placed(s.config.Replace), inv.Types(s.config.Replace)
		s.Estate.Extras = s.extras(inv)
		s.Estate.PlainDisk, s.Estate.Registry = inv.PlainDisk(s.Estate.Talos), s.installerRegistry()
		s.Estate.Leaving = inv.Leaving(s.Estate)
		if err := s.checkProcessors(); err != nil {
			return nil, err
		}
	}
	g, err := blueprint.Build(s.Estate, booked, s.Estate.Admin.PublicKeys)
	if err != nil {
		return nil, outcome.Refuse("cannot plan the estate", err.Error(), "change the file").Because(err)
	}
	if s.recovery != nil {
		g.Restore(s.recovery.Snapshot)
	}
	if s.config.Upgrade && inv != nil && inv.HasServers() {
		g.Upgrade(s.Estate)
	}
	return g, nil
}

// checkNames refuses a file that has lost names of nodes: up would create others in their place.
func (s *Session) checkNames(inv *scaleway.Inventory) error {
	if lost := inv.Unnamed(); len(lost) > 0 {
		return outcome.Refuse("the file does not name "+strings.Join(lost, ", "), "they are nodes of the estate, and a node cannot change its name",
			"write them into names of controlPlane or of their pool again; to remove a node, put its name last and lower count")
	}
	return nil
}

// checkProcessors refuses types with another processor than the nodes that exist, if all new nodes get the
// disk of one snapshot.
func (s *Session) checkProcessors() error {
	for _, n := range s.Estate.Nodes() {
		if n.NextType != "" && s.Estate.Talos.Snapshot != "" {
			return outcome.Refuse(fmt.Sprintf("%s is a %s and cannot become a %s", n.Name, n.Type, n.NextType),
				"their processors differ, and talos.snapshot is a disk for one of them",
				fmt.Sprintf("remove talos.snapshot from the file, and bastide builds an image for each; or write type: %s again", n.Type))
		}
	}
	return nil
}

// checkRange refuses another network.mode or network.cidr than that of the live estate.
func (s *Session) checkRange(inv *scaleway.Inventory) error {
	for _, it := range inv.Items {
		if was, now := s.modeOf(it), s.Estate.Network.Mode; was != "" && now != "" && was != now {
			return outcome.Refuse(fmt.Sprintf("network.mode is %s and cannot change to %s", was, s.Estate.Network.Mode),
				"every node and certificate has addresses of the old network",
				fmt.Sprintf("write mode: %s in the file again; for the other mode, create a new estate with another name", was))
		}
		live, ok := it.Spec.(blueprint.PrivateNetwork)
		if !ok || it.Step == "" || live.CIDR == s.Estate.Network.CIDR.Prefix {
			continue
		}
		return outcome.Refuse(fmt.Sprintf("network.cidr is %s and cannot change to %s", live.CIDR, s.Estate.Network.CIDR),
			"Scaleway cannot change the range of a private network",
			fmt.Sprintf("write cidr: %s in the file again; for another range, create a new estate with another name", live.CIDR))
	}
	return nil
}

// modeOf is the network.mode for which a resource was made, if it tells.
func (s *Session) modeOf(it scaleway.Item) string {
	step, _, _ := strings.Cut(it.Step, "_") // the zone follows, if it is not the home
	switch step {
	case blueprint.ID(blueprint.KindPrivateNetwork, s.Estate.Name):
		return estate.ModePrivate
	case blueprint.ID(blueprint.KindSecurityGroup, s.Estate.Name+"-"+estate.ControlPlanePool):
		return estate.ModePublic
	}
	return ""
}
