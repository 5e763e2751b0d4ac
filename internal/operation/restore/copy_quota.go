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

// checkQuotas refuses a restore that would exceed a quota. In a rebuild, it also counts the lost estate, because most
// quotas apply to the whole organization.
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

// lostEstate reads the location, the volumes and the server types of the lost estate from its off-site copy.
func (c *copyStores) lostEstate() (preflight.LostEstate, error) {
	lost := preflight.LostEstate{Types: map[string]string{}}
	lost.Project, lost.Home, _ = strings.Cut(c.source.Copy.Origin, "/")
	for _, v := range c.source.Copy.Volumes {
		lost.Claims = append(lost.Claims, preflight.Storage{Zone: v.Zone, Size: estate.Size(v.Size), Volumes: 1})
	}

	nodes, _, err := snapshot.Objects(c.etcd.file, c.keys, isNodeKey)
	if err != nil {
		return lost, err
	}

	for _, n := range nodes {
		serverType := n.GetLabels()[core.LabelInstanceTypeStable]
		if serverType == "" { // only the cloud controller gives Instances that label
			lost.Types = nil
			break
		}
		lost.Types[n.GetName()] = serverType
	}
	return lost, nil
}
