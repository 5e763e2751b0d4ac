package scaleway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// bastion changes the bastion of one gateway. Scaleway's manual says that a newly activated bastion allows 0.0.0.0/0,
// so it is only switched on while no private network is behind it.
type bastion struct {
	cloud   *Cloud
	gateway string // its ID
	want    blueprint.Gateway
}

// apply gives a running gateway its name and the settings of its bastion, and reads them back.
func (b bastion) apply(ctx context.Context, g *vpcgw.Gateway) error {
	attached, err := b.cloud.resources().ListGatewayNetworks(ctx, []string{b.gateway})
	switch {
	case err != nil:
		return err
	case len(attached) == 0:
		_, err := b.configureOrSwitchOff(ctx, g)
		return err
	case g.BastionEnabled, allowsEverybody(b.want):
		return b.configure(ctx, g)
	}

	if err := b.checkDetachable(ctx, attached); err != nil {
		return err
	}
	return b.configureDetached(ctx, g, attached[0])
}

func allowsEverybody(g blueprint.Gateway) bool {
	return slices.Contains(g.BastionAllowed, netip.PrefixFrom(netip.IPv4Unspecified(), 0))
}

// detachmentNotice returns the line of a plan that announces configureDetached, if the change needs that.
func detachmentNotice(have, want blueprint.Gateway, items []Item) []string {
	attached := slices.ContainsFunc(items, func(it Item) bool { return it.Kind == blueprint.KindGatewayNetwork })
	if have.BastionPort != 0 || !attached || allowsEverybody(want) {
		return nil
	}
	return []string{"the bastion is off: up detaches the gateway to switch it on, " +
		"so the nodes cannot reach the internet meanwhile"}
}

// configure switches the bastion on, and then sets its ranges.
func (b bastion) configure(ctx context.Context, g *vpcgw.Gateway) error {
	if !g.BastionEnabled {
		if err := b.update(ctx, vpcgw.UpdateGatewayRequest{EnableBastion: new(true)}); err != nil {
			return err
		}
	}

	mayHaveRevoked := b.cloud.estate.Admin.AdmitCaller && !b.hasTag(g) // a revoked address looks like a caller's
	if !g.BastionEnabled || !b.hasRanges(g) || mayHaveRevoked {
		if err := b.setRanges(ctx, b.ranges()); err != nil {
			return err
		}
	}

	if !b.hasNameAndPort(g) || !b.hasTag(g) {
		change := vpcgw.UpdateGatewayRequest{Name: &b.want.Name, BastionPort: new(uint32(b.want.BastionPort))}
		if !b.hasTag(g) {
			change.Tags = new(withDoorTag(g.Tags, b.want))
		}
		if err := b.update(ctx, change); err != nil {
			return err
		}
	}
	return b.await(ctx, b.asWanted)
}

// configureOrSwitchOff reports as safe that the bastion was read back as restricted, or after an error as off.
func (b bastion) configureOrSwitchOff(ctx context.Context, g *vpcgw.Gateway) (safe bool, err error) {
	err = b.configure(ctx, g)
	if err == nil {
		return true, nil
	}

	return b.switchOff(ctx), err
}

// switchOff reports whether the bastion was read back as off. It may be so although the call is refused.
func (b bastion) switchOff(ctx context.Context) bool {
	if b.update(ctx, vpcgw.UpdateGatewayRequest{EnableBastion: new(false)}) == nil {
		return b.await(ctx, func(g *vpcgw.Gateway) bool { return !g.BastionEnabled }) == nil
	}

	if api.Sleep(ctx, b.cloud.Pace.Settle) != nil { // a reading can lag behind the activation
		return false
	}
	g, err := b.cloud.resources().GatewayRunning(ctx, b.cloud.Zone, b.gateway, false)
	return err == nil && !g.BastionEnabled
}

// checkDetachable returns an error unless the gateway serves only the estate's network.
func (b bastion) checkDetachable(ctx context.Context, attached []*vpcgw.GatewayNetwork) error {
	c := b.cloud
	networks, err := c.resources().ListNetworks(ctx, c.markTags())
	if err != nil {
		return err
	}

	var own string
	for _, n := range networks {
		if c.marked(n.Tags) {
			own = cmp.Or(own, n.ID)
		}
	}

	for _, n := range attached {
		if n.PrivateNetworkID != own {
			return outcome.Fail("cannot safely switch on the bastion of the gateway "+b.want.Name,
				"Scaleway might allow 0.0.0.0/0 at first, and the gateway also serves the private network "+
					n.PrivateNetworkID+", which is not the estate's",
				advice.Sayf("in the Scaleway console, detach that network, or accept the risk and activate the bastion; "+
					"then run `%s`", advice.Up()))
		}
	}
	return nil
}

// configureDetached detaches the network, configures the bastion, and attaches the network as it was. After an
// interruption, the next plan has the rest as ordinary steps.
func (b bastion) configureDetached(ctx context.Context, g *vpcgw.Gateway, n *vpcgw.GatewayNetwork) error {
	if err := b.detach(ctx, n.ID); err != nil {
		return err
	}

	safe, failure := b.configureOrSwitchOff(ctx, g)
	if !safe {
		return b.leftDetached(failure)
	}

	before := attachment{b.gateway, n.PrivateNetworkID, n.IpamIPID, n.MasqueradeEnabled, n.PushDefaultRoute}
	if err := b.attachAgain(ctx, before); err != nil {
		return err
	}
	if failure == nil {
		return nil
	}
	return b.cloud.Failed("the bastion of the gateway "+b.want.Name+
		" is still off; do not switch it on by hand, because it might allow 0.0.0.0/0", failure)
}

// leftDetached explains the outage. It does not wrap err: Apply repeats a step after "not found", and the second
// try would succeed without the attachment.
func (b bastion) leftDetached(err error) error {
	if errors.Is(err, context.Canceled) {
		return err
	}

	why, do := outcome.Explain(b.cloud.Failed("a call failed", err))
	return outcome.Fail("the gateway "+b.want.Name+" is still detached, so the nodes cannot reach the internet",
		why, do.And(advice.Sayf("`%s` restricts the bastion and attaches the gateway", advice.Up())))
}

func (b bastion) update(ctx context.Context, change vpcgw.UpdateGatewayRequest) error {
	change.Zone = b.cloud.Zone
	change.GatewayID = b.gateway
	return b.cloud.resources().OnGateway(ctx, b.cloud.Zone, b.gateway, func(ctx context.Context) error {
		return errOf(b.cloud.gateways.UpdateGateway(&change, scw.WithContext(ctx)))
	})
}

// ranges returns what to allow now. A door that is shut at rest stays shut until the run needs it.
func (b bastion) ranges() []netip.Prefix {
	if b.cloud.estate.ShutsDoor() && !b.cloud.admits.Load() {
		return shutRanges
	}
	if b.cloud.estate.Admin.AdmitCaller {
		return slices.Concat(shutRanges, missingFrom(shutRanges, b.want.BastionAllowed), callerRanges(b.cloud))
	}
	return b.want.BastionAllowed
}

func (b bastion) setRanges(ctx context.Context, ranges []netip.Prefix) error {
	set := &vpcgw.SetBastionAllowedIPsRequest{Zone: b.cloud.Zone, GatewayID: b.gateway, IPRanges: []string{}}
	for _, p := range ranges {
		set.IPRanges = append(set.IPRanges, p.String())
	}
	return b.cloud.resources().OnGateway(ctx, b.cloud.Zone, b.gateway, func(ctx context.Context) error {
		return errOf(b.cloud.gateways.SetBastionAllowedIPs(set, scw.WithContext(ctx)))
	})
}

// await waits until the gateway runs with the settings that done accepts.
func (b bastion) await(ctx context.Context, done func(*vpcgw.Gateway) bool) error {
	wait := api.Wait{What: "the bastion of the gateway " + b.want.Name, To: "take its settings",
		Limit: resources.ForGateway}
	read := b.cloud.resources().ReadGateway(b.cloud.Zone, b.gateway)

	_, err := api.Until(ctx, b.cloud.Caller, wait, read, func(g *vpcgw.Gateway) api.Verdict {
		v := resources.GatewayVerdict(g)
		if !done(g) {
			open := rangeText(bastionRanges(g))
			v.Done = false
			v.Status = fmt.Sprintf("%s, reachable from %s", g.Status, cmp.Or(open, "nowhere"))
		}
		return v
	})
	return err
}

func (b bastion) asWanted(g *vpcgw.Gateway) bool {
	return g.BastionEnabled && b.hasRanges(g) && b.hasNameAndPort(g) && b.hasTag(g)
}

func (b bastion) hasTag(g *vpcgw.Gateway) bool { return appliedRanges(g.Tags) == doorTagValue(b.want) }

func (b bastion) hasRanges(g *vpcgw.Gateway) bool {
	if b.cloud.estate.Admin.AdmitCaller {
		have := bastionRanges(g)
		return len(have) > 0 && len(strangeEntries(have, b.want.BastionAllowed)) == 0
	}
	if b.cloud.estate.ShutsDoor() && IsShut(bastionRanges(g)) {
		return true
	}
	return rangeText(bastionRanges(g)) == rangeText(b.want.BastionAllowed)
}

func (b bastion) hasNameAndPort(g *vpcgw.Gateway) bool {
	return g.Name == b.want.Name && int(g.BastionPort) == b.want.BastionPort
}
