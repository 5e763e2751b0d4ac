package offers

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
)

// NetworkOption is what an offer calls the option for private networks; nil if it has none.
func NetworkOption(o *baremetal.Offer) *baremetal.OfferOptionOffer {
	i := slices.IndexFunc(o.Options,
		func(p *baremetal.OfferOptionOffer) bool { return p != nil && p.PrivateNetwork != nil })
	if i < 0 {
		return nil
	}
	return o.Options[i]
}

// FormatBandwidth formats a bandwidth in bits a second as the file does, such as 1Gbps.
func FormatBandwidth(bps uint64) string {
	if bps%1e9 == 0 {
		return fmt.Sprintf("%dGbps", bps/1e9)
	}
	return fmt.Sprintf("%dMbps", bps/1e6)
}

// bandwidthOptions are those of an offer, the slowest first.
func bandwidthOptions(o *baremetal.Offer) []*baremetal.OfferOptionOffer {
	all := slices.DeleteFunc(slices.Clone(o.Options), func(p *baremetal.OfferOptionOffer) bool {
		return p == nil || p.PublicBandwidth == nil
	})
	slices.SortFunc(all, func(a, b *baremetal.OfferOptionOffer) int {
		return cmp.Compare(a.PublicBandwidth.BandwidthInBps, b.PublicBandwidth.BandwidthInBps)
	})
	return all
}

// BandwidthOption is nil if the offer has none of that speed.
func BandwidthOption(o *baremetal.Offer, want string) *baremetal.OfferOptionOffer {
	for _, option := range bandwidthOptions(o) {
		if FormatBandwidth(option.PublicBandwidth.BandwidthInBps) == want {
			return option
		}
	}
	return nil
}

// OfferedBandwidth finds the option that gives a server a bandwidth, and fails if its offer has none.
func (c *Client) OfferedBandwidth(
	ctx context.Context, s *baremetal.Server, want string,
) (*baremetal.OfferOptionOffer, error) {
	o, err := c.ReadOffer(ctx, s.OfferID)
	if err != nil {
		return nil, err
	}
	what := "cannot change the bandwidth of " + s.Name
	if o == nil {
		return nil, outcome.Fail(what, "Scaleway does not list its offer any more", "write the old metal.bandwidth again")
	}
	if why, do := Lacking(o, blueprint.MetalServer{Bandwidth: want}); why != "" {
		return nil, outcome.Fail(what, why, do)
	}
	return BandwidthOption(o, want), nil
}
