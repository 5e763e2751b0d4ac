package scaleway

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
)

// fenceName is the rule of a private frontend's access list that denies the nodes of lost zones. Other rules there are
// the user's.
const fenceName = "bastide-lost-nodes"

// fenceIn finds the addresses that the rule denies.
func fenceIn(all []*lb.ACL) (denied []netip.Addr) {
	i := slices.IndexFunc(all, func(a *lb.ACL) bool { return a.Name == fenceName })
	if i < 0 {
		return nil
	}
	match := orZero(all[i].Match)
	for _, text := range match.IPSubnet {
		address, err := netip.ParseAddr(strings.TrimSuffix(orZero(text), "/32"))
		if err == nil && orZero(all[i].Action).Type == lb.ACLActionTypeDeny && !match.Invert {
			denied = append(denied, address)
		}
	}
	slices.SortFunc(denied, netip.Addr.Compare)
	return denied
}

// fence creates, changes or deletes the rule.
func (l accessList) fence(ctx context.Context, want []netip.Addr) error {
	if len(l.cloud.estate.Scaleway.LostZones) == 0 {
		return nil
	}
	return l.cloud.resources().OnBalancer(ctx, l.balancer, func(ctx context.Context) error {
		if len(want) > 0 {
			return l.put(ctx, fenceName, 0, lb.ACLActionTypeDeny, addrsText(want)...)
		}
		rule, found, err := l.named(fenceName)(ctx)
		if err != nil || !found {
			return err
		}
		return l.delete(ctx, rule)
	})
}
