package scaleway

import (
	"context"

	"bastide/internal/estate"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Counted is a resource of the project that counts for a quota.
type Counted struct {
	ID, Zone string
	Type     string      // of a server, or CountedVolume or CountedSnapshot; empty for an address
	Size     estate.Size // of a volume
	Step     string      // that it has in an estate of this name; empty for snapshots, and for what others created
}

func countedStep(c *Cloud, tags []string) string {
	if !c.marked(tags) {
		return ""
	}
	return stepOf(tags)
}

// Counter lists what counts for quotas. A Cloud does so for the zones of the file.
type Counter interface {
	CountedServers(context.Context) ([]Counted, error)
	CountedMetal(context.Context) ([]Counted, error)
	CountedAddresses(context.Context) ([]Counted, error)
	CountedVolumes(context.Context) ([]Counted, error)
	CountedSnapshots(context.Context) ([]Counted, error)
}

// HolderAt is the Holder of one zone of any project.
func HolderAt(c *Cloud, project, zone string) Counter {
	there := c.Skipping(c.estate.NodeZones())
	there.Caller = c.In(scw.Zone(zone))
	there.Project = project
	return there
}

// The types of what is held in Block Storage.
const (
	CountedVolume   = "volumes"
	CountedSnapshot = "snapshots"
)

// CountedServers lists the project's Instances in the zones of the file.
func (c *Cloud) CountedServers(ctx context.Context) ([]Counted, error) {
	return countedServers(ctx, c, c.used()...)
}

// CountedServersIn is CountedServers for any zone.
func (c *Cloud) CountedServersIn(ctx context.Context, zone string) ([]Counted, error) {
	return countedServers(ctx, c, scw.Zone(zone))
}

func countedServers(ctx context.Context, c *Cloud, zones ...scw.Zone) (out []Counted, err error) {
	all, err := across(ctx, c, zones, (*resources.Client).ListServers)
	for _, s := range all {
		out = append(out, Counted{ID: s.ID, Zone: string(s.Zone), Type: s.CommercialType, Step: countedStep(c, s.Tags)})
	}
	return out, err
}

// CountedMetal is CountedServers for Elastic Metal.
func (c *Cloud) CountedMetal(ctx context.Context) (out []Counted, err error) {
	all, err := across(ctx, c, c.used(), (*resources.Client).ListMetal)
	for _, s := range all {
		out = append(out, Counted{ID: s.ID, Zone: string(s.Zone), Type: s.OfferName, Step: countedStep(c, s.Tags)})
	}
	return out, err
}

// CountedAddresses is CountedServers for the public IPv4 addresses of Instances.
func (c *Cloud) CountedAddresses(ctx context.Context) (out []Counted, err error) {
	all, err := across(ctx, c, c.used(), (*resources.Client).ListInstanceIPs)
	for _, ip := range all {
		if ip.Type != instance.IPTypeRoutedIPv6 {
			out = append(out, Counted{ID: ip.ID, Zone: string(ip.Zone), Step: countedStep(c, ip.Tags)})
		}
	}
	return out, err
}

// CountedVolumes is CountedServers for the volumes of Block Storage.
func (c *Cloud) CountedVolumes(ctx context.Context) (out []Counted, err error) {
	all, err := across(ctx, c, c.used(), (*resources.Client).ListVolumes)
	for _, v := range all {
		if !api.Leaving(string(v.Status)) {
			out = append(out, Counted{ID: v.ID, Zone: string(v.Zone), Type: CountedVolume, Size: estate.Size(v.Size),
				Step: countedStep(c, v.Tags)})
		}
	}
	return out, err
}

// CountedSnapshots is CountedServers for the snapshots of Block Storage.
func (c *Cloud) CountedSnapshots(ctx context.Context) (out []Counted, err error) {
	all, err := across(ctx, c, c.used(), (*resources.Client).ListBlockSnapshots)
	for _, s := range all {
		out = append(out, Counted{ID: s.ID, Zone: string(s.Zone), Type: CountedSnapshot})
	}
	return out, err
}
