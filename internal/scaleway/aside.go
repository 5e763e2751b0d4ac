package scaleway

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// SetAside deletes a node's Instance and keeps its volumes, but no longer as the node's: the next plan creates the
// node with new disks. The volumes stay the estate's, with the ID of their key. It can be repeated after a kill.
func (c *Cloud) SetAside(ctx context.Context, inv *Inventory, node string) error {
	if err := DeleteServerOnly(ctx, c, inv, node); err != nil {
		return err
	}
	volumes := inv.partsOf(node, blueprint.KindVolume)
	for _, it := range inv.partsOf(node, blueprint.KindSecurityGroup) {
		if err := c.Delete(ctx, Removal{Item: it}); err != nil {
			return err
		}
	}
	// The system volume goes last: while it is the node's, a repetition sees that disks are left.
	slices.SortStableFunc(volumes, func(a, b Item) int { return len(b.Step) - len(a.Step) })
	for _, it := range volumes {
		if err := c.in(scw.Zone(it.Zone)).volumeAside(ctx, it); err != nil && !api.NotFound(err) {
			return c.Failed(fmt.Sprintf("could not set the volume %s (%s) aside", it.Name, it.CloudID), err)
		}
	}
	return nil
}

// volumeAside returns when no listing has the volume under its step any more.
func (c *Cloud) volumeAside(ctx context.Context, it Item) error {
	if err := (retagger{c}).untagCopies(ctx, it); err != nil {
		return err
	}
	v, err := c.resources().ReadVolume(it.CloudID)(ctx)
	if err != nil {
		return err
	}
	tags := slices.DeleteFunc(slices.Clone(v.Tags), func(tag string) bool {
		return strings.HasPrefix(tag, blueprint.TagStep)
	})
	if err := c.retagVolume(ctx, v, new(strings.TrimSuffix(v.Name, "_aside")+"_aside"),
		withTags(tags, blueprint.TagAside+it.Step)); err != nil {
		return err
	}
	return errOf(
		api.Until(ctx, c.Caller, api.Wait{What: "the volume " + it.Name, To: "leave its node", Limit: api.ForVisible},
			func(ctx context.Context) ([]*block.Volume, error) {
				return c.resources().ListVolumes(ctx, c.markTags())
			},
			func(all []*block.Volume) api.Verdict {
				listed := slices.ContainsFunc(all, func(v *block.Volume) bool { return v.ID == it.CloudID && stepOf(v.Tags) != "" })
				return api.Verdict{Done: !listed, Status: "still listed with its old tags"}
			}))
}

// asideOf is the node whose volume this was; empty for one that was not set aside.
func asideOf(v *block.Volume) string {
	if stepOf(v.Tags) != "" {
		return "" // a person gave it back
	}
	return nodeOf(tagged(v.Tags, blueprint.TagAside))
}

// asideLine is the one line that plan and status have for all such volumes.
func (inv *Inventory) asideLine() []string {
	var nodes []string
	for _, it := range inv.Items {
		if it.aside != "" {
			nodes = append(nodes, it.aside)
		}
	}
	if len(nodes) == 0 {
		return nil
	}
	slices.Sort(nodes)
	return []string{fmt.Sprintf("old disks of %s were set aside, and you pay for them; `%s` lists them",
		strings.Join(slices.Compact(nodes), ", "), advice.Bastide("doctor", advice.Env))}
}

func disksAside(p *Premises, _ *blueprint.Graph) []problem.Problem {
	return each(p.Inventory.Items, func(it Item) (bool, problem.Problem) {
		if it.aside == "" {
			return false, problem.Problem{}
		}
		return true, finding(called("volume", it.Name, it.CloudID, it.Zone),
			fmt.Sprintf("%s got new disks, and this one still has its old data; it costs %s euros a month", it.aside,
				price.Monthly(it.Spec).Euros(2)),
			advice.Sayf("when the cluster has all the data that you need: %s", p.cloud.removal(it.Kind, it.CloudID, it.Zone)))
	})
}
