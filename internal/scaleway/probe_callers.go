package scaleway

import (
	"context"
	"errors"
	"net/netip"
	"slices"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"

	"bastide/internal/plan/blueprint"
)

// EntryTrial is what became of a bastion's list after a call about one entry.
type EntryTrial struct {
	Listed     bool // the list has the entry
	KeptOthers bool // the rest of the list is as before
}

// CallerTrials make the calls with which commands admit their callers, for the probe.
type CallerTrials struct{ Cloud *Cloud }

// TryAddEntry adds one entry to a bastion's list, with the call that admits a caller.
func (t CallerTrials) TryAddEntry(ctx context.Context, gateway string, entry netip.Prefix) (EntryTrial, error) {
	return t.tryEntry(ctx, gateway, entry, bastionEntries{t.Cloud}.add)
}

// TryDeleteEntry deletes one entry from a bastion's list. It does not fall back to replacing the list.
func (t CallerTrials) TryDeleteEntry(ctx context.Context, gateway string, entry netip.Prefix) (EntryTrial, error) {
	return t.tryEntry(ctx, gateway, entry, bastionEntries{t.Cloud}.deleteAlone)
}

func (t CallerTrials) tryEntry(
	ctx context.Context, gateway string, entry netip.Prefix,
	call func(context.Context, *vpcgw.Gateway, netip.Prefix) error,
) (EntryTrial, error) {
	c := t.Cloud
	before, err := c.resources().GatewayRunning(ctx, c.Zone, gateway, false)
	if err != nil {
		return EntryTrial{}, err
	}
	if err := call(ctx, before, entry); err != nil {
		return EntryTrial{}, err
	}
	after, err := c.resources().GatewayRunning(ctx, c.Zone, gateway, false)
	if err != nil {
		return EntryTrial{}, err
	}

	others := func(g *vpcgw.Gateway) string { return rangeText(missingFrom([]netip.Prefix{entry}, bastionRanges(g))) }
	listed := slices.Contains(bastionRanges(after), entry)
	return EntryTrial{Listed: listed, KeptOthers: others(before) == others(after)}, nil
}

// TryAdminRules adds or deletes the rules by which admin.cidrs reach a pool's Talos API, with the calls that admit a
// caller.
func (t CallerTrials) TryAdminRules(ctx context.Context, pool string, present bool) error {
	c := t.Cloud
	var rules []blueprint.Rule
	for _, from := range c.estate.Admin.CIDRs {
		rules = append(rules, acceptTCP(from.Prefix, blueprint.TalosPort))
	}

	return c.eachGroup(ctx, func(c *Cloud, g *instance.SecurityGroup, live []*instance.SecurityGroupRule) error {
		missing := without(rules, rulesOf(live))
		switch {
		case poolOfGroup(c, g) != pool:
			return nil
		case present:
			return addRules(ctx, c, g, missing)
		case len(missing) == len(rules):
			return errors.New("the security group has no rule for admin.cidrs")
		}
		return deleteRules(ctx, c, g, live, rules)
	})
}
