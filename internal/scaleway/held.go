package scaleway

import (
	"context"

	"bastide/internal/estate"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Held is a resource of the project that counts for a quota.
type Held struct {
	ID, Zone string
	Type     string      // of a server, or HeldVolume or HeldSnapshot; empty for an address
	Size     estate.Size // of a volume
	Step     string      // that it has in an estate of this name; empty for snapshots, and for what others created
}

func heldStep(c *Cloud, tags []string) string {
	if !c.marked(tags) {
		return ""
	}
	return stepOf(tags)
}

// Holder lists what counts for quotas. A Cloud does so for the zones of the file.
type Holder interface {
	HeldServers(context.Context) ([]Held, error)
	HeldMetal(context.Context) ([]Held, error)
	HeldAddresses(context.Context) ([]Held, error)
	HeldVolumes(context.Context) ([]Held, error)
	HeldSnapshots(context.Context) ([]Held, error)
}

// HolderAt is the Holder of one zone of any project.
func HolderAt(c *Cloud, project, zone string) Holder {
	there := c.Skipping(c.estate.NodeZones())
	there.Caller = c.In(scw.Zone(zone))
	there.Project = project
	return there
}

// The types of what is held in Block Storage.
const (
	HeldVolume   = "volumes"
	HeldSnapshot = "snapshots"
)

// HeldServers lists the project's Instances in the zones of the file.
func (c *Cloud) HeldServers(ctx context.Context) ([]Held, error) {
	return heldServers(ctx, c, c.used()...)
}

// HeldServersIn is HeldServers for any zone.
func (c *Cloud) HeldServersIn(ctx context.Context, zone string) ([]Held, error) {
	return heldServers(ctx, c, scw.Zone(zone))
}

func heldServers(ctx context.Context, c *Cloud, zones ...scw.Zone) (out []Held, err error) {
	all, err := across(ctx, c, zones, (*resources.Client).ListServers)
	for _, s := range all {
		out = append(out, Held{ID: s.ID, Zone: string(s.Zone), Type: s.CommercialType, Step: heldStep(c, s.Tags)})
	}
	return out, err
}

// HeldMetal is HeldServers for Elastic Metal.
func (c *Cloud) HeldMetal(ctx context.Context) (out []Held, err error) {
	all, err := across(ctx, c, c.used(), (*resources.Client).ListMetal)
	for _, s := range all {
		out = append(out, Held{ID: s.ID, Zone: string(s.Zone), Type: s.OfferName, Step: heldStep(c, s.Tags)})
	}
	return out, err
}

// HeldAddresses is HeldServers for the public IPv4 addresses of Instances.
func (c *Cloud) HeldAddresses(ctx context.Context) (out []Held, err error) {
	all, err := across(ctx, c, c.used(), (*resources.Client).ListInstanceIPs)
	for _, ip := range all {
		if ip.Type != instance.IPTypeRoutedIPv6 {
			out = append(out, Held{ID: ip.ID, Zone: string(ip.Zone), Step: heldStep(c, ip.Tags)})
		}
	}
	return out, err
}

// HeldVolumes is HeldServers for the volumes of Block Storage.
func (c *Cloud) HeldVolumes(ctx context.Context) (out []Held, err error) {
	all, err := across(ctx, c, c.used(), (*resources.Client).ListVolumes)
	for _, v := range all {
		if !api.Leaving(string(v.Status)) {
			out = append(out, Held{ID: v.ID, Zone: string(v.Zone), Type: HeldVolume, Size: estate.Size(v.Size),
				Step: heldStep(c, v.Tags)})
		}
	}
	return out, err
}

// HeldSnapshots is HeldServers for the snapshots of Block Storage.
func (c *Cloud) HeldSnapshots(ctx context.Context) (out []Held, err error) {
	all, err := across(ctx, c, c.used(), (*resources.Client).ListBlockSnapshots)
	for _, s := range all {
		out = append(out, Held{ID: s.ID, Zone: string(s.Zone), Type: HeldSnapshot})
	}
	return out, err
}
