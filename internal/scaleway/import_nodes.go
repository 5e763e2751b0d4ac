package scaleway

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
)

// nicOf is the ID of a server's interface in the private network, if it has one.
func (m *matcher) nicOf(s *instance.Server) string {
	for _, n := range s.PrivateNics {
		if n.PrivateNetworkID == m.network.ID {
			return n.ID
		}
	}
	return ""
}

func (m *matcher) matchNodes(ctx context.Context) error {
	for _, n := range m.estate.Nodes() {
		s, err := choose(m, blueprint.ID(blueprint.KindServer, n.Name), "it has the node's name",
			func(s *instance.Server) bool { return s.Name == n.Name && m.nicOf(s) != "" })
		if err != nil {
			return err
		}
		if s == nil {
			return m.noServer(n)
		}
		m.matchNIC(n.Name, s)
		if err := cmp.Or(m.matchAddress(n.Name, m.nicOf(s)), m.matchVolumes(n, s), m.checkServer(ctx, s)); err != nil {
			return err
		}
	}
	return nil
}

// matchNIC lets a server's interface get tags too. It can outlive the server, and up frees the node's address only
// from an interface that has them.
func (m *matcher) matchNIC(node string, s *instance.Server) {
	i := slices.IndexFunc(m.Matches, func(match Match) bool { return match.ID == s.ID })
	for _, nic := range s.PrivateNics {
		if i >= 0 && nic.ID == m.nicOf(s) {
			tags := blueprint.Tags(m.estate.Name, blueprint.Step{ID: blueprint.ID(blueprint.KindPrivateNIC, node)})
			m.Matches[i].nic = &instance.PrivateNIC{ID: nic.ID, Tags: withTags(nic.Tags, tags...)}
		}
	}
}

func (m *matcher) noServer(n estate.Node) error {
	var names []string
	for _, s := range entries[instance.Server](m) {
		if m.nicOf(s) != "" {
			names = append(names, s.Name)
		}
	}
	slices.Sort(names)
	return outcome.Refuse("found no server for the node "+n.Name, "the private network has "+cmp.Or(strings.Join(names, ", "), "none"),
		fmt.Sprintf("write the names of the nodes as `names: [NAME, ...]` under %s, with their count and zones; "+
			"if a server has another name than its node, add --match server/NAME=ID", n.Section()))
}

// checkServer refuses a server that import cannot read, or that up could not start again.
func (m *matcher) checkServer(ctx context.Context, s *instance.Server) error {
	if s.State != running {
		return outcome.Refuse(fmt.Sprintf("the server %s is %s", s.Name, s.State), "import reads each node before it takes anything",
			advice.Sayf("start it: %s",
				advice.Command{"scw", "instance", "server", "start", s.ID, "zone=" + string(s.Zone), "--wait"}))
	}
	err := m.in(s.Zone).checkUserData(ctx, s.Name, s.ID)
	if has, ok := err.(*outcome.Error); ok && has.Code == outcome.Failed {
		return outcome.Refuse("bastide could not start the server "+s.Name+" again", has.Why, has.Do)
	}
	if err != nil {
		return m.CannotTell("could not read the user data of "+s.Name, err)
	}
	return nil
}

// matchVolumes takes the volume that a server boots from, and the one for EPHEMERAL. Those of the storage
// driver stay the cluster's.
func (m *matcher) matchVolumes(n estate.Node, s *instance.Server) error {
	var disks []*block.Volume
	for _, slot := range slices.Sorted(maps.Keys(s.Volumes)) {
		v := entryOf[block.Volume](m, orZero(s.Volumes[slot]).ID)
		switch {
		case v == nil:
			return outcome.Refuse("the server "+s.Name+" has a volume that is not block storage", "the file can describe only that",
				"replace the node with one on block storage first")
		case slot != "0" && byDriver(v.Name, v.Tags, claimName):
			m.leave(v, "the cluster's storage driver created it")
		default:
			disks = append(disks, v)
		}
	}
	what, why := "the file does not describe the volumes of "+s.Name, fmt.Sprintf("it has %d besides those of the storage driver", len(disks))
	switch {
	case len(disks) == 0 || len(disks) > 2:
		return outcome.Refuse(what, why, "leave it one to boot from, and at most one for EPHEMERAL")
	case len(disks) == 1 && n.Ephemeral != nil:
		return outcome.Refuse(what, why, "remove ephemeral under "+n.Section())
	case len(disks) == 2 && n.Ephemeral == nil:
		return outcome.Refuse(what, why, fmt.Sprintf("if the second one holds EPHEMERAL, write `ephemeral: {size: %s, iops: %d}` under %s; otherwise detach it",
			estate.Size(disks[1].Size), iopsOf(disks[1]), n.Section()))
	}
	step, _ := m.graph.Step(m.steps[s.ID])
	for i, volume := range step.Spec.(blueprint.Server).Volumes {
		if err := m.take(volume, disks[i], n.Name+" uses it"); err != nil {
			return err
		}
	}
	return nil
}

// matchGroups takes a security group or placement group if all its servers want the same group of the file. up
// moves the nodes out of any other.
func (m *matcher) matchGroups(context.Context) error {
	wanted := map[string][]string{} // for each server of a group, the step that it wants; empty if it is no node
	for _, s := range entries[instance.Server](m) {
		step, _ := m.graph.Step(m.steps[s.ID])
		want, _ := step.Spec.(blueprint.Server)
		security, placement := orZero(s.SecurityGroup).ID, orZero(s.PlacementGroup).ID
		wanted[security] = append(wanted[security], want.SecurityGroup)
		wanted[placement] = append(wanted[placement], want.PlacementGroup)
	}
	for _, r := range m.all {
		steps := slices.Compact(wanted[r.ID])
		if cmp.Or(steps...) == "" || ofSomeEstate(r.tags) {
			continue
		}
		_, has := m.owned(steps[0])
		has = has || slices.ContainsFunc(m.Matches, func(other Match) bool { return other.Step == steps[0] })
		if g, _ := r.entry.(*instance.SecurityGroup); len(steps) > 1 || has || orZero(g).ProjectDefault {
			m.leave(r.entry, "it is no group of the file; up moves the nodes out of it")
		} else if err := m.take(steps[0], r.entry, "only these nodes use it"); err != nil {
			return err
		}
	}
	return nil
}
