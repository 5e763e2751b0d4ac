package scaleway

import (
	"cmp"
	"context"
	"slices"

	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/offers"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// bandwidthOf is the option that a server has, or is about to; empty for none.
func bandwidthOf(s *baremetal.Server) string {
	for _, o := range s.Options {
		if o != nil && o.PublicBandwidth != nil && (o.Status == baremetal.ServerOptionOptionStatusOptionStatusEnable ||
			o.Status == baremetal.ServerOptionOptionStatusOptionStatusEnabling) {
			return offers.FormatBandwidth(o.PublicBandwidth.BandwidthInBps)
		}
	}
	return ""
}

// setBandwidth gives a server the file's option, or removes one that the file had. The tag comes before the
// option and goes after it, so a killed run leaves none that looks like a person's.
func (c *Cloud) setBandwidth(ctx context.Context, s *baremetal.Server, want string) (_ *baremetal.Server, err error) {
	owned := slices.Contains(s.Tags, blueprint.TagBandwidth)
	if want == "" && !owned {
		return s, nil
	}
	var option *baremetal.OfferOptionOffer
	if want != "" && want != bandwidthOf(s) { // before the old one goes
		if option, err = c.Offers().OfferedBandwidth(ctx, s, want); err != nil {
			return nil, err
		}
	}
	untagged := func(tags []string) []string {
		return slices.DeleteFunc(tags, func(t string) bool { return t == blueprint.TagBandwidth })
	}
	if !owned {
		if err := c.MetalBoot().RetagMetal(ctx, s.ID, func(tags []string) []string {
			return append(untagged(tags), blueprint.TagBandwidth)
		}); err != nil {
			return nil, err
		}
	}
	for _, o := range s.Options {
		if o != nil && o.PublicBandwidth != nil &&
			(option != nil || offers.FormatBandwidth(o.PublicBandwidth.BandwidthInBps) != want) {
			if s, err = c.removeOption(ctx, s, o); err != nil {
				return nil, err
			}
		}
	}
	switch {
	case want == "":
		return s, c.MetalBoot().RetagMetal(ctx, s.ID, untagged)
	case option == nil:
		return s, nil
	}
	return c.MetalBoot().BringMetal(ctx, s, "get its option for "+want, func(s *baremetal.Server) bool {
		return optionStatus(s, option.ID) == baremetal.ServerOptionOptionStatusOptionStatusEnable
	}, func(ctx context.Context, s *baremetal.Server) error {
		switch optionStatus(s, option.ID) { //nolint:exhaustive // in the other states it is on its way
		case "":
			return errOf(c.metal.AddOptionServer(&baremetal.AddOptionServerRequest{Zone: c.Zone, ServerID: s.ID,
				OptionID: option.ID}, scw.WithContext(ctx)))
		case baremetal.ServerOptionOptionStatusOptionStatusError:
			return outcome.Fail(s.Name+" did not get its option for "+want, "Scaleway reports an error",
				"run the command again: it orders the option once more")
		}
		return nil
	})
}

func (c *Cloud) removeOption(
	ctx context.Context, s *baremetal.Server, o *baremetal.ServerOption,
) (*baremetal.Server, error) {
	return c.MetalBoot().BringMetal(ctx, s, "lose its option "+o.Name, func(s *baremetal.Server) bool {
		return optionStatus(s, o.ID) == ""
	},
		func(ctx context.Context, s *baremetal.Server) error {
			if optionStatus(s, o.ID) == baremetal.ServerOptionOptionStatusOptionStatusDisabling {
				return nil
			}
			return errOf(c.metal.DeleteOptionServer(&baremetal.DeleteOptionServerRequest{Zone: c.Zone, ServerID: s.ID,
				OptionID: o.ID}, scw.WithContext(ctx)))
		})
}

// optionStatus is empty if the server does not have the option.
func optionStatus(s *baremetal.Server, id string) baremetal.ServerOptionOptionStatus {
	for _, o := range s.Options {
		if o != nil && o.ID == id {
			return cmp.Or(o.Status, baremetal.ServerOptionOptionStatusOptionStatusUnknown)
		}
	}
	return ""
}
