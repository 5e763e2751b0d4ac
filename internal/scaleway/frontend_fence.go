package scaleway

import (
	"context"
	"net/netip"
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/scaleway/api"
)

// fenceName is the rule of a private frontend's access list that denies the nodes of lost zones. Other rules there are
// the user's.
const fenceName = "bastide-lost-nodes"

func (c *Cloud) listACLs(ctx context.Context, frontend string) ([]*lb.ACL, error) {
	return api.List(ctx, c.Caller, "access rules of frontend "+frontend, func(p api.Page) (*lb.ListACLResponse, error) {
		return c.balancers.ListACLs(&lb.ZonedAPIListACLsRequest{Zone: c.Zone, FrontendID: frontend, Page: p.Number,
			PageSize: p.Size}, p.With)
	}, func(r *lb.ListACLResponse) ([]*lb.ACL, uint64) { return r.ACLs, uint64(r.TotalCount) })
}

// findFences reads the access lists, but only while a zone is lost.
func (f *found) findFences(ctx context.Context, c *Cloud) (err error) {
	f.acls = map[string][]*lb.ACL{}
	for _, frontends := range f.frontends {
		for _, frontend := range frontends {
			if err == nil && len(c.estate.Scaleway.LostZones) > 0 {
				f.acls[frontend.ID], err = c.listACLs(ctx, frontend.ID)
			}
		}
	}
	return err
}

// fenceIn finds the rule, and the addresses that it denies.
func fenceIn(all []*lb.ACL) (rule *lb.ACL, denied []netip.Addr) {
	i := slices.IndexFunc(all, func(a *lb.ACL) bool { return a.Name == fenceName })
	if i < 0 {
		return nil, nil
	}
	match := orZero(all[i].Match)
	for _, text := range match.IPSubnet {
		address, err := netip.ParseAddr(strings.TrimSuffix(orZero(text), "/32"))
		if err == nil && orZero(all[i].Action).Type == lb.ACLActionTypeDeny && !match.Invert {
			denied = append(denied, address)
		}
	}
	slices.SortFunc(denied, netip.Addr.Compare)
	return all[i], denied
}

// setFence creates, changes or deletes the rule.
func setFence(ctx context.Context, c *Cloud, balancer, frontend string, want []netip.Addr) error {
	if len(c.estate.Scaleway.LostZones) == 0 {
		return nil
	}
	deny := &lb.ACLAction{Type: lb.ACLActionTypeDeny}
	match := &lb.ACLMatch{IPSubnet: scw.StringSlicePtr(addrsText(want))}
	return c.onBalancer(ctx, balancer, func(ctx context.Context) error {
		all, err := c.listACLs(ctx, frontend)
		with := scw.WithContext(ctx)
		switch rule, have := fenceIn(all); {
		case err != nil || slices.Equal(have, want):
			return err
		case len(want) == 0:
			return c.balancers.DeleteACL(&lb.ZonedAPIDeleteACLRequest{Zone: c.Zone, ACLID: rule.ID}, with)
		case rule != nil:
			return errOf(c.balancers.UpdateACL(&lb.ZonedAPIUpdateACLRequest{Zone: c.Zone, ACLID: rule.ID, Name: fenceName,
				Action: deny, Match: match}, with))
		}
		return errOf(c.balancers.CreateACL(&lb.ZonedAPICreateACLRequest{Zone: c.Zone, FrontendID: frontend, Name: fenceName,
			Action: deny, Match: match}, with))
	})
}
