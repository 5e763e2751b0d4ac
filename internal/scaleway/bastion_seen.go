package scaleway

import (
	"context"
	"net/netip"

	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
)

type bastionKey struct{}

// OnBastion returns a context in which an inventory tells of the estate's running bastion as soon as it sees it,
// which is before it is complete. seen must not wait.
func OnBastion(ctx context.Context, seen func(gateway string, at netip.AddrPort)) context.Context {
	return context.WithValue(ctx, bastionKey{}, seen)
}

func tellBastion(ctx context.Context, all []*vpcgw.Gateway) {
	seen, asked := ctx.Value(bastionKey{}).(func(string, netip.AddrPort))
	if !asked || len(all) != 1 || all[0].Status != vpcgw.GatewayStatusRunning || !all[0].BastionEnabled || all[0].IPv4 == nil {
		return
	}
	if address, valid := netip.AddrFromSlice(all[0].IPv4.Address.To4()); valid {
		seen(all[0].ID, netip.AddrPortFrom(address, uint16(all[0].BastionPort)))
	}
}
