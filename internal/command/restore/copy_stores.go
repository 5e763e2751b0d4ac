package restore

import (
	"context"
	"maps"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"

	"bastide/internal/backup/dumps"
	"bastide/internal/backup/offsite"
	"bastide/internal/command/destroy"
	"bastide/internal/command/restore/namespace"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/preflight"
	"bastide/internal/scaleway"
	"bastide/internal/store/restores"
	"bastide/internal/talos/snapshot"
)

// copyStores are Stores that are restored from an off-site copy, so their volumes can be in other zones.
type copyStores struct {
	*pointStores
	source   offsite.Source
	lost     string // in a rebuild, the folder of the lost estate
	etcdOnly bool   // the source is only an etcd snapshot, which was checked when it was downloaded
	verified bool   // this run began the restore, and has read the whole copy

	elsewhere *preflight.Usage // in a rebuild; it is read once, because a lost region makes each reading wait
}

func (c *copyStores) newVolumes(e *estate.Estate) []namespace.NewVolume {
	all := c.pointStores.newVolumes()
	for i, v := range all {
		all[i].From.Zone = zoneOfCopy(v.From.Zone, c.point.Point, VolumeZones(e))
	}
	return all
}

// VolumeZones returns the zones in which a pod can use a volume.
func VolumeZones(e *estate.Estate) (zones []string) {
	for _, n := range e.ApplicationNodes() {
		if n.Metal == nil {
			zones = append(zones, n.Zone)
		}
	}

	if len(zones) == 0 {
		return []string{e.Home()}
	}
	return slices.Compact(slices.Sorted(slices.Values(zones)))
}

func (c *copyStores) Check(ctx context.Context, v *operation.Survey) error {
	occupied := slices.ContainsFunc(v.Inventory.Items, func(it scaleway.Item) bool {
		return slices.Contains(blueprint.Servers, it.Kind) || it.Kind == blueprint.KindPostgres
	})
	if c.lost != "" && !c.entry.HasStoppedWorkers() && occupied {
		return outcome.Refuse("nothing was rebuilt", "this region and project have servers or a database of "+v.Estate.Name,
			"a rebuild needs an empty place: write another scaleway.region or scaleway.project into the file")
	}

	for _, volume := range c.point.Volumes {
		if why := offsite.Unimportable(volume); why != "" {
			return outcome.Refuse("nothing was restored", why, "add --partial to continue without that volume")
		}
	}

	if err := c.databases.check(ctx); err != nil {
		return err
	}
	if err := c.checkWorkers(ctx, v); err != nil {
		return err
	}
	if err := c.checkQuotas(ctx, v); err != nil {
		return err
	}
	if c.verified || c.entry.Reached(restores.Loaded) {
		return nil
	}

	if !c.entry.HasStoppedWorkers() && !c.entry.Tried() && !c.etcdOnly {
		defer activity.Begin(ctx, "reading the whole copy in the replica")()
		if err := c.source.Verify(ctx); err != nil {
			return err
		}
		c.verified = true
	}

	for _, dump := range c.databases.wanted() {
		if err := c.keeper.Databases().CheckClient(ctx, dump); err != nil {
			return err
		}
	}
	return nil
}

func (c *copyStores) Describe() []string {
	edits := lostNodeEdits(c.env.Estate, c.etcd, c.keys)
	if c.lost == "" {
		return slices.Concat(c.pointStores.Describe(),
			[]string{"The data comes from the replica, and all pods are scheduled again"}, edits)
	}

	lines := []string{"This builds the estate here, from the folder " + c.lost + " of the replica, which stays as it is",
		"If the old cluster can still run, stop it and its maintain first: both would serve and write"}
	if c.env.Estate.Maintenance.Alerts.Any() {
		lines = append(lines, "If the old estate keeps running, first give this one its own maintenance.alerts: "+
			"a shared heartbeat would hide the failure of either estate, and their alerts would look the same in a chat")
	}

	if c.env.Estate.DNS != nil {
		lines = append(lines, "The DNS records in the file move from the old estate to this one")
	}
	for _, h := range c.env.Estate.Edge.ExternalHosts() {
		if c.env.Estate.EdgeAlias() == "" {
			lines = append(lines,
				"The edge gets a new address, so change the record or the CDN's origin of "+h.Name+" afterwards")
		}
	}

	return slices.Concat(lines, c.databases.describe(), edits, c.lacking())
}

// lacking names the data that a rebuilt estate does not have.
func (c *copyStores) lacking() (lines []string) {
	claims := slices.DeleteFunc(slices.Sorted(maps.Values(c.staying)), func(name string) bool {
		return !strings.Contains(name, "/")
	})
	if len(claims) > 0 {
		lines = append(lines, "the copy lacks the volumes of "+strings.Join(claims, ", ")+
			", so their pods cannot start until you delete those claims and pods")
	}

	services := c.env.Estate.Services
	if p := services.Postgres; p != nil {
		for _, name := range p.Databases {
			if c.point.Database(name).Name == "" {
				lines = append(lines, "the copy lacks the database "+name+", so it begins empty")
			}
		}
	}

	if len(services.Buckets)+len(services.Secrets) > 0 || services.Registry != nil {
		lines = append(lines, "the buckets, registry and secrets under services are created empty, so fill them again")
	}
	return lines
}

func (c *copyStores) SwapVolumes(_ context.Context, v *operation.Survey) error {
	move := relocation{fromCopy: true}
	if c.lost != "" {
		move.newPlace = placeOf(v.Estate)
	}
	return c.swap(v, move)
}

func (c *copyStores) CreateVolumes(ctx context.Context, v *operation.Survey) error {
	defer activity.Begin(ctx, "importing the volumes")()
	volumes := NewClaimVolumes(c.volumes.cloud, c.volumes.warn)
	for _, volume := range c.point.Volumes {
		volumes.copied[volume.SnapshotID] = c.source
	}
	return c.create(ctx, c.newVolumes(v.Estate), volumes)
}

func (c *copyStores) Result(ctx context.Context, v *operation.Survey) (*PointRestored, error) {
	r, err := c.pointStores.Result(ctx, v)
	// The result is shown even with an error, so it needs its duties.
	if slices.ContainsFunc(r.Readings, func(db dumps.Reading) bool { return !db.Rights }) {
		r.Duties = append(r.Duties, "one user now owns all tables of a database: repeat your own GRANT, REVOKE and OWNER TO")
	}
	if c.lost != "" {
		r.Duties = slices.Concat(r.Duties, c.lacking(), c.rebuildDuties())
	}
	return r, err
}

// rebuildDuties returns what the user has to do after a rebuild.
func (c *copyStores) rebuildDuties() []string {
	stop := "stop the old estate's maintain now, and commit the changed files, so that CI works on this estate"
	if c.env.Estate.Maintenance.InCluster {
		scale := advice.Command{"kubectl", "--namespace", "kube-system", "scale", "deployment", estate.MaintainPod,
			"--replicas", "0"}
		stop += advice.Sayf("; in the old cluster, `%s` stops its pod", scale).Text
	}

	return []string{stop,
		"when the old location is reachable again, power its servers off at once; then retire it with `" + c.retirement() +
			"`, which saves its etcd and keeps its data",
		"retire the old estate before you rotate the secrets, because its last snapshot needs the current ones",
		advice.Sayf("the public addresses are new: give those of `%s` to partners, and to DNS that bastide does not "+
			"manage", advice.Bastide("output", advice.Env)).Text,
		"the folder " + c.lost + " stays in the replica; delete it when this estate has copies of its own"}
}

// retirement returns the command that deletes the lost estate. Without an off-site copy, its project and zone are
// unknown, so that command has to find them.
func (c *copyStores) retirement() string {
	e := c.env.Estate
	old := destroy.Predecessor{Bucket: c.lost, Unprotect: e.IsProtected()}
	old.Project, old.Zone, _ = strings.Cut(c.source.Copy.Origin, "/")
	if old.Project == e.Scaleway.Project {
		old.Project = ""
	}
	return advice.Bastide("destroy", advice.Env).String() + old.Flags()
}

// checkQuotas refuses a restore that would exceed a quota. In a rebuild, it also counts the lost estate, because most
// quotas apply to the whole organization.
func (c *copyStores) checkQuotas(ctx context.Context, v *operation.Survey) error {
	volumes := c.volumes
	if c.lost == "" {
		volumes.planned = plannedVolumes(v.Planned)
		return volumes.Fit(ctx, c.newVolumes(v.Estate))
	}

	defer activity.Begin(ctx, "checking the quotas")()
	claims, err := volumes.missing(ctx, c.newVolumes(v.Estate))
	if err != nil {
		return err
	}

	in := preflight.Input{Estate: v.Estate, Plan: v.Planned, Live: v.Live, Cloud: v.Cloud}
	if c.elsewhere == nil {
		lost, err := c.lostEstate()
		if err != nil {
			return err
		}
		c.elsewhere = new(lost.Usage(ctx, in))
	}

	found := preflight.RebuildFits(ctx, in, claims, *c.elsewhere)
	if err := ctx.Err(); err != nil {
		return err
	}

	if c.elsewhere.Doubt != "" {
		volumes.warn([]string{"quotas: " + c.elsewhere.Doubt})
	}
	volumes.warn(found.Warnings(false))
	return found.Err()
}

// lostEstate reads the location, the volumes and the server types of the lost estate from its off-site copy.
func (c *copyStores) lostEstate() (preflight.LostEstate, error) {
	lost := preflight.LostEstate{Types: map[string]string{}}
	lost.Project, lost.Home, _ = strings.Cut(c.source.Copy.Origin, "/")
	for _, v := range c.source.Copy.Volumes {
		lost.Claims = append(lost.Claims, preflight.Storage{Zone: v.Zone, Size: estate.Size(v.Size), Volumes: 1})
	}

	nodes, _, err := snapshot.Objects(c.etcd.file, c.keys, isNodeKey)
	if err != nil {
		return lost, err
	}

	for _, n := range nodes {
		serverType := n.GetLabels()[core.LabelInstanceTypeStable]
		if serverType == "" { // only the cloud controller gives Instances that label
			lost.Types = nil
			break
		}
		lost.Types[n.GetName()] = serverType
	}
	return lost, nil
}
