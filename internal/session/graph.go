package session

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/edge"
	"bastide/internal/estate"
	"bastide/internal/image/factory"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// Draft is the graph of a file alone, as if nothing existed.
func Draft(e *estate.Estate) (*blueprint.Graph, error) { return build(e, nil) }

func build(e *estate.Estate, booked map[string]netip.Addr) (*blueprint.Graph, error) {
	g, err := blueprint.Build(e, booked, e.ProjectKeys())
	if err != nil {
		return nil, outcome.Refuse("cannot plan the estate", err.Error(), "change the file").Because(err)
	}
	return g, nil
}

// Around begins a survey: it builds the graph of the file around what exists at Scaleway. Live is empty.
func (s *Session) Around(inv *scaleway.Inventory, r Request) (_ *Survey, err error) {
	if err := s.checkRange(inv); err != nil {
		return nil, err
	}
	s.NoteDoor(inv)

	e := s.Estate.With(estate.Roster{Placed: inv.Placed(r.Replace), Types: inv.Types(r.Replace), Unlisted: inv.Unlisted,
		Expires: r.Expires, Fenced: inv.Fenced(), DumpedEngine: inv.DumpedEngine})
	inherited := Unmentioned(s)
	settings := slices.DeleteFunc(slices.Clone(inherited), func(thing estate.Inherited) bool { return !thing.IsSetting() })
	e = estate.Without(e, settings).Reading(s.Values.Value)
	e.Kubernetes.OIDC = cmp.Or(s.inUse.oidc.Load(), e.Kubernetes.OIDC)
	e.Kubernetes.Version = cmp.Or(r.Kubernetes, e.Kubernetes.Version)
	v := &Survey{Estate: e, Request: r, Inventory: inv, Images: s.ImageLayer(e), Inherited: inherited}
	v.lookup = edge.LookupFor(s.Getenv("SCW_API_URL"))
	v.hostMemory = s.hostMemory
	v.Simulated = s.Simulated()
	if f, err := factory.New(v.Images.Factory); err == nil { // commands that ask the Factory report a wrong address
		e.Registry = f.Registry()
	}
	for _, n := range e.ExtraNodes() {
		if server, _ := inv.Node(n.Name); r.Extra == nil && server != "" || r.Extra != nil && r.Extra(inv, n) {
			e.Extras = append(e.Extras, n.Name)
		}
	}
	e.Leaving = inv.Leaving(e)
	e.Door = blueprint.DoorOf(e, inv.Booked())
	if err := checkProcessors(e); err != nil {
		return nil, err
	}
	if s.cloud != nil {
		v.Cloud = s.cloud.For(e)
	}
	v.Graph, err = build(e, inv.Booked())
	return v, err
}

// checkNames refuses a file that has lost names of nodes: up would create others in their place.
func (s *Session) checkNames(inv *scaleway.Inventory) error {
	if lost := inv.Unnamed(); len(lost) > 0 {
		return outcome.Refuse("the file does not name "+strings.Join(lost, ", "), "they are nodes of the estate, and a node cannot change its name",
			"write them into names of controlPlane or of their pool again; to remove a node, put its name last and lower count")
	}
	return nil
}

// checkImported refuses an estate whose import was interrupted.
func (s *Session) checkImported(inv *scaleway.Inventory) error {
	if inv.Importing {
		return outcome.Refuse("the import of "+s.Estate.Name+" is not finished",
			"some resources still lack their tags, and up would create them again",
			advice.Sayf("run `%s`", advice.Bastide("import", advice.Env)))
	}
	return nil
}

// checkProcessors refuses types with another processor than the nodes that exist, if all new nodes get the
// disk of one snapshot.
func checkProcessors(e *estate.Estate) error {
	for _, n := range e.Nodes() {
		if n.NextType != "" && e.Talos.Snapshot != "" {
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
