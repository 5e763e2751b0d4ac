package preflight

import (
	"context"
	"maps"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// Headroom says whether the quotas would allow the recovery of an estate that still runs.
type Headroom struct {
	account Account
	unread  []string // zones
	targets []string // the zones of other regions
	restore demands
	rebuild demands
}

// Fit is an answer of Headroom. The zero value says that the recovery fits.
type Fit struct {
	Exceeded  List
	Unchecked string   // why it is not known
	OnlyIn    []string // the zones that have the quotas for a rebuild, if others do not
}

// ReadHeadroom reads the quotas, and what the project has in all regions. claims has an entry for each volume of a
// restore point.
func ReadHeadroom(
	ctx context.Context, c *scaleway.Cloud, e *estate.Estate, g *blueprint.Graph, claims []Storage,
) (h Headroom, err error) {
	in := Input{Estate: e, Cloud: c}
	for _, step := range g.Steps {
		in.Plan.Actions = append(in.Plan.Actions, plan.Action{Step: step, Op: plan.Create})
	}
	h.restore = demands{}
	for _, claim := range claims {
		claim.Snapshots = claim.Volumes // of the undo point
		h.restore.addStorage(claim, "a restore creates", unusedStorage)
	}
	if !e.CopiesPoints() {
		claims = nil
	}
	h.rebuild = in.rebuildDemands(claims, "a rebuild creates")
	for _, d := range h.rebuild {
		d.less += " when you rebuild"
	}
	h.targets = slices.DeleteFunc(estate.Zones(), func(z string) bool { return estate.RegionOf(z) == e.Scaleway.Region })
	both := maps.Clone(h.restore)
	maps.Copy(both, h.rebuild)
	if h.account, err = in.readAccount(ctx, both, false); err != nil || len(h.account.Quotas) == 0 {
		return h, err
	}
	sites := otherSites(e)
	in.readSites(ctx, sites)
	for _, s := range sites {
		h.account.Existing = append(h.account.Existing, s.existing...)
		if s.unread {
			h.unread = append(h.unread, s.zone)
		}
	}
	return h, nil
}

// Restore is about a second set of volumes, and the snapshots of an undo point.
func (h Headroom) Restore() Fit { return h.fit(h.restore) }

// Rebuild is about a second estate in one zone of another region.
func (h Headroom) Rebuild() (best Fit) {
	var fitting []string
	for i, zone := range h.targets {
		f := h.fit(h.rebuild.movedTo(zone))
		if len(f.Exceeded) == 0 && f.Unchecked == "" {
			fitting = append(fitting, zone)
		}
		if i == 0 || len(f.Exceeded) < len(best.Exceeded) {
			best = f
		}
	}
	switch len(fitting) {
	case 0:
		return best
	case len(h.targets):
		return Fit{}
	}
	return Fit{OnlyIn: fitting}
}

func (all demands) movedTo(zone string) demands {
	moved := demands{}
	for _, d := range all {
		moved.addMany(*d, zone, d.total())
	}
	return moved
}

// fit has no doubt if one quota is certainly too small.
func (h Headroom) fit(all demands) Fit {
	if len(h.account.Quotas) == 0 {
		return Fit{Unchecked: "the quotas could not be read; the API key needs ProjectReadOnly and OrganizationReadOnly"}
	}
	f := Fit{Exceeded: h.account.compare(all)}
	if f.Exceeded.Err() != nil {
		return f
	}
	var doubts []string
	for _, d := range all {
		for zone := range d.wanted {
			switch q, known := h.account.Quotas.Of(zone, d.names...); {
			case !known && !d.vague:
				doubts = append(doubts, "Scaleway's list has no quota for "+d.kind)
			case known && !q.Unlimited && slices.ContainsFunc(h.unread, q.Covers):
				doubts = append(doubts, strings.Join(h.unread, ", ")+" could not be read")
			}
		}
	}
	slices.Sort(doubts)
	f.Unchecked = strings.Join(slices.Compact(doubts), "; ")
	return f
}
