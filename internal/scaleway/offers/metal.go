package offers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// offers lists what the zone sells by the hour or by the month. Each has an offer of its own.
func (c *Client) offers(ctx context.Context, billing string) ([]*baremetal.Offer, error) {
	if !slices.Contains(c.metal.Zones(), c.Zone) {
		return nil, nil
	}
	return api.List(ctx, c.Caller, "offers of Elastic Metal", func(p api.Page) (*baremetal.ListOffersResponse, error) {
		return c.metal.ListOffers(&baremetal.ListOffersRequest{Zone: c.Zone,
			SubscriptionPeriod: baremetal.OfferSubscriptionPeriod(billing),
			Page:               p.Number, PageSize: p.Size}, p.With)
	}, func(r *baremetal.ListOffersResponse) ([]*baremetal.Offer, uint64) {
		return r.Offers, uint64(r.TotalCount)
	})
}

// offer finds the offer that has the file's billing. It refuses a server that cannot be ordered or used.
func (c *Client) offer(ctx context.Context, want blueprint.MetalServer) (*baremetal.Offer, error) {
	_, final, err := c.OrderOffers(ctx, want)
	return final, err
}

// OrderOffers finds the offer that a server is ordered as, and the one that it has when its node is Ready. The first
// is hourly, unless Scaleway sells the type only by the month.
func (c *Client) OrderOffers(
	ctx context.Context, want blueprint.MetalServer,
) (first, final *baremetal.Offer, err error) {
	find := func(billing string) (*baremetal.Offer, error) {
		all, err := c.offers(ctx, billing)
		for _, o := range all {
			if o.Name == want.Type && string(o.SubscriptionPeriod) == billing {
				return o, err
			}
		}
		return nil, err
	}
	if final, err = find(want.Billing); err != nil {
		return nil, nil, err
	}
	what := "cannot order " + want.Name
	if final == nil {
		return nil, nil, outcome.Refuse(what,
			fmt.Sprintf("%s does not offer the type %s with %s billing", c.Zone, want.Type, want.Billing),
			advice.Sayf("choose another type, billing or zone in the file; see: %s",
				listOffersCommand.With("subscription-period="+want.Billing, "zone="+string(c.Zone))))
	}
	if want.Billing == blueprint.Monthly {
		if first, err = find(blueprint.Hourly); err != nil {
			return nil, nil, err
		}
	}
	first = cmp.Or(first, final)
	return first, final, cmp.Or(orderable(what, final, want, c.Zone), orderable(what, first, want, c.Zone))
}

// orderable refuses an offer that is sold out, or lacks something that the server needs.
func orderable(what string, o *baremetal.Offer, want blueprint.MetalServer, zone scw.Zone) error {
	if !o.Enable || o.Stock == baremetal.OfferStockEmpty {
		return outcome.Refuse(what, fmt.Sprintf("%s is out of stock in %s", want.Type, zone),
			"choose another type or zone in the file, or try again later")
	}
	if want.Private && NetworkOption(o) == nil {
		return NoNetworks(what, o.Name)
	}
	if why, do := Lacking(o, want); why != "" {
		return outcome.Refuse(what, why, do)
	}
	return fitting(what, o, want.Disk)
}

var listOffersCommand = advice.Command{"scw", "baremetal", "offer", "list"}

// NoNetworks refuses an offer that cannot join a private network.
func NoNetworks(what, offer string) error {
	return outcome.Refuse(what, offer+" cannot join a private network: Scaleway has no such option for it",
		advice.Sayf("choose another type in the file; see: %s", listOffersCommand))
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
		return outcome.Refuse(what, fmt.Sprintf("no disk of %s matches metal.disk: it has %s", o.Name,
			strings.Join(all, ", ")), "correct metal.disk of the pool")
	case n < rule.Position:
		return outcome.Refuse(what,
			fmt.Sprintf("metal.disk.position is %d, and of the disks of %s only %d can have Talos: it has %s", rule.Position,
				o.Name, n, strings.Join(all, ", ")),
			"correct metal.disk of the pool")
	case n > 1 && rule.Model == "" && rule.Path == "" && rule.Position == 0:
		return outcome.Refuse(what,
			fmt.Sprintf("%d disks of %s match metal.disk: it has %s", n, o.Name, strings.Join(all, ", ")),
			"write position: 1 in metal.disk of the pool")
	}
	return nil
}

// Lacking says why an offer cannot have a server's bandwidth or its local volumes, and what to do.
func Lacking(o *baremetal.Offer, want blueprint.MetalServer) (why, do string) {
	if want.Bandwidth != "" && BandwidthOption(o, want.Bandwidth) == nil {
		var offered []string
		for _, option := range bandwidthOptions(o) {
			offered = append(offered, FormatBandwidth(option.PublicBandwidth.BandwidthInBps))
		}
		do = "remove metal.bandwidth of the pool for the " + FormatBandwidth(o.Bandwidth) + " that are included"
		if len(offered) > 0 {
			do += ", or write one of these: " + strings.Join(offered, ", ")
		}
		return o.Name + " has no option for " + want.Bandwidth, do
	}
	if v, room := misfit(o, want.Volumes); v != "" {
		return fmt.Sprintf("%s has no room for the local volume %s: without the disk for Talos, it has %s", o.Name, v, room),
			"write smaller or fewer metal.volumes in the pool, or choose another type"
	}
	return "", ""
}

// misfit names a volume for which no disk has room, and the disks. Talos is taken to have the smallest, so only
// what cannot fit is refused.
func misfit(o *baremetal.Offer, volumes []estate.LocalVolume) (name, room string) {
	var sizes []estate.Size
	for _, d := range o.Disks {
		if d != nil {
			sizes = append(sizes, estate.Size(d.Capacity))
		}
	}
	slices.Sort(sizes)
	var free, largest estate.Size
	var disks []string
	for _, size := range sizes[min(1, len(sizes)):] {
		free = free + size
		largest = size
		disks = append(disks, fmt.Sprintf("%dGB", size/estate.GB))
	}
	for _, v := range volumes {
		if free -= v.Size; free < 0 || v.Size > largest {
			return v.Name, cmp.Or(strings.Join(disks, ", "), "no disk")
		}
	}
	return "", ""
}

func unitOf(option *baremetal.OfferOptionOffer) price.Unit {
	if option.SubscriptionPeriod == baremetal.OfferSubscriptionPeriodMonthly {
		return price.Month
	}
	return price.Hour
}

// metalPrices are those of what the file's billing of Elastic Metal offers.
// A server that the file bills by the month may still be billed by the hour.
func (c *Client) metalPrices(ctx context.Context) (map[price.Item]price.Price, error) {
	out := map[price.Item]price.Price{}
	for _, billing := range []string{"hourly", "monthly"} {
		if !slices.ContainsFunc(c.estate.Pools, func(p estate.Pool) bool {
			return p.Count > 0 && p.Metal != nil && (p.Metal.Billing == billing || billing == blueprint.Hourly)
		}) {
			continue
		}
		all, err := c.offers(ctx, billing)
		if err != nil {
			return nil, err
		}
		for _, o := range all {
			add := func(item price.Item, unit price.Unit, money *scw.Money) {
				if amount, ok := Euros(money); ok {
					out[item] = price.Price{Amount: amount, Unit: unit, Source: c.catalogue()}
				}
			}
			if option := NetworkOption(o); option != nil {
				add(price.MetalNetwork(o.Name), unitOf(option), option.Price)
			}
			for _, option := range bandwidthOptions(o) {
				add(price.MetalBandwidth(o.Name, FormatBandwidth(option.PublicBandwidth.BandwidthInBps)), unitOf(option),
					option.Price)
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

// ReadOffer returns nil for an offer that is not sold any more.
func (c *Client) ReadOffer(ctx context.Context, id string) (*baremetal.Offer, error) {
	o, err := c.metal.GetOffer(&baremetal.GetOfferRequest{Zone: c.Zone, OfferID: id}, scw.WithContext(ctx))
	switch {
	case api.NotFound(err):
		return nil, nil
	case err == nil && o.ID != id:
		return nil, errors.New("the answer is about no offer")
	}
	return o, err
}
