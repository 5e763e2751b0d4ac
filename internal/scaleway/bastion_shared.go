package scaleway

import (
	"context"
	"net/netip"
	"slices"

	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"

	"bastide/internal/plan/blueprint"
)

// sharedBastion is the Switch of a private estate with admin.admitCaller. It opens and shuts admin.cidrs, and leaves
// the entries of callers alone.
type sharedBastion struct {
	cloud    *Cloud
	openings *Openings      // optional
	applied  string         // the gateway's appliedRanges at Open
	added    []netip.Prefix // by this command
}

func (s *sharedBastion) Open(ctx context.Context) error {
	g, err := s.find(ctx)
	if g == nil {
		return err
	}

	s.applied = appliedRanges(g.Tags)
	if err := s.openings.checkDigest(g.ID, s.applied, s.digest()); err != nil {
		return err
	}
	return errOf(s.addMissing(ctx, g))
}

func (s *sharedBastion) Reopen(ctx context.Context, locked bool) (bool, error) {
	g, err := s.find(ctx)
	if g == nil {
		return false, err
	}

	now := appliedRanges(g.Tags)
	if !locked && now != s.applied && now != s.digest() {
		return false, errOutdatedRanges
	}
	return s.addMissing(ctx, g)
}

func (s *sharedBastion) Withdraw(ctx context.Context) error {
	if len(s.added) == 0 {
		return nil
	}

	g, err := s.find(ctx)
	if g == nil || appliedRanges(g.Tags) == s.digest() {
		return err
	}
	return bastionEntries{s.cloud}.change(ctx, g, nil, s.added)
}

func (s *sharedBastion) Shut(ctx context.Context) error {
	g, err := findShutBastion(ctx, s.cloud)
	if g == nil {
		return err
	}

	ranges := slices.DeleteFunc(missingFrom(shutRanges, bastionRanges(g)), func(r netip.Prefix) bool {
		return isCallerEntry(s.cloud.estate, r)
	})
	return bastionEntries{s.cloud}.change(ctx, g, nil, ranges)
}

// find returns nil if there is no gateway, or no range to open it to.
func (s *sharedBastion) find(ctx context.Context) (*vpcgw.Gateway, error) {
	if len(s.cloud.estate.Admin.CIDRs) == 0 {
		return nil, nil
	}
	return findShutBastion(ctx, s.cloud)
}

func (s *sharedBastion) digest() string { return rangeDigest(blueprint.BastionRanges(s.cloud.estate)) }

func (s *sharedBastion) addMissing(ctx context.Context, g *vpcgw.Gateway) (bool, error) {
	own, err := adminRanges(s.cloud.estate.Admin)
	if err != nil {
		return false, err
	}

	missing := missingFrom(bastionRanges(g), own)
	s.added = append(s.added, missingFrom(s.added, missing)...)
	err = bastionEntries{s.cloud}.change(ctx, g, missing, nil)
	return err == nil && len(missing) > 0, err
}
