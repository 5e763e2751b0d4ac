package scaleway

import (
	"context"
	"net/netip"

	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
)

type bastionKey struct{}

// OnBastion returns a context for reading an inventory. The reading calls seen as soon as it finds the estate's running
// bastion, so that the caller can connect while the rest is being read. seen must not block.
func OnBastion(ctx context.Context, seen func(gateway string, at netip.AddrPort)) context.Context {
	return context.WithValue(ctx, bastionKey{}, seen)
}

func reportBastion(ctx context.Context, all []*vpcgw.Gateway) {
	seen, asked := ctx.Value(bastionKey{}).(func(string, netip.AddrPort))
	if !asked || len(all) != 1 || all[0].Status != vpcgw.GatewayStatusRunning || !all[0].BastionEnabled ||
		all[0].IPv4 == nil {
		return
	}
	if address, valid := netip.AddrFromSlice(all[0].IPv4.Address.To4()); valid {
		seen(all[0].ID, netip.AddrPortFrom(address, uint16(all[0].BastionPort)))
	}
}
