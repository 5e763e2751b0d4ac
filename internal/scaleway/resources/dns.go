package resources

import (
	"context"
	"strings"

	"bastide/internal/scaleway/api"

	domain "github.com/scaleway/scaleway-sdk-go/api/domain/v2beta1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// ListZones lists the DNS zones, filtered by names.
func (c *Client) ListZones(ctx context.Context, names ...string) ([]*domain.DNSZone, error) {
	return api.ListBy(ctx, c.Caller, "DNS zones", ZoneName, func(p api.Page) (*domain.ListDNSZonesResponse, error) {
		return c.domains.ListDNSZones(&domain.ListDNSZonesRequest{Page: p.Number, PageSize: p.Size,
			DNSZones: names, OrderBy: domain.ListDNSZonesRequestOrderByDomainAsc}, p.With)
	}, func(r *domain.ListDNSZonesResponse) ([]*domain.DNSZone, uint64) {
		return r.DNSZones, uint64(r.TotalCount)
	})
}

// ListRecords lists the records of a DNS zone.
func (c *Client) ListRecords(ctx context.Context, zone string) ([]*domain.Record, error) {
	return api.List(ctx, c.Caller, "records of the DNS zone "+zone,
		func(p api.Page) (*domain.ListDNSZoneRecordsResponse, error) {
			return c.domains.ListDNSZoneRecords(&domain.ListDNSZoneRecordsRequest{DNSZone: zone, Page: p.Number,
				PageSize: p.Size,
				OrderBy:  domain.ListDNSZoneRecordsRequestOrderByNameAsc}, p.With)
		}, func(r *domain.ListDNSZoneRecordsResponse) ([]*domain.Record, uint64) {
			return r.Records, uint64(r.TotalCount)
		})
}

// ZoneActive waits until the zone's servers have its changes.
func (c *Client) ZoneActive(ctx context.Context, name string) error {
	_, err := api.Until(ctx, c.Caller, api.Wait{What: "the DNS zone " + name, To: "become active", Limit: ForZone},
		func(ctx context.Context) (*domain.DNSZone, error) {
			r, err := c.domains.ListDNSZones(&domain.ListDNSZonesRequest{DNSZones: []string{name}}, scw.WithContext(ctx))
			if err != nil {
				return nil, err
			}
			for _, z := range r.DNSZones {
				if z != nil && ZoneName(z) == name {
					return z, nil
				}
			}
			return nil, &scw.ResourceNotFoundError{Resource: "DNS zone", ResourceID: name}
		},
		func(z *domain.DNSZone) api.Verdict {
			v := api.Verdict{Done: z.Status == domain.DNSZoneStatusActive, Status: string(z.Status)}
			if z.Status == domain.DNSZoneStatusError || z.Status == domain.DNSZoneStatusLocked {
				v.Failed = "its state is " + string(z.Status)
			}
			return v
		})
	return err
}

// ZoneName is the whole name of a DNS zone.
func ZoneName(z *domain.DNSZone) string {
	if z.Subdomain == "" {
		return CanonicalName(z.Domain)
	}
	return CanonicalName(z.Subdomain + "." + z.Domain)
}

// CanonicalName is a domain name as it is compared: in small letters, without
// the dot at its end.
func CanonicalName(name string) string { return strings.ToLower(strings.TrimSuffix(name, ".")) }
