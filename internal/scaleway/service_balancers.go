package scaleway

import (
	"context"
	"slices"

	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
)

// Balancer is a load balancer in the estate's project and region.
type Balancer struct {
	ID, Name, Zone string
	Public         map[string]string // its public addresses, by their IDs

	// Own says that the estate's cloud controller has created it, and that nobody has renamed it to keep it.
	Own     bool
	Private []string // the IDs of its private addresses; read only if a cloud controller has created it
}

// Handle returns ZONE/ID, by which the annotation of a Service names the load balancer.
func (b Balancer) Handle() string { return b.Zone + "/" + b.ID }

// ServiceUID returns the UID of the Service after which the load balancer is named, if any.
func (b Balancer) ServiceUID() string { return serviceName.FindString(b.Name) }

// Balancers reads the load balancers in all zones of the region. The old estate of a rebuild is in another project or
// region, so none of its load balancers is among them.
func (a Attachments) Balancers(ctx context.Context) ([]Balancer, error) {
	listed, err := inZones(ctx, a.Cloud, a.Cloud.resources().ListBalancersIn)
	if err != nil {
		return nil, a.Cloud.CannotTell("could not list the load balancers", err)
	}
	return api.Each(ctx, listed, a.describeBalancer)
}

func (a Attachments) describeBalancer(ctx context.Context, read *lb.LB) (Balancer, error) {
	b := Balancer{ID: read.ID, Name: read.Name, Zone: string(read.Zone), Public: map[string]string{}}
	for _, ip := range read.IP {
		b.Public[ip.ID] = ip.IPAddress
	}

	ofController := slices.Contains(read.Tags, tagCloudController) && b.ServiceUID() != ""
	if !ofController || api.Leaving(string(read.Status)) {
		return b, nil
	}

	networks, err := a.Cloud.resources().ListAttachments(ctx, read.Zone, read.ID)
	if api.NotFound(err) { // it was deleted meanwhile
		return b, nil
	}
	if err != nil {
		return b, a.Cloud.CannotTell("could not read the load balancer "+read.ID, err)
	}

	b.Own = a.Cloud.marked(read.Tags)
	for _, n := range networks {
		b.Private = append(b.Private, n.IpamIDs...)
		b.Own = b.Own || slices.ContainsFunc(a.Inventory.Items, func(it Item) bool {
			return it.Kind == blueprint.KindPrivateNetwork && it.CloudID == n.PrivateNetworkID
		})
	}
	return b, nil
}

// RenameBalancer changes the name of a load balancer, and nothing else.
func (a Attachments) RenameBalancer(ctx context.Context, b Balancer, name string) error {
	c := a.Cloud.in(scw.Zone(b.Zone))
	return c.resources().OnBalancer(ctx, b.ID, func(ctx context.Context) error {
		now, err := c.resources().ReadBalancer(c.Zone, b.ID)(ctx)
		if err != nil {
			return err
		}

		// A load balancer's PUT resets each field that it leaves out.
		request := &lb.ZonedAPIUpdateLBRequest{Zone: c.Zone, LBID: b.ID, Name: name, Description: now.Description,
			Tags: now.Tags, SslCompatibilityLevel: now.SslCompatibilityLevel}
		return errOf(c.balancers.UpdateLB(request, scw.WithContext(ctx)))
	})
}

// HasExactly says whether the public addresses of the load balancer are those that a Service reserves by their IDs,
// or else the one in its spec.loadBalancerIP. The cloud controller replaces a load balancer that has any others.
func (b Balancer) HasExactly(ids []string, fixed string) bool {
	if len(ids) == 0 {
		return len(b.Public) == 1 && b.HasAny(nil, fixed)
	}

	lacks := func(id string) bool { return b.Public[id] == "" }
	return len(ids) == len(b.Public) && !slices.ContainsFunc(ids, lacks)
}

// HasPrivate says whether the load balancer has one of the private addresses that a Service reserves.
func (b Balancer) HasPrivate(ids []string) bool {
	return slices.ContainsFunc(ids, func(id string) bool { return slices.Contains(b.Private, id) })
}

// HasAny says whether the load balancer has one of the public addresses that a Service reserves.
func (b Balancer) HasAny(ids []string, fixed string) bool {
	for id, address := range b.Public {
		if slices.Contains(ids, id) || (len(ids) == 0 && address == fixed) {
			return true
		}
	}
	return false
}
