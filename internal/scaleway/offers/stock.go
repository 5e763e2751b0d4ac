package offers

import (
	"context"
	"slices"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Stock reads the availability of every type in the zone.
func (c *Client) Stock(ctx context.Context) (map[string]instance.ServerTypesAvailability, error) {
	type named struct {
		name  string
		stock instance.ServerTypesAvailability
	}
	id := func(v *named) string { return v.name }
	all, err := api.ListBy(ctx, c.Caller, "Instance types",
		id, func(p api.Page) (*instance.GetServerTypesAvailabilityResponse, error) {
			return c.instances.GetServerTypesAvailability(
				&instance.GetServerTypesAvailabilityRequest{Zone: c.Zone, Page: p.Number, PerPage: p.Size}, p.With)
		}, func(r *instance.GetServerTypesAvailabilityResponse) (names []*named, total uint64) {
			for name, s := range r.Servers {
				if s != nil {
					names = append(names, &named{name, s.Availability})
				}
			}
			return names, uint64(r.TotalCount)
		})
	out := map[string]instance.ServerTypesAvailability{}
	for _, v := range all {
		out[v.name] = v.stock
	}
	return out, err
}

// StockIn is Stock for any zone.
func (c *Client) StockIn(ctx context.Context, zone string) (map[string]instance.ServerTypesAvailability, error) {
	return c.in(scw.Zone(zone)).Stock(ctx)
}

// Offer finds what a server of Elastic Metal is ordered as. It refuses one that cannot be ordered or used.
func (c *Client) Offer(ctx context.Context, want blueprint.MetalServer) (*baremetal.Offer, error) {
	return c.in(scw.Zone(want.Zone)).offer(ctx, want)
}

// MetalQuota is the name of the quota that a server of Elastic Metal counts for. It is empty if the zone has
// no such offer.
func (c *Client) MetalQuota(ctx context.Context, want blueprint.MetalServer) (string, error) {
	all, err := c.in(scw.Zone(want.Zone)).offers(ctx, want.Billing)
	if i := slices.IndexFunc(all, func(o *baremetal.Offer) bool { return o.Name == want.Type }); i >= 0 {
		return all[i].QuotaName, err
	}
	return "", err
}
