package restore

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons"
	"bastide/internal/backup"
	"bastide/internal/backup/source"
	"bastide/internal/estate"
	"bastide/internal/kube/reclaim"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/store"
)

// Change is a row of the table above the confirmation prompt: what a restore does to one kind of data.
type Change struct {
	What, Afterwards, Meanwhile string
	Note                        string // what does not fit into the row
	replaced                    bool
}

const closed = "closed to its users"

// AllOtherData is the row for what a restore leaves alone.
var AllOtherData = Change{What: "all other data", Afterwards: "stays as it is now", Meanwhile: "in use"}

var createdEmpty = Change{Afterwards: "empty", Meanwhile: "not there yet"}

// AsOf describes data by its time.
func AsOf(at time.Time) string { return "as of " + outcome.Time(at) }

// Table shows the changes to the user.
type Table func([]Change)

// Show calls the function, unless it is nil or there are no changes.
func (t Table) Show(changes []Change) {
	if t != nil && len(changes) > 0 {
		t(changes)
	}
}

// comparison contains the facts for the table of a cluster restore. Volumes are ZONE/ID, by NAMESPACE/CLAIM.
type comparison struct {
	taken     time.Time
	point     store.Point       // empty if only etcd is restored
	then, now map[string]string // now is nil if the cluster cannot be read
	deleted   map[string]bool   // by claim: the volume that it used then no longer exists
	databases []string          // the databases that the file lists
	created   []string          // those of them that do not exist yet
	leftOut   []string          // databases in the restore point that are not restored
	rest      advice.Command    // restores a point, if only etcd is restored and there is one
	rebuild   bool
	noServers bool // no node that could run an application has a server
	fates     map[string]claimFate
	unused    []Change // the rows of volumes that no claim uses afterwards
	err       error    // why some claims were not checked
}

func (c cluster) Compare(ctx context.Context, v *operation.Survey, d *Data, r source.Request) []Change {
	defer activity.Begin(ctx, "comparing the claims with those of "+d.Name)()
	ctx, cancel := context.WithTimeout(ctx, OptionalReadTimeout) // the table must not delay a rescue
	defer cancel()

	t := comparison{taken: d.Time, point: d.point, deleted: map[string]bool{}, rebuild: r.Rebuild != "",
		fates: d.deletions.fates, leftOut: d.leftOut}
	t.noServers = !slices.ContainsFunc(c.Estate.ApplicationNodes(), func(n estate.Node) bool {
		server, _ := v.Inventory.Node(n.Name)
		return server != ""
	})
	if p := c.Estate.Services.Postgres; p != nil {
		t.databases = p.Databases
	}
	for _, a := range v.Planned.Having(plan.Create) {
		if a.Step.Kind == blueprint.KindPostgresDatabase {
			t.created = append(t.created, a.Step.Name)
		}
	}

	t.err = t.readVolumes(ctx, c, v, d)
	if err := c.announceEarlierVolumes(ctx, v, d); err != nil {
		t.err = cmp.Or(t.err, err)
	}

	for claim, volume := range t.then {
		if t.now[claim] != volume && !t.restores(claim) && !t.rebuild {
			gone, err := v.Cloud.Deleted(ctx, v.Inventory, blueprint.KindClusterVolume, volume)
			// An error only adds a row to the table, so the other claims are still checked.
			t.deleted[claim] = gone
			t.err = cmp.Or(t.err, err)
		}
	}

	if d.point.ID == "" && len(t.then)+len(t.databases) > 0 {
		backups, _ := ReadCatalog(ctx, c.Env, r) // without them, no point is named
		t.rest = backups.Beside(d.Time)
	}

	return t.rows()
}

// readVolumes finds the volumes that the claims used then and use now, and those that will be unused. After an error,
// the comparison keeps what was read so far.
func (t *comparison) readVolumes(ctx context.Context, c cluster, v *operation.Survey, d *Data) (err error) {
	if t.then, err = c.volumesIn(d); err != nil {
		return err
	}

	if !v.Etcd.Works() {
		if d.point.ID == "" {
			t.unused, err = c.unclaimedRows(ctx, v, d)
		}
		return err
	}

	if t.now, err = volumesNow(ctx, v); err != nil {
		return err
	}
	t.unused, err = c.skippedVolumes(ctx, v, d)
	return err
}

// volumesIn returns the handles of the bound volumes in an etcd snapshot, by NAMESPACE/CLAIM.
func (c cluster) volumesIn(d *Data) (map[string]string, error) {
	keys, err := backup.KeysOf(c.Session)
	if err != nil {
		return nil, err
	}

	all, err := typedObjects(d.file, keys, isVolumeOrClaim)
	// The readable volumes are returned with the error, so that the table can still show them.
	volumes := map[string]string{}
	for _, o := range all {
		v, ok := o.(*core.PersistentVolume)
		if !ok || !reclaim.OfDriver(v) || v.Spec.ClaimRef == nil {
			continue
		}

		name := v.Spec.ClaimRef.Namespace + "/" + v.Spec.ClaimRef.Name
		claim, exists := all["persistentvolumeclaims/"+name].(*core.PersistentVolumeClaim)
		if exists && claim.UID == v.Spec.ClaimRef.UID && v.Status.Phase == core.VolumeBound {
			volumes[name] = string(reclaim.HandleOf(v))
		}
	}
	return volumes, err
}

func isVolumeOrClaim(key string) bool {
	return strings.HasPrefix(key, "persistentvolumes/") || strings.HasPrefix(key, "persistentvolumeclaims/")
}

// volumesNow returns the handles of the volumes in the running cluster, by NAMESPACE/CLAIM.
func volumesNow(ctx context.Context, v *operation.Survey) (map[string]string, error) {
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()

	uses, err := addons.ListUses(ctx, api)
	if err != nil {
		return nil, err
	}

	volumes := map[string]string{}
	for _, u := range uses {
		if u.Claim != "" {
			volumes[u.Namespace+"/"+u.Claim] = string(u.Handle)
		}
	}
	return volumes, nil
}

func (t comparison) restores(claim string) bool {
	return slices.ContainsFunc(t.point.Volumes, func(v store.PointVolume) bool { return v.Namespace+"/"+v.Claim == claim })
}

// rows returns the table: first the Kubernetes objects, then the claims, the databases and all other data.
func (t comparison) rows() []Change {
	objects := Change{What: "Kubernetes objects", Afterwards: AsOf(t.taken), Meanwhile: "the API is down"}
	objects.Note = t.otherData()
	rows := []Change{objects}

	notRestored := AllOtherData
	if t.point.ID != "" || t.noServers {
		notRestored.Meanwhile = "applications are down"
	}
	if t.rebuild {
		notRestored = createdEmpty
	}

	claims := slices.AppendSeq(slices.Collect(maps.Keys(t.then)), maps.Keys(t.now))
	slices.Sort(claims)
	for _, claim := range slices.Compact(claims) {
		rows = append(rows, t.claim(claim, notRestored))
	}
	rows = append(rows, t.unused...)
	if t.err != nil {
		rows = append(rows, Change{What: "claims", Afterwards: "not all were checked", Note: t.err.Error()})
	}

	names := slices.Clone(t.databases)
	for _, db := range t.point.Databases {
		names = append(names, db.Name)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		row := notRestored
		if slices.Contains(t.created, name) {
			row = createdEmpty
		}
		if t.point.Database(name).Name != "" && !slices.Contains(t.leftOut, name) {
			row = Change{Afterwards: AsOf(t.point.Taken), Meanwhile: closed, replaced: !t.rebuild}
		}
		row.What = "database " + name
		rows = append(rows, row)
	}

	notRestored.What = "buckets, disks of workers"
	return append(rows, notRestored)
}

// otherData says what a restore of etcd alone does not bring back. If the cluster is down and its other data still
// exists, it names no restore point, because that would only lose the newer writes.
func (t comparison) otherData() string {
	lacksVolumes := slices.Contains(slices.Collect(maps.Values(t.deleted)), true)

	switch {
	case t.rest == nil:
		return ""
	case t.now != nil || len(t.created) > 0 || t.err != nil:
		return advice.Sayf("only these are restored; `%s` would also roll volumes and databases back", t.rest).Text
	case lacksVolumes:
		return "only these are restored; afterwards, restore names the command for each claim that has lost its volume"
	}
	return "only these are restored; volumes and databases keep their current data"
}

// claim returns the row of a claim, given the row for data that is not restored. An etcd snapshot names the volumes
// that the claims used at that time, so even a restore of etcd alone can give a claim other data.
func (t comparison) claim(name string, row Change) Change {
	row.What = "claim " + name
	then := t.then[name]
	now := t.now[name]

	switch {
	case t.fates[name] == claimDeleted:
		row.Afterwards = "deleted again; its volume is retained"
	case t.restores(name):
		row.Afterwards = AsOf(t.point.Taken)
		row.replaced = !t.rebuild
		return row
	case t.rebuild, then == now:
		return row
	case then == "":
		row.Afterwards = "removed, because it is newer"
	case t.deleted[name]:
		row.Afterwards = "none: the volume it used then is lost"
	case t.now == nil:
		row.Afterwards = "current contents of the volume it used then"
	default:
		row.Afterwards = "contents of an earlier volume"
	}

	if now != "" {
		row.replaced = true
		row.Note = "it loses its current volume " + path.Base(now) + ", which is kept at Scaleway"
	}
	return row
}
