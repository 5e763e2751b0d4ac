package scaleway

import (
	"context"
	"fmt"
	"slices"
	"sort"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Inventory reads everything of the estate, one listing per kind of resource
// and all at the same time. Any listing that cannot be read to its end makes
// the whole an error with exit code 4, because unknown is not absent.
func (c *Cloud) Inventory(ctx context.Context) (*Inventory, error) {
	f, err := c.findAll(ctx, c.used())
	if err != nil {
		return nil, err
	}
	return c.interpret(f), nil
}

// findAll reads the listings of some zones, and then what they point at and do not show.
func (c *Cloud) findAll(ctx context.Context, zones []scw.Zone) (*found, error) {
	f, err := c.findSettled(ctx, zones)
	if err != nil {
		return nil, err
	}
	if err := c.findElsewhere(ctx, f); err != nil {
		return nil, err
	}
	f.copies.doubts = map[string]doubt{}
	f.setCopiesAside(c)
	if err := f.setDatabaseCopiesAside(ctx, c); err != nil {
		return nil, err
	}
	if err := api.All(ctx,
		func(ctx context.Context) error { return c.findOrphans(ctx, f) },
		func(ctx context.Context) error { return c.findGuests(ctx, f) },
		func(ctx context.Context) error { return f.findACLs(ctx, c) },
		func(ctx context.Context) error { return f.findDumpedEngine(ctx, c) },
	); err != nil {
		return nil, err
	}
	if err := f.setLostAside(c); err != nil {
		return nil, err
	}
	return f, c.findGone(ctx, f)
}

// findSettled reads the listings again while they contradict each other, until any
// lag is over: something unknown seems to use one of the estate's own bookings. IPAM
// lags behind the other products, and another run may just have made what one
// listing shows and an earlier one does not.
func (c *Cloud) findSettled(ctx context.Context, zones []scw.Zone) (*found, error) {
	for begun := time.Now(); ; {
		last := time.Since(begun) > c.Pace.Settle // asked before: a slow reading may have begun in the lag
		f, err := c.find(ctx, zones)
		inUse := func(ip *ipam.IP) bool { return c.marked(ip.Tags) && f.successorOf(ip) == nil }
		if err != nil || last || !slices.ContainsFunc(f.unexplained(), inUse) {
			return f, err
		}
		if err := api.Sleep(ctx, max(c.Pace.First, c.Pace.Settle/5)); err != nil {
			return nil, err
		}
	}
}

func (c *Cloud) find(ctx context.Context, zones []scw.Zone) (*found, error) {
	f, beside := &found{}, &found{}
	lists := []func(context.Context) error{into(&beside, func(ctx context.Context) (*found, error) { return c.findIn(ctx, zones[1:]) })}
	for _, k := range blueprint.Kinds() {
		if handlers[k.Kind].list != nil {
			lists = append(lists, func(ctx context.Context) error { return f.list(ctx, c, k.Kind) })
		}
	}
	if err := api.All(ctx, lists...); err != nil {
		return nil, err
	}
	f.join(beside)
	f.discard(c.partial.result())
	return f, c.findStrewn(ctx, f, c.all()[len(zones):])
}

func into[T any](place *T, read func(context.Context) (T, error)) func(context.Context) error {
	return func(ctx context.Context) (err error) {
		*place, err = read(ctx)
		return err
	}
}

// findGateways reads all of the project's: one that has lost the mark is in the way.
func (c *Cloud) findGateways(ctx context.Context, f *found) error {
	all, err := c.resources().ListGateways(ctx, nil)
	var ids []string
	f.allGateways = all
	for _, g := range all {
		g.GatewayNetworks = slices.DeleteFunc(g.GatewayNetworks, func(n *vpcgw.GatewayNetwork) bool { return n == nil })
		if c.marked(g.Tags) {
			f.gateways = append(f.gateways, g)
			ids = append(ids, g.ID)
		}
	}
	if err != nil || len(ids) == 0 {
		return err
	}
	f.attached, err = c.resources().ListGatewayNetworks(ctx, ids)
	return err
}

func (c *Cloud) findGroups(ctx context.Context, f *found) error {
	all, err := listOurs(ctx, c, f, c.resources().ListSecurityGroups)
	if err != nil {
		return err
	}
	f.groups = all
	sort.SliceStable(f.groups, func(i, j int) bool { return orZero(f.groups[i].CreationDate).Before(orZero(f.groups[j].CreationDate)) })
	rules, err := api.Each(ctx, f.groups, func(ctx context.Context, g *instance.SecurityGroup) ([]*instance.SecurityGroupRule, error) {
		return c.resources().ListRules(ctx, g.ID)
	})
	f.rules = map[string][]*instance.SecurityGroupRule{}
	for i, g := range f.groups {
		f.rules[g.ID] = rules[i]
	}
	return err
}

func (c *Cloud) findBalancers(ctx context.Context, f *found) error {
	all, err := listOurs(ctx, c, f, c.resources().ListBalancers)
	if err != nil {
		return err
	}
	f.balancers = all
	n := len(f.balancers)
	attachments, backends, frontends := make([][]*lb.PrivateNetwork, n), make([][]*lb.Backend, n), make([][]*lb.Frontend, n)
	err = api.Together(ctx, 3*n, func(ctx context.Context, i int) (err error) {
		id := f.balancers[i/3].ID
		switch i % 3 {
		case 0:
			attachments[i/3], err = c.resources().ListAttachments(ctx, c.Zone, id)
		case 1:
			backends[i/3], err = c.resources().ListBackends(ctx, id)
		case 2:
			frontends[i/3], err = c.resources().ListFrontends(ctx, id)
		}
		if api.NotFound(err) {
			err = nil // the load balancer was being deleted and is gone now
		}
		return err
	})
	f.attachments, f.backends, f.frontends = map[string][]*lb.PrivateNetwork{}, map[string][]*lb.Backend{}, map[string][]*lb.Frontend{}
	for i, b := range f.balancers {
		f.attachments[b.ID], f.backends[b.ID], f.frontends[b.ID] = attachments[i], backends[i], frontends[i]
	}
	return err
}

// findElsewhere refuses an estate that is in another region or zone than the file
// says: it would be made a second time, and the first would be forgotten. Other
// regions are asked only while this one has no VPC or network of the estate, other zones
// only while addresses are booked and this one has no gateway.
func (c *Cloud) findElsewhere(ctx context.Context, f *found) error {
	for _, g := range f.groups {
		if g.Zone != c.Zone && ofHome(g) {
			return c.moved(g.Zone, c.Zone)
		}
	}
	mark := []string{blueprint.TagEstate + c.estate.Name}
	hasNetwork := slices.ContainsFunc(f.networks, func(n *vpc.PrivateNetwork) bool { return c.marked(n.Tags) })
	absent := len(f.vpcs) == 0 && !hasNetwork && f.leftOut[VPC] == nil
	if absent && !c.Rebuilds && !c.BesideNamesake {
		return ask(ctx, c, c.Region, c.vpc.Regions(), func(ctx context.Context, region scw.Region) (int, error) {
			return countNetworks(ctx, c, region, mark)
		})
	}
	booked := false
	for _, ip := range f.addresses {
		booked = booked || c.marked(ip.Tags)
	}
	if !booked || len(f.gateways) > 0 {
		return nil
	}
	zones := zonesWith(c.Region, c.gateways.Zones())
	return ask(ctx, c, c.Zone, zones, func(ctx context.Context, zone scw.Zone) (int, error) {
		r, err := c.gateways.ListGateways(&vpcgw.ListGatewaysRequest{Zone: zone, ProjectID: &c.Project, Tags: mark}, scw.WithContext(ctx))
		if err != nil {
			return 0, err
		}
		return len(r.Gateways), nil
	})
}

// countNetworks counts the estate's VPCs in a region, or else its private networks, because a shared VPC has no tags.
func countNetworks(ctx context.Context, c *Cloud, region scw.Region, mark []string) (int, error) {
	vpcs, err := c.vpc.ListVPCs(&vpc.ListVPCsRequest{Region: region, ProjectID: &c.Project, Tags: mark},
		scw.WithContext(ctx))
	if err != nil {
		return 0, err
	}
	if len(vpcs.Vpcs) > 0 {
		return len(vpcs.Vpcs), nil
	}

	networks, err := c.vpc.ListPrivateNetworks(
		&vpc.ListPrivateNetworksRequest{Region: region, ProjectID: &c.Project, Tags: mark}, scw.WithContext(ctx))
	if err != nil {
		return 0, err
	}
	return len(networks.PrivateNetworks), nil
}

// briefly is how long other places may take to answer.
const briefly = 10 * time.Second

// ask looks for the estate in every place but the file's. A place that does not
// answer stops nobody: an estate would never begin while some other region is out
// of order or closed to the account.
func ask[P ~string](ctx context.Context, c *Cloud, here P, places []P, count func(context.Context, P) (int, error)) error {
	return api.Together(ctx, len(places), func(ctx context.Context, i int) error {
		there := places[i]
		if there == here {
			return nil
		}
		ctx, cancel := context.WithTimeout(ctx, briefly)
		defer cancel()
		if n, err := count(ctx, there); err != nil || n == 0 {
			return nil
		}
		return c.moved(there, here)
	})
}

func (c *Cloud) moved(there, here any) error {
	if c.Rebuilds {
		return outcome.Refuse("nothing was rebuilt", fmt.Sprintf("this project still has %s in %s", c.estate.Name, there),
			"write another scaleway.region or scaleway.project into the file")
	}
	return outcome.Refuse(fmt.Sprintf("%s is in %s; an estate cannot move", c.estate.Name, there), fmt.Sprintf("the file says %s", here),
		advice.Sayf("write %s in the file again; to move, run `%s` with that file first, or give the estate in %s another "+
			"name; if a rebuild has moved it, your file is only old, so destroy nothing",
			there, advice.Bastide("destroy", advice.Env), here))
}
