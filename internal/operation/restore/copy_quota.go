package restore

import (
	"context"
	"strings"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome/activity"
	"bastide/internal/preflight"
	"bastide/internal/talos/snapshot"
)

// checkQuotas counts the lost estate too in a rebuild, because most quotas are those of the whole organization.
func (c *copyStores) checkQuotas(ctx context.Context, v *operation.Survey) error {
	volumes := c.volumes
	if c.lost == "" {
		volumes.planned = plannedVolumes(v.Planned)
		return volumes.Fit(ctx, c.newVolumes(v.Estate))
	}
	defer activity.Begin(ctx, "checking the quotas")()
	claims, err := volumes.missing(ctx, c.newVolumes(v.Estate))
	if err != nil {
		return err
	}
	in := preflight.Input{Estate: v.Estate, Plan: v.Planned, Live: v.Live, Cloud: v.Cloud}
	if c.elsewhere == nil {
		lost, err := c.lostEstate()
		if err != nil {
			return err
		}
		c.elsewhere = new(lost.Usage(ctx, in))
	}
	found := preflight.RebuildFits(ctx, in, claims, *c.elsewhere)
	if err := ctx.Err(); err != nil {
		return err
	}
	if c.elsewhere.Doubt != "" {
		volumes.warn([]string{"quotas: " + c.elsewhere.Doubt})
	}
	volumes.warn(found.Warnings(false))
	return found.Err()
}

func (c *copyStores) lostEstate() (preflight.LostEstate, error) {
	lost := preflight.LostEstate{Types: map[string]string{}}
	lost.Project, lost.Home, _ = strings.Cut(c.source.Copy.Origin, "/")
	for _, v := range c.source.Copy.Volumes {
		lost.Claims = append(lost.Claims, preflight.Storage{Zone: v.Zone, Size: estate.Size(v.Size), Volumes: 1})
	}
	isNode := func(key string) bool { return strings.HasPrefix(key, "minions/") }
	nodes, _, err := snapshot.Objects(c.etcd.file, c.keys, isNode)
	for _, n := range nodes {
		kind := n.GetLabels()[core.LabelInstanceTypeStable]
		if kind == "" { // only the cloud controller gives Instances that label
			lost.Types = nil
			break
		}
		lost.Types[n.GetName()] = kind
	}
	return lost, err
}
