package scaleway

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

func isMetal(n estate.Node) bool { return n.Metal != nil }

// offers lists what the zone sells by the hour or by the month. Each has an offer of its own.
func (c *Cloud) offers(ctx context.Context, billing string) ([]*baremetal.Offer, error) {
	if !slices.Contains(c.metal.Zones(), c.Zone) {
		return nil, nil
	}
	return api.List(ctx, c.Caller, "offers of Elastic Metal", func(p api.Page) (*baremetal.ListOffersResponse, error) {
		return c.metal.ListOffers(&baremetal.ListOffersRequest{Zone: c.Zone, SubscriptionPeriod: baremetal.OfferSubscriptionPeriod(billing),
			Page: p.Number, PageSize: p.Size}, p.With)
	}, func(r *baremetal.ListOffersResponse) ([]*baremetal.Offer, uint64) {
		return r.Offers, uint64(r.TotalCount)
	})
}

// offer finds what a server is ordered as, and refuses one that cannot be ordered or would have no
// disk for Talos.
func (c *Cloud) offer(ctx context.Context, want blueprint.MetalServer) (*baremetal.Offer, error) {
	all, err := c.offers(ctx, want.Billing)
	if err != nil {
		return nil, err
	}
	what := "cannot order " + want.Name
	i := slices.IndexFunc(all, func(o *baremetal.Offer) bool {
		return o.Name == want.Type && string(o.SubscriptionPeriod) == want.Billing
	})
	if i < 0 {
		return nil, outcome.Refuse(what, fmt.Sprintf("%s does not offer the type %s with %s billing", c.Zone, want.Type, want.Billing),
			fmt.Sprintf("choose another type, billing or zone in the file; see: scw baremetal offer list subscription-period=%s zone=%s", shell.Word(want.Billing), shell.Word(c.Zone)))
	}
	o := all[i]
	if !o.Enable || o.Stock == baremetal.OfferStockEmpty {
		return nil, outcome.Refuse(what, fmt.Sprintf("%s is out of stock in %s", want.Type, c.Zone),
			"choose another type or zone in the file, or try again later")
	}
	if want.Private && networkOption(o) == nil {
		return nil, noNetworks(what, o.Name)
	}
	return o, fitting(what, o, want.Disk)
}

func noNetworks(what, offer string) error {
	return outcome.Refuse(what, offer+" cannot join a private network: Scaleway has no such option for it",
		"choose another type in the file; see: scw baremetal offer list")
}

// fitting refuses an offer if the rule for the disk can match none or several of its disks. The
// offer says nothing of models and devices: what names one is checked on the server.
func fitting(what string, o *baremetal.Offer, rule estate.MetalDisk) error {
	var all []string
	n := 0
	for _, d := range o.Disks {
		if d == nil {
			continue
		}
		all = append(all, fmt.Sprintf("%s %s", d.Type, estate.Size(d.Capacity)))
		nvme := strings.EqualFold(d.Type, "nvme")
		if estate.Size(d.Capacity) >= rule.MinSize && (rule.Transport == "" || nvme == (rule.Transport == "nvme")) {
			n++
		}
	}
	switch {
	case n == 0:
		return outcome.Refuse(what, fmt.Sprintf("no disk of %s matches metal.disk: it has %s", o.Name, strings.Join(all, ", ")), "correct metal.disk of the pool")
	case n < rule.Position:
		return outcome.Refuse(what, fmt.Sprintf("metal.disk.position is %d, and of the disks of %s only %d can have Talos: it has %s", rule.Position, o.Name, n, strings.Join(all, ", ")),
			"correct metal.disk of the pool")
	case n > 1 && rule.Model == "" && rule.Path == "" && rule.Position == 0:
		return outcome.Refuse(what, fmt.Sprintf("%d disks of %s match metal.disk: it has %s", n, o.Name, strings.Join(all, ", ")),
			"write position: 1 in metal.disk of the pool")
	}
	return nil
}

// metalPrices are those of what the file's billing of Elastic Metal offers.
func (c *Cloud) metalPrices(ctx context.Context) (map[price.Item]price.Price, error) {
	out := map[price.Item]price.Price{}
	for _, billing := range []string{"hourly", "monthly"} {
		if !slices.ContainsFunc(c.estate.Pools, func(p estate.Pool) bool { return p.Count > 0 && p.Metal != nil && p.Metal.Billing == billing }) {
			continue
		}
		all, err := c.offers(ctx, billing)
		if err != nil {
			return nil, err
		}
		for _, o := range all {
			add := func(item price.Item, unit price.Unit, money *scw.Money) {
				if amount, ok := euros(money); ok {
					out[item] = price.Price{Amount: amount, Unit: unit, Source: c.catalogue()}
				}
			}
			if option := networkOption(o); option != nil {
				unit := price.Hour
				if option.SubscriptionPeriod == baremetal.OfferSubscriptionPeriodMonthly {
					unit = price.Month
				}
				add(price.MetalNetwork(o.Name), unit, option.Price)
			}
			if billing == "hourly" {
				add(price.Metal(o.Name), price.Hour, o.PricePerHour)
				continue
			}
			add(price.MonthlyMetal(o.Name), price.Month, o.PricePerMonth)
			add(price.MetalSetup(o.Name), price.Once, o.Fee)
		}
	}
	return out, nil
}
