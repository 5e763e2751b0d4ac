package scaleway

import (
	"context"
	"maps"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// besideNodes are the kinds that are in the zones of the nodes. The gateway and the load balancer are in
// the estate's home, and all else belongs to the region.
var besideNodes = []blueprint.Kind{blueprint.KindPublicIP, blueprint.KindSecurityGroup, blueprint.KindPlacementGroup, blueprint.KindSnapshot,
	blueprint.KindVolume, blueprint.KindServer, blueprint.KindMetalServer}

// in is the same view in another zone.
func (c *Cloud) in(zone scw.Zone) *Cloud {
	if zone == "" || zone == c.Zone {
		return c
	}
	there := *c
	there.Caller = c.Caller.In(zone)
	return &there
}

// For is the view of a copy of the file that has its roster.
func (c Cloud) For(e *estate.Estate) *Cloud {
	c.estate = e
	return &c
}

// at is the view of the zone that a step is in.
func (c *Cloud) at(j job) *Cloud {
	switch spec := j.step.Spec.(type) {
	case blueprint.SecurityGroup:
		return c.in(scw.Zone(spec.Zone))
	case blueprint.PlacementGroup:
		return c.in(scw.Zone(spec.Zone))
	case blueprint.Snapshot:
		return c.in(scw.Zone(spec.Zone))
	case blueprint.SecurityRules:
		group, _ := j.known.Get(spec.Group)
		return c.in(scw.Zone(group.Zone))
	}
	return c.Of(j.step.Node)
}

// Of is the view of the zone that a node is in.
func (c *Cloud) Of(node string) *Cloud {
	for _, n := range c.estate.Nodes() {
		if n.Name == node {
			return c.in(scw.Zone(n.Zone))
		}
	}
	return c
}

// used are the zones in which the file has nodes, the home first.
func (c *Cloud) used() []scw.Zone {
	zones := []scw.Zone{c.Zone}
	for _, z := range c.estate.NodeZones() {
		if zone := scw.Zone(z); !slices.Contains(zones, zone) && zone != "" && !c.leavesOut(zone) {
			zones = append(zones, zone)
		}
	}
	return zones
}

// all are the zones of the region in which nodes can be, the home first. An earlier file may have named
// any of them.
func (c *Cloud) all() []scw.Zone {
	zones := c.used()
	for _, z := range zonesWith(c.Region, c.instances.Zones()) {
		if slices.Contains(zonesWith(c.Region, c.blocks.Zones()), z) && !slices.Contains(zones, z) && !c.leavesOut(z) {
			zones = append(zones, z)
		}
	}
	return zones
}

// across reads a listing of the whole project in several zones.
func across[T any](
	ctx context.Context, c *Cloud, zones []scw.Zone, list func(*resources.Client, context.Context, []string) ([]T, error),
) ([]T, error) {
	all, err := api.Each(ctx, zones, func(ctx context.Context, zone scw.Zone) ([]T, error) {
		there, err := list(c.in(zone).resources(), ctx, nil)
		return there, unlessUnsold(c.estate, zone, err)
	})
	return slices.Concat(all...), err
}

// findIn reads what nodes have in other zones than the home.
func (c *Cloud) findIn(ctx context.Context, zones []scw.Zone) (*found, error) {
	kinds := len(besideNodes)
	each := make([]found, kinds*len(zones))
	err := api.Together(ctx, len(each), func(ctx context.Context, i int) error {
		zone := zones[i/kinds]
		return each[i].list(ctx, c.in(zone), besideNodes[i%kinds])
	})
	out := &found{rules: map[string][]*instance.SecurityGroupRule{}}
	for i := range each {
		out.join(&each[i])
	}
	return out, err
}

// join adds what was found in another zone.
func (f *found) join(o *found) {
	f.publicIPs = append(f.publicIPs, o.publicIPs...)
	f.groups = append(f.groups, o.groups...)
	f.placements = append(f.placements, o.placements...)
	f.points = append(f.points, o.points...)
	f.images = append(f.images, o.images...)
	f.snapshots = append(f.snapshots, o.snapshots...)
	f.volumes = append(f.volumes, o.volumes...)
	f.servers = append(f.servers, o.servers...)
	f.nicGroups = append(f.nicGroups, o.nicGroups...)
	f.metal = append(f.metal, o.metal...)
	f.metalNetworks = append(f.metalNetworks, o.metalNetworks...)
	f.others = append(f.others, o.others...)
	f.dark = append(f.dark, o.dark...)
	maps.Copy(f.rules, o.rules)
	for _, what := range o.unread {
		if !slices.Contains(f.unread, what) {
			f.unread = append(f.unread, what)
		}
	}
}

// findStrewn looks for nodes in zones that the file does not name, if one is missing in the others. A zone
// that does not answer stops nobody, unless something unknown uses an address that is booked for a node.
func (c *Cloud) findStrewn(ctx context.Context, f *found, zones []scw.Zone) error {
	if len(zones) == 0 || !c.misses(f) {
		return nil
	}
	must := slices.ContainsFunc(f.unexplained(), func(ip *ipam.IP) bool { return c.marked(ip.Tags) })
	there := make([]*found, len(zones))
	err := api.Together(ctx, len(zones), func(ctx context.Context, i int) (err error) {
		soon := ctx
		if !must {
			var cancel context.CancelFunc
			soon, cancel = context.WithTimeout(ctx, briefly)
			defer cancel()
		}
		if there[i], err = c.findIn(soon, zones[i:i+1]); err == nil || must || ctx.Err() != nil {
			return err
		}
		there[i] = &found{dark: []scw.Zone{zones[i]}}
		return nil
	})
	if err != nil {
		return err
	}
	for _, o := range there {
		f.join(o)
	}
	return nil
}

// misses says whether a node has no server in the zones that were read: one with a booked address, or one
// of a public estate's file.
func (c *Cloud) misses(f *found) bool {
	there, wanted := map[string]bool{}, map[string]bool{}
	for _, s := range f.servers {
		there[nodeOf(stepOf(s.Tags))] = true
	}
	for _, s := range f.metal {
		there[nodeOf(stepOf(s.Tags))] = true
	}
	for _, ip := range f.addresses {
		if node := nodeOf(stepOf(ip.Tags)); c.marked(ip.Tags) {
			_, _, wanted[node] = c.estate.ParseName(node)
		}
	}
	if c.estate.Public() {
		for _, n := range c.estate.Nodes() {
			wanted[n.Name] = true
		}
	}
	for node, is := range wanted {
		if is && !there[node] {
			return true
		}
	}
	return false
}

// Placed are the zones of the nodes that exist. Those that are being replaced can go elsewhere, but public
// addresses never leave their zone.
func (inv *Inventory) Placed(replaced []string) map[string]string {
	out := map[string]string{}
	for _, it := range inv.Items { // a server comes after its volumes, and counts more
		node := nodeOf(it.Step)
		if it.Zone == "" || node == "" || it.Second || api.Leaving(it.Status) || slices.Contains(replaced, node) && it.Kind != blueprint.KindPublicIP {
			continue
		}
		out[node] = it.Zone
	}
	return out
}

// Types are the types of the Instances that exist and are not being replaced. One whose processor cannot boot
// its disk does not count: then the file's type can be the repair.
func (inv *Inventory) Types(replaced []string) map[string]string {
	images, disks, out := map[string]string{}, map[string]string{}, map[string]string{}
	for _, it := range inv.Items { // images come before volumes, and those before servers
		node := nodeOf(it.Step)
		switch s := it.Spec.(type) {
		case blueprint.Snapshot:
			images[it.CloudID] = tagged(it.tags, blueprint.TagArch)
		case blueprint.Volume:
			if arch, known := images[inv.parents[it.CloudID]]; known {
				disks[node] = arch
			}
		case blueprint.Server:
			has := inv.archOf(s.Type)
			if arch, known := disks[node]; node == "" || it.Second || api.Leaving(it.Status) || slices.Contains(replaced, node) || known && arch != has {
				continue
			}
			out[node] = s.Type
		}
	}
	return out
}
