package scaleway

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"slices"

	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// bastionEntries changes single entries of a bastion. It is the Callers of a private estate.
type bastionEntries struct{ cloud *Cloud }

func (b bastionEntries) Admit(ctx context.Context, address netip.Addr) (bool, error) {
	g, err := findShutBastion(ctx, b.cloud)
	if g == nil {
		return false, err
	}

	missing := missingFrom(bastionRanges(g), []netip.Prefix{single(address)})
	err = b.change(ctx, g, missing, nil)
	return err == nil && len(missing) > 0, err
}

func (b bastionEntries) Remove(ctx context.Context, chosen func(netip.Addr) bool) ([]netip.Addr, error) {
	g, err := findShutBastion(ctx, b.cloud)
	if g == nil {
		return nil, err
	}

	var entries []netip.Prefix
	var addresses []netip.Addr
	for _, r := range bastionRanges(g) {
		if isCallerEntry(b.cloud.estate, r) && chosen(r.Addr()) {
			entries = append(entries, r)
			addresses = append(addresses, r.Addr())
		}
	}
	return addresses, b.change(ctx, g, nil, entries)
}

// isCallerEntry reports whether an entry of the bastion is a single address that the file does not list.
func isCallerEntry(e *estate.Estate, r netip.Prefix) bool {
	return r.IsSingleIP() && r != estate.Nobody && !slices.Contains(blueprint.BastionRanges(e), r)
}

// strangeEntries returns the entries of a bastion that neither the file nor a caller explains.
func strangeEntries(entries, ofFile []netip.Prefix) []netip.Prefix {
	return slices.DeleteFunc(missingFrom(ofFile, entries), netip.Prefix.IsSingleIP)
}

// change adds and deletes entries, and waits for the gateway. It never leaves the list empty.
func (b bastionEntries) change(ctx context.Context, g *vpcgw.Gateway, add, remove []netip.Prefix) error {
	if len(add)+len(remove) == 0 {
		return nil
	}
	if len(remove) > 0 {
		add = slices.Concat(add, missingFrom(bastionRanges(g), shutRanges))
	}

	ctx, cancel := context.WithTimeout(ctx, openLimit)
	defer cancel()
	for _, r := range add {
		if err := b.add(ctx, g, r); err != nil {
			return err
		}
	}
	for _, r := range remove {
		if err := b.delete(ctx, g, r); err != nil && !api.NotFound(err) {
			return err
		}
	}

	_, err := b.cloud.resources().GatewayRunning(ctx, g.Zone, g.ID, false)
	if len(remove) > 0 && api.NotFound(err) { // destroy has deleted the gateway
		return nil
	}
	return err
}

// add adds one entry, once.
func (b bastionEntries) add(ctx context.Context, g *vpcgw.Gateway, r netip.Prefix) error {
	request := &vpcgw.AddBastionAllowedIPsRequest{Zone: g.Zone, GatewayID: g.ID, IPRange: ipNet(r)}
	post := func(ctx context.Context) error {
		return errOf(b.cloud.gateways.AddBastionAllowedIPs(request, scw.WithContext(ctx)))
	}

	return errOf(api.Ensure(ctx, b.cloud.Caller, resources.ForGateway,
		func(ctx context.Context) (*vpcgw.Gateway, bool, error) { return b.lookUp(ctx, g, r) },
		func(ctx context.Context) (*vpcgw.Gateway, error) {
			return g, b.cloud.resources().OnGateway(ctx, g.Zone, g.ID, post)
		}))
}

// lookUp reads the gateway once it runs, and reports whether it has an entry.
func (b bastionEntries) lookUp(ctx context.Context, g *vpcgw.Gateway, r netip.Prefix) (*vpcgw.Gateway, bool, error) {
	now, err := b.cloud.resources().GatewayRunning(ctx, g.Zone, g.ID, false)
	if err != nil {
		return nil, false, err
	}
	return now, slices.Contains(bastionRanges(now), r), nil
}

// deleteAlone deletes one entry. It builds the request itself, because the SDK puts a Go value into the path instead
// of the range.
func (b bastionEntries) deleteAlone(ctx context.Context, g *vpcgw.Gateway, r netip.Prefix) error {
	path := fmt.Sprintf("/vpc-gw/v2/zones/%s/gateways/%s/bastion-allowed-ips/%s", g.Zone, g.ID,
		url.PathEscape(r.String()))
	return b.cloud.resources().OnGateway(ctx, g.Zone, g.ID, func(ctx context.Context) error {
		return b.cloud.client.Do(&scw.ScalewayRequest{Method: http.MethodDelete, Path: path}, nil, scw.WithContext(ctx))
	})
}

// delete deletes one entry. If Scaleway refuses that request, or takes it and keeps the entry, it replaces the list.
func (b bastionEntries) delete(ctx context.Context, g *vpcgw.Gateway, r netip.Prefix) error {
	err := b.deleteAlone(ctx, g, r)
	if api.Forbidden(err) || ctx.Err() != nil {
		return err
	}

	if _, kept, err := b.lookUp(ctx, g, r); err != nil || !kept {
		return err
	}

	// That reading may lag, and its list would then bring back the addresses of callers that have left.
	if err := api.Sleep(ctx, b.cloud.Pace.Settle); err != nil {
		return err
	}
	now, kept, err := b.lookUp(ctx, g, r)
	if err != nil || !kept {
		return err
	}

	rest := slices.Concat(shutRanges, missingFrom([]netip.Prefix{r, estate.Nobody}, bastionRanges(now)))
	return bastion{cloud: b.cloud, gateway: g.ID}.setRanges(ctx, rest)
}
