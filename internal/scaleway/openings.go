package scaleway

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"

	"bastide/internal/plan/blueprint"
)

var errOutdatedRanges = errors.New("another run has changed admin.cidrs; pull the file, and start this command again")

// Openings remembers which admin ranges were applied when a command first opened the way to the nodes. With it, a
// command that runs for days does not admit a range that up has removed since.
type Openings struct {
	digests sync.Map // the appliedRanges of each gateway, by its ID
	applied sync.Map // each netip.Prefix that the security groups have shown as applied
	callers sync.Map // each netip.Addr that the command has had
}

// IsNewCaller reports whether the command has this address for the first time.
func (o *Openings) IsNewCaller(address netip.Addr) bool {
	if o == nil {
		return true
	}
	_, had := o.callers.LoadOrStore(address, true)
	return !had
}

// Switch returns a switch that shares this memory. Without one, it is NewSwitch.
func (o *Openings) Switch(c *Cloud) Switch {
	switch {
	case o == nil:
		return NewSwitch(c)
	case c.estate.Public():
		return rememberingGroups{groupSwitch{c}, o}
	case c.estate.Admin.AdmitCaller:
		return &sharedBastion{cloud: c, openings: o}
	}
	return &bastionSwitch{cloud: c, openings: o}
}

// checkDigest fails if ranges other than the file's were applied to a gateway since an earlier opening.
func (o *Openings) checkDigest(gateway, applied, ofFile string) error {
	if o == nil {
		return nil
	}

	earlier, known := o.digests.Load(gateway)
	if known && earlier != applied && applied != ofFile {
		return errOutdatedRanges
	}
	o.digests.Store(gateway, applied)
	return nil
}

// wasRemoved reports whether a range was applied at an earlier opening, and is not any more.
func (o *Openings) wasRemoved(admin netip.Prefix, rules []blueprint.Rule) bool {
	if !revoked(admin, rules) {
		o.applied.Store(admin, true)
		return false
	}
	_, wasApplied := o.applied.Load(admin)
	return wasApplied
}

// rememberingGroups is the groupSwitch of a command with Openings.
type rememberingGroups struct {
	groupSwitch
	openings *Openings
}

func (s rememberingGroups) Open(ctx context.Context) error {
	return s.cloud.eachGroup(ctx, func(c *Cloud, g *instance.SecurityGroup, live []*instance.SecurityGroupRule) error {
		have := rulesOf(live)
		wanted := slices.DeleteFunc(blueprint.OnDemand(c.estate), func(r blueprint.Rule) bool {
			return s.openings.wasRemoved(r.Range, have)
		})
		return addRules(ctx, c, g, without(wanted, have))
	})
}
