package scaleway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/metalboot"
	"bastide/internal/scaleway/offers"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// metalOffers are the offers of one server. Each is nil if Scaleway does not sell it any more.
type metalOffers struct {
	now     *baremetal.Offer
	monthly *baremetal.Offer // that an hourly server can change to; read only if the file may ask for it
}

func (m metalOffers) billing() string {
	if m.now == nil {
		return ""
	}
	return string(m.now.SubscriptionPeriod)
}

func (c *Cloud) offersOf(ctx context.Context, s *baremetal.Server) (m metalOffers, err error) {
	if m.now, err = c.Offers().ReadOffer(ctx, s.OfferID); m.billing() != blueprint.Hourly ||
		orZero(m.now.MonthlyOfferID) == "" {
		return m, err
	}
	if slices.ContainsFunc(c.estate.Pools, func(p estate.Pool) bool {
		return p.Type == s.OfferName && p.Metal != nil && p.Metal.Billing == blueprint.Monthly
	}) {
		m.monthly, err = c.Offers().ReadOffer(ctx, *m.now.MonthlyOfferID)
	}
	return m, err
}

// compare completes what was observed of a server: why Scaleway cannot make a change.
func (m metalOffers) compare(o *plan.Observed, have, want blueprint.MetalServer) {
	have.Disk = want.Disk
	have.Volumes = want.Volumes
	have.Billing = cmp.Or(have.Billing, want.Billing)
	if !have.OwnsBandwidth && !want.OwnsBandwidth {
		have.Bandwidth = "" // a person's option stays
	}
	o.Spec = have
	replace := advice.Sayf("get a new server, which loses all data on the disks: %s", replaceCommand(want.Name))
	switch {
	case o.Broken != "":
		return
	case have.Type != want.Type:
		o.Broken = fmt.Sprintf("its type is %s, the file says %s, and it cannot change", have.Type, want.Type)
		o.Remedy = advice.Sayf("write the old type again, or %s", replace)
		return
	case have.Billing == want.Billing:
	case have.Billing == blueprint.Monthly:
		o.Broken = "it is billed by the month, and Scaleway cannot change that to hourly"
		o.Remedy = advice.Sayf("write billing: monthly again, or %s", replace)
		return
	case m.monthly == nil:
		o.Broken = "Scaleway does not offer " + have.Type + " with monthly billing"
		o.Remedy = advice.Say("write billing: hourly again")
		return
	default:
		have.NextBilling = want.Billing
		o.Spec = have
	}
	if want.Bandwidth == have.Bandwidth {
		want.Bandwidth = "" // it may keep an option that is not sold any more
	}
	if m.now != nil {
		o.Broken, o.Remedy.Text = offers.Lacking(m.now, want)
	}
}

// Terms says what a server of an offer costs, without options.
func Terms(o *baremetal.Offer) string {
	text := func(money *scw.Money, times price.Amount) string {
		if amount, ok := offers.Euros(money); ok {
			return (amount * times).Euros(2) + " euros"
		}
		return "an unknown amount"
	}
	if o.SubscriptionPeriod == baremetal.OfferSubscriptionPeriodMonthly {
		return fmt.Sprintf("%s a month and a fee of %s that is due when monthly billing begins",
			text(o.PricePerMonth, 1), text(o.Fee, 1))
	}
	return text(o.PricePerHour, price.HoursAMonth) + " a month by the hour"
}

// observeBilling says how the server of a step is billed, and what the change costs. If Scaleway cannot make the
// change, the server's own step says so.
func observeBilling(items []Item, step string, spec blueprint.MetalBilling) (_ plan.Observed, ordered bool) {
	i := slices.IndexFunc(items, func(it Item) bool { return it.Step == spec.Server && !it.Second })
	if i < 0 {
		return plan.Observed{}, false
	}
	o := plan.Observed{Step: step, Zone: items[i].Zone, Status: present, Settled: true}
	if m := items[i].offers; m.monthly != nil {
		spec.Billing = blueprint.Hourly
		o.Detail = plan.Notes(fmt.Sprintf("monthly billing: %s, instead of %s", Terms(m.monthly), Terms(m.now)),
			"it begins when the node is Ready, and there is no way back to hourly billing; the server keeps running")
	}
	o.Spec = spec
	return o, true
}

// billMonthly changes a server's billing to monthly. A part of a plan may lack the wait for the nodes, so it leaves
// the change to a later run unless the node is known to be Ready.
func (c *Cloud) billMonthly(ctx context.Context, j job, want blueprint.MetalBilling) (plan.Observed, error) {
	seen, _ := j.known.Get(want.Nodes)
	if nodes, _ := seen.Spec.(blueprint.KubernetesNodes); !slices.Contains(nodes.Ready, j.step.Node) {
		want.Billing = blueprint.Hourly
		return j.done("", string(c.Zone), present, want), nil
	}
	id, err := j.id(want.Server)
	if err != nil {
		return plan.Observed{}, err
	}
	s, err := c.resources().ReadMetal(id)(ctx)
	if err != nil {
		return plan.Observed{}, err
	}
	old, err := c.Offers().ReadOffer(ctx, s.OfferID)
	if old != nil && old.SubscriptionPeriod == baremetal.OfferSubscriptionPeriodHourly {
		_, err = c.MetalBoot().BringMetal(ctx, s, "change to monthly billing", func(s *baremetal.Server) bool {
			return s.OfferID != old.ID && s.Status == baremetal.ServerStatusReady
		}, func(ctx context.Context, s *baremetal.Server) error {
			return errOf(c.metal.MigrateServerToMonthlyOffer(&baremetal.MigrateServerToMonthlyOfferRequest{Zone: c.Zone,
				ServerID: s.ID}, scw.WithContext(ctx)))
		})
	}
	return j.done("", string(c.Zone), present, want), err
}

// tagCancelling keeps a server from being a node again after a killed run: nothing else shows that it is cancelled.
const tagCancelling = "bastide:cancelling"

// cancelMonthly cancels a server that Scaleway may keep until the end of its month. So it is stopped first, or its
// Talos would join again. Then it loses its name and the estate's tags, which a new server may need.
func (c *Cloud) cancelMonthly(ctx context.Context, it Item, cancel func() error) error {
	s, err := c.resources().ReadMetal(it.CloudID)(ctx)
	if err == nil && s.Status == baremetal.ServerStatusReady && !s.Protected {
		if _, err = c.MetalBoot().StopMetal(ctx, s); errors.Is(err, metalboot.ErrNotDone) { // broken hardware has to go too
			err = nil
		}
	}
	if err == nil && !s.Protected && s.Status != baremetal.ServerStatusDelivering &&
		s.Status != baremetal.ServerStatusDeleting && !slices.Contains(s.Tags, tagCancelling) {
		err = c.MetalBoot().RetagMetal(ctx, it.CloudID, func(tags []string) []string { return append(tags, tagCancelling) })
	}
	if err == nil {
		err = c.resources().Freed(ctx, cancel)
	}
	if err != nil {
		return err
	}
	err = c.Steady(ctx, resources.ForServer, func(ctx context.Context) error {
		s, err := c.resources().ReadMetal(it.CloudID)(ctx)
		if err != nil || s.Status == baremetal.ServerStatusDeleting {
			return err
		}
		tags := slices.DeleteFunc(s.Tags, func(t string) bool { return strings.HasPrefix(t, "bastide:") })
		return errOf(c.metal.UpdateServer(&baremetal.UpdateServerRequest{Zone: c.Zone, ServerID: s.ID,
			Name: new(s.Name + ".cancelled"), Tags: &tags},
			scw.WithContext(ctx)))
	})
	if api.NotFound(err) {
		return nil
	}
	return err
}
