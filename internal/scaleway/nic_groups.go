package scaleway

import (
	"context"
	"fmt"
	"slices"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	instancev2 "github.com/scaleway/scaleway-sdk-go/api/instance/v2alpha1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// NICGroup is the security group of a private interface. bastide sets none, and leaves a person's alone.
type NICGroup struct {
	ID     string // empty if the interface has none, or if that is unknown
	Unread string // why it is unknown
	nic    string
}

// Describe says what may filter the private traffic of a node. It is empty if nothing does.
func (g NICGroup) Describe(node string) string {
	switch {
	case g.Unread != "":
		return "the security groups of private interfaces are unknown: " + g.Unread
	case g.ID != "":
		return fmt.Sprintf("the private interface of %s has the security group %s", node, g.ID)
	}
	return ""
}

// Advice says what a person can do about that.
func (g NICGroup) Advice() advice.Advice {
	if g.Unread != "" {
		return advice.Say("if a node does not answer, look at its Private Network interface in the Scaleway console")
	}
	return advice.Say("if a node does not answer, take the group off the interface in the Scaleway console")
}

// findNICGroups reads the groups of the interfaces of one zone's servers. Only an alpha API has them, so its failure
// is noted and stops no command.
func findNICGroups(ctx context.Context, c *Cloud, servers []*instance.Server) ([]NICGroup, error) {
	var nics []instance.PrivateNIC
	var networks []string
	for _, s := range servers {
		for _, n := range s.PrivateNics {
			nics = append(nics, instance.PrivateNIC{ID: n.ID, ServerID: s.ID})
			networks = append(networks, n.PrivateNetworkID)
		}
	}
	if len(nics) == 0 {
		return nil, nil
	}
	slices.Sort(networks)
	listed, failure := c.resources().ListInterfaces(ctx, slices.Compact(networks))
	return api.Each(ctx, nics, func(ctx context.Context, n instance.PrivateNIC) (NICGroup, error) {
		group := NICGroup{nic: n.ID}
		err := failure
		if err == nil {
			group.ID, err = groupOfNIC(ctx, c, n, listed)
		}
		if err != nil {
			group.Unread = reasonOf(err)
		}
		return group, ctx.Err()
	})
}

// groupOfNIC asks for the server if the listing does not tell: the SDK has the field there.
func groupOfNIC(ctx context.Context, c *Cloud, nic instance.PrivateNIC, listed []*resources.ListedNIC) (string, error) {
	for _, n := range listed {
		if n.ID == nic.ID && n.Group != nil {
			return *n.Group, nil
		}
	}
	s, err := c.nics.GetServer(&instancev2.GetServerRequest{Zone: c.Zone, ServerID: nic.ServerID}, scw.WithContext(ctx))
	if err != nil {
		return "", err
	}
	for _, n := range s.PrivateNetworkInterfaces {
		if n != nil && n.ID == nic.ID {
			return n.SecurityGroupID, nil
		}
	}
	return "", fmt.Errorf("the server %s does not show its interface", nic.ServerID)
}

// NICGroup returns the group of a node's interface in the estate's private network.
func (inv *Inventory) NICGroup(node string) NICGroup {
	step := blueprint.ID(blueprint.KindPrivateNIC, node)
	for _, it := range inv.Items {
		if it.Step == step && !it.Second {
			return it.group
		}
	}
	return NICGroup{}
}

// nicGroupLines tell a person of the groups.
func nicGroupLines(items []Item) (lines []string) {
	for _, it := range items {
		what := it.group.Describe(it.Name)
		line := what + "; " + it.group.Advice().Text
		if what != "" && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return lines
}

// unreadNICGroups says why a group is unknown. It is empty if all were read.
func unreadNICGroups(items []Item) string {
	for _, it := range items {
		if it.group.Unread != "" {
			return it.group.Unread
		}
	}
	return ""
}

// filteredInterfaces is doctor's check for the groups.
func filteredInterfaces(p *Premises, _ *blueprint.Graph) (out []problem.Problem) {
	for _, it := range p.Inventory.Items {
		if it.group.ID != "" {
			out = append(out, finding(called("private interface of", it.Name, it.CloudID, it.Zone),
				"the security group "+it.group.ID+" filters its traffic, and stops automatic repairs",
				it.group.Advice()))
		}
	}
	return out
}
