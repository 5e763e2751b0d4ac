package scaleway

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Check is the result of one check of doctor.
type Check struct {
	Name     string            // such as unused-volumes; names are never changed
	Findings []problem.Problem // none: all is well
	Unread   string            // why it could not be answered; empty when it could
}

// finding is a problem of a resource, which is named with its ID and zone. Checks adds the cause.
func finding(resource, why string, fix advice.Advice) problem.Problem {
	return problem.Problem{Subject: resource, What: resource, Why: why, Advice: fix}
}

func ifNotNeeded[T advice.Advice | advice.Command](removal T) advice.Advice {
	return advice.Sayf("if you do not need it: %s", removal)
}

// Premises are a project as it was read for doctor: the estate, its neighbours
// and what nobody uses, in the estate's region and zone. Nothing in it is filtered by
// the estate's mark. What could not be read is noted, and no check draws a conclusion
// from it.
type Premises struct {
	Inventory *Inventory // nil when it could not be read
	Used      Used       // the caller asks the cluster
	// UserCautions go with the advice to delete a database user, by name.
	UserCautions map[string]string

	cloud       *Cloud
	servers     []*instance.Server
	instanceIPs []*instance.IP
	groups      []*instance.SecurityGroup
	interfaces  []*resources.ListedNIC
	volumes     []*block.Volume
	snapshots   []*block.Snapshot
	vpcs        []*vpc.VPC
	networks    []*vpc.PrivateNetwork
	addresses   []*ipam.IP
	gateways    []*vpcgw.Gateway
	gatewayIPs  []*vpcgw.IP
	ports       []*vpcgw.PatRule
	balancers   []*lb.LB
	balancerIPs []*lb.IP
	unread      map[reading]string
}

// reading is one listing that checks lean on.
type reading string

const (
	readEstate      reading = "the estate"
	readServers     reading = "servers"
	readInstanceIPs reading = "flexible addresses"
	readGroups      reading = "security groups"
	readInterfaces  reading = "private interfaces"
	readNICGroups   reading = "security groups of private interfaces"
	readVolumes     reading = "volumes"
	readSnapshots   reading = "snapshots"
	readVPCs        reading = "VPCs"
	readNetworks    reading = "private networks"
	readAddresses   reading = "private addresses"
	readGateways    reading = "gateways"
	readGatewayIPs  reading = "addresses of gateways"
	readPorts       reading = "port mappings of gateways"
	readBalancers   reading = "load balancers"
	readBalancerIPs reading = "addresses of load balancers"
)

// Examine reads the project. A listing that cannot be read does not end it: what
// the others show is worth knowing.
func (c *Cloud) Examine(ctx context.Context) (*Premises, error) {
	p := &Premises{cloud: c, unread: map[reading]string{}}
	var mu sync.Mutex
	readings := []struct {
		of   reading
		read func(context.Context) error
	}{
		{readEstate, into(&p.Inventory, c.WholeInventory)},
		{readServers, into(&p.servers, func(ctx context.Context) ([]*instance.Server, error) {
			return across(ctx, c, c.all(), (*resources.Client).ListServers)
		})},
		{readInstanceIPs, into(&p.instanceIPs, func(ctx context.Context) ([]*instance.IP, error) {
			return across(ctx, c, c.all(), (*resources.Client).ListInstanceIPs)
		})},
		{readGroups, into(&p.groups, func(ctx context.Context) ([]*instance.SecurityGroup, error) {
			return across(ctx, c, c.all(), (*resources.Client).ListSecurityGroups)
		})},
		{readInterfaces, into(&p.interfaces, func(ctx context.Context) ([]*resources.ListedNIC, error) {
			return across(ctx, c, c.all(), (*resources.Client).ListInterfaces)
		})},
		{readVolumes, into(&p.volumes, func(ctx context.Context) ([]*block.Volume, error) {
			return across(ctx, c, c.all(), (*resources.Client).ListVolumes)
		})},
		{readSnapshots, into(&p.snapshots, func(ctx context.Context) ([]*block.Snapshot, error) {
			return across(ctx, c, c.all(), (*resources.Client).ListBlockSnapshots)
		})},
		{readVPCs, into(&p.vpcs, func(ctx context.Context) ([]*vpc.VPC, error) { return c.resources().ListVPCs(ctx, nil) })},
		{readNetworks, into(&p.networks,
			func(ctx context.Context) ([]*vpc.PrivateNetwork, error) { return c.resources().ListNetworks(ctx, nil) })},
		{readAddresses, into(&p.addresses,
			func(ctx context.Context) ([]*ipam.IP, error) { return c.resources().ListAddresses(ctx, nil, nil) })},
		{readGateways, into(&p.gateways,
			func(ctx context.Context) ([]*vpcgw.Gateway, error) { return c.resources().ListGateways(ctx, nil) })},
		{readGatewayIPs, into(&p.gatewayIPs,
			func(ctx context.Context) ([]*vpcgw.IP, error) { return c.resources().ListGatewayIPs(ctx, nil) })},
		{readPorts, into(&p.ports, c.resources().ListPorts)},
		{readBalancers, into(&p.balancers,
			func(ctx context.Context) ([]*lb.LB, error) { return inZones(ctx, c, c.resources().ListBalancersIn) })},
		{readBalancerIPs, into(&p.balancerIPs,
			func(ctx context.Context) ([]*lb.IP, error) { return inZones(ctx, c, c.resources().ListEdgeIPsIn) })},
	}
	err := api.Together(ctx, len(readings), func(ctx context.Context, i int) error {
		err := readings[i].read(ctx)
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		p.unread[readings[i].of] = reasonOf(err)
		return nil
	})
	if p.Inventory != nil {
		p.unread[readNICGroups] = unreadNICGroups(p.Inventory.Items)
	}
	p.forgetLeaving()
	return p, err
}

// forgetLeaving leaves out what is on its way out: a deletion that takes a while
// is nothing to advise on, least of all to delete it.
func (p *Premises) forgetLeaving() {
	p.interfaces = slices.DeleteFunc(p.interfaces,
		func(v *resources.ListedNIC) bool { return api.Leaving(string(v.Status)) })
	p.volumes = slices.DeleteFunc(p.volumes, func(v *block.Volume) bool { return api.Leaving(string(v.Status)) })
	p.snapshots = slices.DeleteFunc(p.snapshots, func(v *block.Snapshot) bool { return api.Leaving(string(v.Status)) })
	p.gateways = slices.DeleteFunc(p.gateways, func(v *vpcgw.Gateway) bool { return api.Leaving(string(v.Status)) })
	p.balancers = slices.DeleteFunc(p.balancers, func(v *lb.LB) bool { return api.Leaving(string(v.Status)) })
}

// reasonOf is an error in one sentence: what could not be read, and why.
func reasonOf(err error) string {
	var o *outcome.Error
	if errors.As(err, &o) {
		return o.Summary()
	}
	return err.Error()
}

// inZones reads a listing in every zone of the estate's region that has load
// balancers.
func inZones[T any](ctx context.Context, c *Cloud, read func(context.Context, scw.Zone, []string) ([]T, error)) ([]T, error) {
	all, err := api.Each(ctx, c.balancerZones(), func(ctx context.Context, zone scw.Zone) ([]T, error) {
		there, err := read(ctx, zone, nil)
		return there, unlessUnsold(c.estate, zone, err)
	})
	return slices.Concat(all...), err
}

func (c *Cloud) balancerZones() []scw.Zone {
	out := slices.DeleteFunc(zonesWith(c.Region, c.balancers.Zones()), c.leavesOut)
	if !slices.Contains(out, c.Zone) {
		out = append(out, c.Zone)
	}
	return out
}

// question is a check: what it leans on, and how it is answered from that.
type question struct {
	cause problem.Cause // also gives the check its name
	needs []reading
	find  func(p *Premises, g *blueprint.Graph) []problem.Problem
}

func questions() []question { return slices.Concat(ownership, unused, traps) }

// CheckNames lists the names of what Checks returns, in the same order.
func CheckNames() []string {
	var names []string
	for _, q := range questions() {
		names = append(names, q.cause.String())
	}
	return append(names, problem.ClosedProducts.String())
}

// Checks answers every question from what was read. g is what the file asks for.
// It makes no call.
func (p *Premises) Checks(g *blueprint.Graph) []Check {
	var out []Check
	for _, q := range questions() {
		c := Check{Name: q.cause.String()}
		for _, need := range q.needs {
			if c.Unread == "" {
				c.Unread = p.unread[need]
			}
		}
		if c.Unread == "" {
			c.Findings = q.find(p, g)
		}
		for i := range c.Findings {
			c.Findings[i].Cause = q.cause
		}
		out = append(out, c)
	}
	return append(out, p.closed())
}

// closed is the check that everything could be read in which the estate can have
// something.
func (p *Premises) closed() Check {
	c := Check{Name: problem.ClosedProducts.String(), Unread: p.unread[readEstate]}
	if c.Unread == "" && len(p.Inventory.Unread) > 0 {
		c.Unread = "the API key may not read " + strings.Join(p.Inventory.Unread, ", ")
	}
	return c
}
