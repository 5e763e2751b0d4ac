package scaleway

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	domain "github.com/scaleway/scaleway-sdk-go/api/domain/v2beta1"
	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// TagProbe names the estate for which bastide probe created a resource. The resource's TagEstate names the
// probe, so that no version of bastide takes it for the estate's.
const TagProbe = "bastide:probe="

// AddTags adds tags to everything that this Cloud creates. Call it before any other method.
func (c *Cloud) AddTags(tags []string) { c.extraTags = tags }

// Declined reports whether Scaleway understood a call and said no.
func Declined(err error) bool {
	return api.Forbidden(err) || OverQuota(err) || errors.As(err, new(*scw.InvalidArgumentsError)) ||
		errors.As(err, new(*scw.PreconditionFailedError)) || nameTaken(err) ||
		slices.Contains([]int{http.StatusBadRequest, http.StatusPreconditionFailed, http.StatusUnprocessableEntity},
			api.StatusOf(err))
}

// OverQuota reports whether a quota is the reason of a refusal.
func OverQuota(err error) bool { return errors.As(err, new(*scw.QuotasExceededError)) }

// DropUntagged deletes what a probe creates and tags cannot find. Call it only for the estate of a probe.
func (c *Cloud) DropUntagged(ctx context.Context) error {
	if err := c.deleteProbeRecords(ctx); err != nil {
		return c.Failed("could not delete the DNS record of the probe", err)
	}
	if err := c.deleteBalancersAndAddresses(ctx); err != nil {
		return c.Failed("could not delete the load balancers of the probe", err)
	}
	return nil
}

// probeRecords picks the TXT records that TryComment added. It goes by their name and data, because Scaleway may have
// dropped their comment.
func (c *Cloud) probeRecords(records []*domain.Record, zone string) []*domain.Record {
	return slices.DeleteFunc(records, func(r *domain.Record) bool {
		return r.Type != domain.RecordTypeTXT || fullName(r.Name, zone) != c.estate.Name+"."+zone ||
			(r.Data != c.comment() && r.Data != `"`+c.comment()+`"`)
	})
}

// deleteProbeRecords deletes those records from all zones.
func (c *Cloud) deleteProbeRecords(ctx context.Context) error {
	zones, err := c.findZones(ctx)
	if api.Forbidden(err) && c.dnsZone() == "" {
		return nil
	}
	if err != nil {
		return err
	}
	for _, z := range zones {
		for _, r := range c.probeRecords(z.records, z.name) {
			read := func(ctx context.Context) ([]*domain.Record, error) {
				all, err := c.resources().ListRecords(ctx, z.name)
				if err == nil && !slices.ContainsFunc(all, func(left *domain.Record) bool { return left.ID == r.ID }) {
					err = &scw.ResourceNotFoundError{Resource: "DNS record", ResourceID: r.ID}
				}
				return all, err
			}
			err := gone(ctx, c, Item{Kind: blueprint.KindDNSRecord, Name: r.Name}, resources.ForZone, read, func() error {
				return c.changeZone(ctx, z.name, []*domain.RecordChange{{Delete: &domain.RecordChangeDelete{ID: &r.ID}}})
			})
			if err != nil && !api.NotFound(err) {
				return err
			}
		}
	}
	return nil
}

// deleteBalancersAndAddresses deletes the load balancers, then the addresses that Scaleway chose for them in the
// private network: those have no tags and may outlive them.
func (c *Cloud) deleteBalancersAndAddresses(ctx context.Context) error {
	balancers, err := c.resources().ListBalancers(ctx, c.markTags())
	if err != nil {
		return err
	}
	if err := api.Together(ctx, len(balancers), func(ctx context.Context, i int) error {
		if b := balancers[i]; c.marked(b.Tags) {
			return c.Delete(ctx,
				Removal{Item: Item{Kind: blueprint.KindLoadBalancer, Name: b.Name, CloudID: b.ID, Zone: string(b.Zone)}})
		}
		return nil
	}); err != nil {
		return err
	}
	networks, err := c.resources().ListNetworks(ctx, c.markTags())
	if err != nil {
		return err
	}
	for _, n := range networks {
		if !c.marked(n.Tags) {
			continue
		}
		addresses, err := c.resources().ListAddresses(ctx, &n.ID, nil)
		if err != nil {
			return err
		}
		for _, ip := range addresses {
			if len(ip.Tags) > 0 ||
				(ip.Resource != nil && ip.Resource.ID != "" && ip.Resource.Type != ipam.ResourceTypeLBServer) ||
				(&found{networks: networks}).networkOf(ip) != n.ID {
				continue
			}
			if err := c.Delete(ctx,
				Removal{Item: Item{Kind: blueprint.KindAddress, Name: addressOf(ip).String(), CloudID: ip.ID}}); err != nil {
				return err
			}
		}
	}
	return nil
}
