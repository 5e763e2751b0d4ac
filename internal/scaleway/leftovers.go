package scaleway

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// tagCloudController is on every load balancer that Scaleway's cloud controller
// makes; it says nothing about which cluster it is of.
// (scaleway-cloud-controller-manager, scaleway/loadbalancers.go)
const tagCloudController = "managed-by-scaleway-cloud-controller-manager"

// serviceName is what a cloud controller calls a load balancer: the UID of its
// Service, with an optional prefix. (the same file, GetLoadBalancerName)
var serviceName = regexp.MustCompile(`[0-9a-f]{8}-([0-9a-f]{4}-){3}[0-9a-f]{12}$`)

// The storage driver tags nothing. Its volumes have the name of their
// PersistentVolume, its snapshots that of their VolumeSnapshotContent, with an
// optional prefix before it. (scaleway-csi, pkg/driver/controller.go; the names
// are the defaults of external-provisioner and external-snapshotter)
var (
	claimName    = regexp.MustCompile(`(^|.-)pvc-[0-9a-f]{8}-([0-9a-f]{4}-){3}[0-9a-f]{12}$`)
	snapshotName = regexp.MustCompile(`(^|.-)snapshot-[0-9a-f]{8}-([0-9a-f]{4}-){3}[0-9a-f]{12}$`)
)

// Lookalike is something that may be the estate's and that nothing ties to it:
// it is named, and never changed or deleted.
type Lookalike struct {
	Kind blueprint.Kind
	Name string
	ID   string
	Zone string
	Why  string // why it may be the estate's, and why it does not count
}

// remains is what the project has of the kinds that a cluster makes by itself.
type remains struct {
	volumes   []*block.Volume
	snapshots []*block.Snapshot
	balancers []*lb.LB
	addresses []*lb.IP // public ones, of load balancers
	// databaseSnapshots are read only where the estate has a database.
	databaseSnapshots []*rdb.Snapshot
	databaseBackups   []Item              // of restore points
	networks          map[string][]string // of a cloud controller's load balancer
}

// WholeInventory is Inventory with what the cluster's cloud controller and
// storage driver made, and with what looks like the estate's. It reads the
// listings of the whole project, so a command uses it that takes down or looks
// for what was forgotten, and not each plan.
func (c *Cloud) WholeInventory(ctx context.Context) (*Inventory, error) {
	var f *found
	var unlisted error // it counts only if the estate has a database
	r := &remains{networks: map[string][]string{}}
	listSnapshots := sync.OnceFunc(func() {
		unlisted = c.partial.read(ctx, Databases, into(&r.databaseSnapshots, c.resources().ListDatabaseSnapshots))
	})
	listBackups := into(&r.databaseBackups, DatabaseBackups{c}.List)
	listVolumes := into(&r.volumes, func(ctx context.Context) ([]*block.Volume, error) {
		return across(ctx, c, c.all(), (*resources.Client).ListVolumes)
	})
	listBlockSnapshots := into(&r.snapshots, func(ctx context.Context) ([]*block.Snapshot, error) {
		return across(ctx, c, c.all(), (*resources.Client).ListBlockSnapshots)
	})
	err := api.All(ctx,
		func(context.Context) error {
			if c.estate.Services.Postgres != nil {
				listSnapshots()
			}
			return nil
		},
		func(ctx context.Context) (err error) {
			if c.estate.DumpsDatabases() {
				err = c.partial.read(ctx, Databases, listBackups)
			}
			return err
		},
		func(ctx context.Context) (err error) { f, err = c.findAll(ctx, c.all()); return err },
		func(ctx context.Context) error { return c.partial.read(ctx, BlockStorage, listVolumes) },
		func(ctx context.Context) error { return c.partial.read(ctx, BlockStorage, listBlockSnapshots) },
		func(ctx context.Context) error {
			list := func(ctx context.Context) error { return c.findControllerBalancers(ctx, r) }
			return c.partial.read(ctx, LoadBalancers, list)
		},
	)
	if err != nil {
		return nil, err
	}
	if len(f.databases) == 0 {
		r.databaseSnapshots = nil
	} else {
		listSnapshots()
		if unlisted != nil {
			return nil, unlisted
		}
	}
	if len(f.databases) > 0 && c.estate.Services.Postgres == nil { // as for destroy, which reads only a part of the file
		if err := c.partial.read(ctx, Databases, listBackups); err != nil {
			return nil, err
		}
	}
	f.remains = r
	return c.interpret(f), nil
}

// findControllerBalancers looks in every zone of the region: a service may ask
// for a load balancer in another zone than its nodes.
func (c *Cloud) findControllerBalancers(ctx context.Context, r *remains) error {
	var err error
	if r.balancers, err = inZones(ctx, c, c.resources().ListBalancersIn); err != nil {
		return err
	}
	if r.addresses, err = inZones(ctx, c, c.resources().ListEdgeIPsIn); err != nil {
		return err
	}
	made := slices.DeleteFunc(slices.Clone(r.balancers), func(b *lb.LB) bool { return !slices.Contains(b.Tags, tagCloudController) })
	attached, err := api.Each(ctx, made, func(ctx context.Context, b *lb.LB) ([]*lb.PrivateNetwork, error) {
		all, err := c.resources().ListAttachments(ctx, b.Zone, b.ID)
		if api.NotFound(err) {
			err = nil // it was being deleted and is gone now
		}
		return all, err
	})
	for i, b := range made {
		for _, n := range attached[i] {
			r.networks[b.ID] = append(r.networks[b.ID], n.PrivateNetworkID)
		}
	}
	return err
}

// leftovers brings what the cluster made and what only looks like it. Names are
// no proof: a load balancer is the cluster's when it is in the estate's network
// or carries its mark, a volume when a node has it or it carries the mark, which
// a teardown puts on it before its node goes.
func (r *reader) leftovers() {
	if r.f.remains == nil {
		return
	}
	ids := map[string]bool{}
	for i, it := range r.inv.Items {
		ids[it.CloudID] = true
		if it.Kind == blueprint.KindPostgres {
			r.inv.Items[i].leaves = append(r.snapshotsOf(it.CloudID),
				DatabaseBackups{r.Cloud}.kept(r.f.remains.databaseBackups)...)
		}
	}
	r.controllerBalancers()
	r.idleAddresses()
	r.clusterVolumes(ids)
	r.clusterSnapshots(ids)
}

func (r *reader) controllerBalancers() {
	for _, b := range r.f.remains.balancers {
		if !slices.Contains(b.Tags, tagCloudController) {
			continue
		}
		if !serviceName.MatchString(b.Name) {
			continue // renamed, which is how a person keeps one: its controller leaves it alone, too
		}
		tied := r.marked(b.Tags)
		networks := r.f.remains.networks[b.ID]
		for _, id := range networks {
			_, ours := r.refs[id]
			tied = tied || ours
		}
		for _, ip := range r.f.addresses { // one that is going has left its network, not yet its address
			_, ours := r.refs[r.f.networkOf(ip)]
			tied = tied || ours && ip.Resource != nil && ip.Resource.ID == b.ID
		}
		if !tied {
			if !api.Leaving(string(b.Status)) && !r.inUseElsewhere(networks) {
				r.lookalike(blueprint.KindClusterBalancer, b.Name, b.ID, string(b.Zone),
					"a cloud controller created it, and without a private network nothing shows for which cluster")
			}
			continue
		}
		addresses := r.addressesOf(b)
		r.inv.Items = append(r.inv.Items, Item{Kind: blueprint.KindClusterBalancer, Name: b.Name, CloudID: b.ID, Zone: string(b.Zone),
			Status: string(b.Status), Settled: resources.BalancerVerdict(b).Done, Created: orZero(b.CreatedAt),
			leaves: addresses, shared: len(addresses) < len(b.IP),
			Spec: r.balancerSpec(b)})
	}
}

// Served takes in what the cluster knows of its load balancers: by the UID of a Service, whether
// its public addresses were reserved. All others came with the load balancer, and go with it.
func (inv *Inventory) Served(reserved map[string]bool) {
	for i, it := range inv.Items {
		theirs, known := reserved[serviceName.FindString(it.Name)]
		switch {
		case it.Kind != blueprint.KindClusterBalancer || !known:
		case theirs:
			for n := range it.leaves {
				it.leaves[n].Why = "it was reserved for a Service; " + addressCost
			}
		case !it.shared:
			inv.Items[i].releases, inv.Items[i].leaves = true, nil
		}
	}
}

// idleAddresses are those that no load balancer has: an earlier teardown may
// have kept them.
func (r *reader) idleAddresses() {
	for _, ip := range r.f.remains.addresses {
		if orZero(ip.LBID) == "" && !ofSomeEstate(ip.Tags) {
			r.lookalike(blueprint.KindClusterAddress, ip.IPAddress, ip.ID, string(ip.Zone),
				fmt.Sprintf("no load balancer uses it, and %s; if nobody needs it: %s", addressCost,
					r.removal(blueprint.KindClusterAddress, ip.ID, string(ip.Zone))))
		}
	}
}

// inUseElsewhere says that one of the networks is not the estate's and exists.
func (r *reader) inUseElsewhere(networks []string) bool {
	for _, n := range r.f.networks {
		if slices.Contains(networks, n.ID) && !r.marked(n.Tags) {
			return true
		}
	}
	return false
}

func (r *reader) clusterVolumes(known map[string]bool) {
	servers := r.inv.servers()
	for _, v := range r.f.remains.volumes {
		if known[v.ID] || api.Leaving(string(v.Status)) {
			continue
		}
		marked := r.marked(v.Tags)
		on := resources.ServerOf(v)
		_, ours := servers[on]
		// addons.storage gives the driver this prefix.
		named := strings.HasPrefix(v.Name, r.estate.Name+"-pvc-")
		switch {
		case !byDriver(v.Name, v.Tags, claimName):
			continue
		case (marked || named) && r.f.guests[on]: // not one that is going, which volumes name for some seconds more
			r.lookalike(blueprint.KindClusterVolume, v.Name, v.ID, string(v.Zone),
				fmt.Sprintf("it has the estate's tags, but the server %s uses it, which is not the estate's", on))
			continue
		case on == "" && !marked && !named:
			r.lookalike(blueprint.KindClusterVolume, v.Name, v.ID, string(v.Zone),
				"a storage driver created it, and without a server nothing shows for which cluster")
			continue
		case !marked && !ours && !named:
			continue // another cluster's
		}
		r.inv.Items = append(r.inv.Items, Item{Kind: blueprint.KindClusterVolume, Name: v.Name, CloudID: v.ID, Zone: string(v.Zone),
			Status: string(v.Status), Settled: true, Created: orZero(v.CreatedAt), on: on, tags: v.Tags, unmarked: !marked,
			Spec: r.refs.volumeSpec(v)})
	}
}

func (r *reader) clusterSnapshots(known map[string]bool) {
	ours := map[string]bool{}
	theirs := map[string]bool{}
	for _, v := range r.f.remains.volumes {
		theirs[v.ID] = true
	}
	for _, it := range r.inv.Items {
		if it.Kind == blueprint.KindClusterVolume {
			ours[it.CloudID] = true
		}
	}
	for _, s := range r.f.remains.snapshots {
		marked := r.marked(s.Tags)
		if known[s.ID] || !byDriver(s.Name, s.Tags, snapshotName) || api.Leaving(string(s.Status)) {
			continue
		}
		parent := ""
		if s.ParentVolume != nil {
			parent = s.ParentVolume.ID
		}
		if !marked && !ours[parent] {
			if !theirs[parent] || slices.ContainsFunc(r.inv.Lookalikes, func(l Lookalike) bool { return l.ID == parent }) {
				r.lookalike(blueprint.KindClusterSnapshot, s.Name, s.ID, string(s.Zone),
					"a storage driver created it, and its volume does not show for which cluster")
			}
			continue
		}
		r.inv.Items = append(r.inv.Items, Item{Kind: blueprint.KindClusterSnapshot, Name: s.Name, CloudID: s.ID, Zone: string(s.Zone),
			Status: string(s.Status), Settled: true, Created: orZero(s.CreatedAt), tags: s.Tags, unmarked: !marked,
			Spec: snapshotSpec(s)})
	}
}

func (r *reader) lookalike(kind blueprint.Kind, name, id, zone, why string) {
	r.inv.Lookalikes = append(r.inv.Lookalikes, Lookalike{kind, name, id, zone, why})
}

// byDriver says that a storage driver made something: by the tag that a teardown
// put on it, or by its name where no step claims it.
func byDriver(name string, tags []string, form *regexp.Regexp) bool {
	return slices.Contains(tags, blueprint.TagMadeBy+blueprint.MadeByDriver) || stepOf(tags) == "" && form.MatchString(name)
}

// claim puts the estate's mark on something that only its node ties to the
// estate, before that node goes. Without it a later run could not tell whose it is.
func (c *Cloud) claim(ctx context.Context, it Item) error {
	tags := slices.Clone(it.tags)
	for _, t := range []string{blueprint.TagEstate + c.estate.Name, blueprint.TagMadeBy + blueprint.MadeByDriver} {
		if !slices.Contains(tags, t) {
			tags = append(tags, t)
		}
	}
	// It may be busy with what the driver does; as with a deletion, that passes.
	return c.resources().Freed(ctx, func() (err error) {
		switch it.Kind {
		case blueprint.KindClusterVolume:
			_, err = c.blocks.UpdateVolume(&block.UpdateVolumeRequest{Zone: scw.Zone(it.Zone), VolumeID: it.CloudID, Tags: &tags},
				scw.WithContext(ctx))
		case blueprint.KindClusterSnapshot:
			_, err = c.blocks.UpdateSnapshot(&block.UpdateSnapshotRequest{Zone: scw.Zone(it.Zone), SnapshotID: it.CloudID, Tags: &tags},
				scw.WithContext(ctx))
		default:
			err = fmt.Errorf("a %s carries no tags", it.Kind)
		}
		return err
	})
}

func (c *Cloud) removeSnapshot(ctx context.Context, it Item) error {
	return gone(ctx, c, it, resources.ForVolume, c.resources().ReadSnapshot(it.CloudID), func() error {
		return c.blocks.DeleteSnapshot(&block.DeleteSnapshotRequest{Zone: scw.Zone(it.Zone), SnapshotID: it.CloudID}, scw.WithContext(ctx))
	})
}

var (
	clusterBalancerHandler = handler{
		remove: (*Cloud).removeBalancer, command: deleteInZone("lb", "lb", "release-ip=false"),
	}
	clusterVolumeHandler   = handler{remove: (*Cloud).removeVolume, command: deleteInZone("block", "volume")}
	clusterSnapshotHandler = handler{remove: (*Cloud).removeSnapshot, command: deleteInZone("block", "snapshot")}
)
