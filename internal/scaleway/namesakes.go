package scaleway

import (
	"context"
	"slices"
	"strings"
	"sync"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Namesakes are the estates of the same name in the project's other regions, as a rebuild leaves one. They share the
// estate's SSH keys, because a project can have each key only once.
type Namesakes struct {
	Homes  []string // the first zone of each
	Silent []string // zones that did not answer
}

// Possible says that there is one, or may be.
func (n Namesakes) Possible() bool { return len(n.Homes)+len(n.Silent) > 0 }

// FindNamesakes asks all zones of the other regions, for a few seconds.
func FindNamesakes(ctx context.Context, c *Cloud) (n Namesakes) {
	ctx, cancel := context.WithTimeout(ctx, briefly)
	defer cancel()
	zones := slices.DeleteFunc(c.instances.Zones(), func(z scw.Zone) bool {
		return strings.HasPrefix(string(z), string(c.Region))
	})
	home := make([]bool, len(zones))
	failed := make([]error, len(zones))
	var asking sync.WaitGroup
	for i, zone := range zones {
		asking.Go(func() { home[i], failed[i] = isHome(ctx, c.in(zone)) })
	}
	asking.Wait()
	for i, zone := range zones {
		if home[i] {
			n.Homes = append(n.Homes, string(zone))
		} else if unlessUnsold(c.estate, zone, failed[i]) != nil && !api.Forbidden(failed[i]) { // closed to the account
			n.Silent = append(n.Silent, string(zone))
		}
	}
	return n
}

// isHome says whether an estate of this name has its first zone here. The steps of groups in its other zones end with
// those zones. An estate with only Elastic Metal may have no group.
func isHome(ctx context.Context, c *Cloud) (bool, error) {
	groups, err := c.resources().ListSecurityGroups(ctx, c.markTags())
	found := slices.ContainsFunc(groups, func(g *instance.SecurityGroup) bool {
		return c.marked(g.Tags) && !strings.Contains(stepOf(g.Tags), "_")
	})
	if found || err != nil || !slices.Contains(c.gateways.Zones(), c.Zone) {
		return found, err
	}
	gateways, err := c.resources().ListGateways(ctx, c.markTags())
	return slices.ContainsFunc(gateways, func(g *vpcgw.Gateway) bool { return c.marked(g.Tags) }), err
}

// AskNamesakes fills Namesakes if a plan depends on them: if it would delete an SSH key, or a DNS record is unproven.
// The graph is nil for a teardown.
func (inv *Inventory) AskNamesakes(ctx context.Context, c *Cloud, g *blueprint.Graph) {
	matters := slices.ContainsFunc(inv.Items, func(it Item) bool {
		wanted := false
		if g != nil {
			_, wanted = g.Step(it.Step)
		}
		return (it.evidence.unproven() && !c.takesRecords.Load()) || (it.Kind == blueprint.KindSSHKey && !wanted)
	})
	if !matters {
		return
	}
	inv.Namesakes = FindNamesakes(ctx, c)
	for _, it := range inv.Items {
		if it.evidence.unplaced && it.evidence.elsewhere && inv.Namesakes.Possible() && !c.takesRecords.Load() {
			inv.squatters[it.Step] = doubtfulRecord(inv.file, it.Name)
			inv.ContestsRecords = true
		}
	}
}

// keptForNamesakes lists what a teardown leaves because another estate of this name may need it.
func (inv *Inventory) keptForNamesakes() (out []Kept) {
	why := "the estate " + inv.estate + " in " + strings.Join(inv.Namesakes.Homes, ", ") + " may need it"
	if len(inv.Namesakes.Homes) == 0 {
		why = strings.Join(inv.Namesakes.Silent, ", ") + " did not answer, and may have an estate of this name that needs it"
	}
	for _, it := range inv.Items {
		switch {
		case it.evidence.elsewhere && (it.evidence.unplaced || inv.Replaced):
			out = append(out, Kept{Item: it, Why: "it leads elsewhere, perhaps to another estate of this name",
				With: "remove it in the Scaleway console"})
		case it.Kind == blueprint.KindSSHKey && len(inv.Namesakes.Homes) == 0 && inv.Namesakes.Possible():
			out = append(out, Kept{Item: it, Why: why, With: deleteKeyCommand(it.CloudID).String()})
		case (it.Kind == blueprint.KindSSHKey || it.evidence.unproven()) && inv.Namesakes.Possible():
			out = append(out, Kept{Item: it, Why: why})
		}
	}
	return out
}
