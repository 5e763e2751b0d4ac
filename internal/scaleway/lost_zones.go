package scaleway

import (
	"context"
	"slices"

	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
)

// LostZones removes what nodes have left in zones that were declared lost.
type LostZones struct {
	Cloud     *Cloud
	Inventory *Inventory
}

// removalOrder leaves out images, the volumes of claims and the snapshots of points.
var removalOrder = []blueprint.Kind{blueprint.KindServer, blueprint.KindMetalServer, blueprint.KindVolume,
	blueprint.KindPublicIP, blueprint.KindSecurityGroup, blueprint.KindPlacementGroup, blueprint.KindAddress}

// Remains lists what can go now. Booked addresses come only when nothing else is left, so that the cluster has
// stopped shutting them out before another node gets one. It fails if a zone does not answer soon.
func (l LostZones) Remains(ctx context.Context) (items []Item, err error) {
	c := l.Cloud
	var zones []scw.Zone
	for _, zone := range c.estate.Scaleway.LostZones {
		zones = append(zones, scw.Zone(zone))
	}
	ctx, cancel := context.WithTimeout(ctx, briefly)
	defer cancel()
	f, err := c.findIn(ctx, zones)
	if err != nil {
		return nil, err
	}
	r := &reader{c, f, &Inventory{parents: map[string]string{}, squatters: map[string]string{}}, refs{}}
	for _, kind := range removalOrder {
		handlers[kind].claim(r)
	}
	items = slices.DeleteFunc(r.inv.Items, func(it Item) bool {
		return it.Step == "" || !slices.Contains(removalOrder, it.Kind) || api.Leaving(it.Status)
	})
	if len(items) > 0 {
		return items, nil
	}
	for _, ip := range l.Inventory.listings.lostAddresses {
		if orZero(ip.Resource).ID == "" {
			items = append(items, Item{Kind: blueprint.KindAddress, Name: addressOf(ip).String(), CloudID: ip.ID})
		}
	}
	return items, nil
}

// Remove deletes them, and waits until the addresses of the servers are free.
func (l LostZones) Remove(ctx context.Context, items []Item) error {
	c := l.Cloud
	for _, kind := range removalOrder {
		err := api.Together(ctx, len(items), func(ctx context.Context, i int) error {
			if items[i].Kind != kind {
				return nil
			}
			return c.Delete(ctx, Removal{Item: items[i]})
		})
		if err != nil {
			return err
		}
	}
	held := func(ip *ipam.IP) bool {
		return orZero(ip.Resource).ID != "" && slices.Contains(l.Inventory.Fenced(), addressOf(ip))
	}
	_, _, err := api.LookAgain(ctx, c.Caller, api.ForVisible, func(ctx context.Context) ([]*ipam.IP, bool, error) {
		all, err := c.resources().ListAddresses(ctx, nil, c.markTags())
		return all, !slices.ContainsFunc(all, held), err
	})
	return err
}
