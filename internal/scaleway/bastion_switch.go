package scaleway

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
)

var shutRanges = []netip.Prefix{estate.Nobody}

// IsShut reports whether a bastion's ranges are those of a shut door.
func IsShut(ranges []netip.Prefix) bool { return slices.Equal(ranges, shutRanges) }

// bastionSwitch is the Switch of a private estate. It only replaces the ranges, and leaves the bastion on.
type bastionSwitch struct {
	cloud   *Cloud
	opened  bool   // it may have opened the bastion, even if a listing does not show that yet
	applied string // the gateway's appliedRanges at Open

	joined []netip.Prefix // the applied ranges, if Open found them open and added others

	openings *Openings // optional
}

// openLimit keeps a gateway that is stuck from holding up the commands that would report it.
const openLimit = time.Minute

func (s *bastionSwitch) Open(ctx context.Context) error {
	g, err := findShutBastion(ctx, s.cloud)
	if g == nil {
		return err
	}

	s.applied = appliedRanges(g.Tags)
	own, err := adminRanges(s.cloud.estate.Admin)
	if err != nil {
		return err
	}

	if err := s.openings.checkDigest(g.ID, s.applied, rangeDigest(own)); err != nil {
		return err
	}

	// An old checkout or a preview must not lock out a running command that has the applied file.
	have := bastionRanges(g)
	both := slices.Concat(have, slices.DeleteFunc(slices.Clone(own), func(r netip.Prefix) bool {
		return slices.Contains(have, r)
	}))
	switch {
	case rangeDigest(own) == s.applied:
	case len(both) == len(have):
		return nil
	case rangeDigest(have) == s.applied:
		s.joined = have
		own = both
	}
	return errOf(s.open(ctx, g, own))
}

func (s *bastionSwitch) Withdraw(ctx context.Context) error {
	if s.joined == nil {
		return nil
	}

	g, err := findShutBastion(ctx, s.cloud)
	if g == nil || appliedRanges(g.Tags) != rangeDigest(s.joined) {
		return err
	}
	return errOf(s.open(ctx, g, s.joined))
}

// Reopen replaces other ranges only with the lock, so that two commands with different files do not take turns.
func (s *bastionSwitch) Reopen(ctx context.Context, locked bool) (bool, error) {
	g, err := findShutBastion(ctx, s.cloud)
	switch {
	case g == nil:
		return false, err
	case locked:
	case !IsShut(bastionRanges(g)):
		return false, nil
	case s.outdated(g):
		return false, errOutdatedRanges
	}

	own, err := adminRanges(s.cloud.estate.Admin)
	if err != nil {
		return false, err
	}
	return s.open(ctx, g, own)
}

// outdated reports whether ranges other than the file's were applied since Open.
func (s *bastionSwitch) outdated(g *vpcgw.Gateway) bool {
	own, _ := adminRanges(s.cloud.estate.Admin) // Open has reported the error
	now := appliedRanges(g.Tags)
	return now != s.applied && now != rangeDigest(own)
}

func (s *bastionSwitch) open(ctx context.Context, g *vpcgw.Gateway, want []netip.Prefix) (_ bool, err error) {
	if rangeText(bastionRanges(g)) == rangeText(want) {
		return false, nil
	}

	soon, cancel := context.WithTimeout(ctx, openLimit)
	defer cancel()
	if g.Status != vpcgw.GatewayStatusRunning { // if it never runs, Shut has nothing to wait for
		_, err = s.cloud.resources().GatewayRunning(soon, g.Zone, g.ID, false)
	}
	if err == nil {
		err = s.set(soon, g, want)
		s.opened = s.opened || !api.Forbidden(err)
	}

	timedOut := soon.Err() != nil && ctx.Err() == nil
	if err != nil && timedOut {
		return false, fmt.Errorf("the gateway was %s, and did not take the change within %s", g.Status, openLimit)
	}
	return err == nil, err
}

func (s *bastionSwitch) Shut(ctx context.Context) error {
	g, err := findShutBastion(ctx, s.cloud)
	if g == nil || (!s.opened && IsShut(bastionRanges(g))) {
		return err
	}

	if err := s.set(ctx, g, shutRanges); !api.NotFound(err) {
		return err
	}
	return nil
}

// findShutBastion returns the estate's gateway, or nil if it has none with a bastion that is shut at rest.
func findShutBastion(ctx context.Context, c *Cloud) (*vpcgw.Gateway, error) {
	all, err := c.resources().ListGateways(ctx, c.markTags())
	if err != nil {
		return nil, err
	}

	for _, g := range all {
		onDemand := g.BastionEnabled && appliedRanges(g.Tags) != ""
		if c.marked(g.Tags) && onDemand && g.Status != vpcgw.GatewayStatusDeleting {
			return g, nil
		}
	}
	return nil, nil
}

// set waits for the gateway, but not for the ranges: another command may have replaced them by then.
func (s *bastionSwitch) set(ctx context.Context, g *vpcgw.Gateway, ranges []netip.Prefix) error {
	b := bastion{cloud: s.cloud, gateway: g.ID}
	if err := b.setRanges(ctx, ranges); err != nil {
		return err
	}
	return errOf(s.cloud.resources().GatewayRunning(ctx, g.Zone, g.ID, false))
}

// adminRanges checks admin.cidrs again, because some commands run in spite of mistakes in the file.
func adminRanges(admin estate.Admin) ([]netip.Prefix, error) {
	const widest = 16

	var out []netip.Prefix
	for _, r := range admin.CIDRs {
		if r.IsValid() && (r.Bits() >= widest || admin.OpenToTheWorld) {
			out = append(out, r.Masked())
		}
	}
	if len(out) == 0 {
		return nil, errors.New("admin.cidrs contains no valid range")
	}
	return out, nil
}

// DoorOpenSince reports whether the bastion admitted anybody at the reading, and when its gateway last changed.
func (inv *Inventory) DoorOpenSince() (since time.Time, open bool) {
	for _, it := range inv.Items {
		g, isGateway := it.Spec.(blueprint.Gateway)
		if isGateway && g.BastionPort != 0 && !IsShut(g.BastionAllowed) {
			return it.Changed, true
		}
	}
	return time.Time{}, false
}
