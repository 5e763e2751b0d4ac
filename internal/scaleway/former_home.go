package scaleway

import (
	"context"
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway/api"
)

// ofHome reports whether a security group belongs to a home zone. The steps of the others contain their zone.
func ofHome(g *instance.SecurityGroup) bool {
	step := stepOf(g.Tags)
	return step != "" && !strings.Contains(step, "_")
}

// RefuseSecondHome returns an error unless the estate's former home answers, and no longer has the estate. If former is
// empty, that can be any other zone of the region.
func RefuseSecondHome(ctx context.Context, c *Cloud, former string) error {
	zones := slices.DeleteFunc(slices.Clone(zonesWith(c.Region, c.instances.Zones())), func(z scw.Zone) bool {
		return z == c.Zone || (former != "" && string(z) != former)
	})

	return api.Together(ctx, len(zones), func(ctx context.Context, i int) error {
		soon, cancel := context.WithTimeout(ctx, briefly)
		defer cancel()
		groups, err := c.in(zones[i]).resources().ListSecurityGroups(soon, c.markTags())

		// A zone that is closed to the account has no estate, unless the bucket or the file says that it had.
		closed := api.Forbidden(err) && former == "" && !c.estate.Lost(string(zones[i]))
		switch {
		case slices.ContainsFunc(groups, ofHome):
			return c.moved(zones[i], c.Zone)
		case err == nil, closed, ctx.Err() != nil:
			return ctx.Err()
		}
		return outcome.CannotTell(c.estate.Name+" is not built in "+string(c.Zone),
			"it may still be in "+string(zones[i])+", which does not answer, and an estate cannot move",
			advice.Sayf("wait for that zone; if it was in scaleway.zones, undo your edit, and `%s` says how to rebuild the "+
				"estate elsewhere", advice.Bastide("status", advice.Env)))
	})
}
