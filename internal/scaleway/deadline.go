package scaleway

import (
	"context"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// A throw-away estate has its deadline in a tag of one resource, its root: the VPC, or the first public
// address. The root is created first and deleted last, so an interrupted run leaves nothing without a
// deadline. If the tag is lost, the estate stays.

// IsRoot reports whether a step's resource carries the deadline.
func IsRoot(e *estate.Estate, step string) bool {
	return step == blueprint.ID(blueprint.KindVPC, e.Name) ||
		step == blueprint.ID(blueprint.KindPublicIP, e.NodeName(estate.ControlPlanePool, 1))
}

// deadline is the tag of a root, if the estate has a deadline.
func deadline(e *estate.Estate, step string) []string {
	if e.Expires.IsZero() || !IsRoot(e, step) {
		return nil
	}
	return []string{blueprint.TagExpires + e.Expires.UTC().Format(time.RFC3339)}
}

// expiry reads the deadline. There is none if one of several roots has none.
func (r *reader) expiry() {
	var roots [][]string
	for _, v := range r.f.vpcs {
		roots = append(roots, v.Tags)
	}
	for _, ip := range r.f.publicIPs {
		roots = append(roots, ip.Tags)
	}
	roots = slices.DeleteFunc(roots, func(tags []string) bool {
		return !r.marked(tags) || !IsRoot(r.estate, stepOf(tags))
	})
	for _, tags := range roots {
		at, err := time.Parse(time.RFC3339, tagged(tags, blueprint.TagExpires))
		if err != nil {
			r.inv.Expires = time.Time{}
			return
		}
		if at.After(r.inv.Expires) {
			r.inv.Expires = at
		}
	}
}

// Extend gives a throw-away estate the deadline of this run.
func (c *Cloud) Extend(ctx context.Context) error {
	renewed := func(tags []string) ([]string, bool) {
		step := stepOf(tags)
		tags = slices.DeleteFunc(slices.Clone(tags), func(t string) bool { return strings.HasPrefix(t, blueprint.TagExpires) })
		return append(tags, deadline(c.estate, step)...), c.marked(tags) && IsRoot(c.estate, step)
	}
	vpcs, err := c.resources().ListVPCs(ctx, c.markTags())
	if err != nil {
		return err
	}
	for _, v := range vpcs {
		if tags, is := renewed(v.Tags); is {
			if _, err := c.vpc.UpdateVPC(&vpc.UpdateVPCRequest{Region: c.Region, VpcID: v.ID, Tags: &tags}, scw.WithContext(ctx)); err != nil {
				return c.Failed("could not change the deadline of "+c.estate.Name, err)
			}
		}
	}
	if !c.estate.Public() {
		return nil
	}
	for _, zone := range c.used() {
		ips, err := c.in(zone).resources().ListInstanceIPs(ctx, c.markTags())
		if err != nil {
			return err
		}
		for _, ip := range ips {
			if tags, is := renewed(ip.Tags); is {
				if _, err := c.instances.UpdateIP(&instance.UpdateIPRequest{Zone: zone, IP: ip.ID, Tags: &tags}, scw.WithContext(ctx)); err != nil {
					return c.Failed("could not change the deadline of "+c.estate.Name, err)
				}
			}
		}
	}
	return nil
}
