package points

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"bastide/internal/backup"
	"bastide/internal/backup/dumps"
	"bastide/internal/backup/loss"
	"bastide/internal/backup/moment"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/preflight"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/team"
)

// database is what a point needs of a backup.Database.
type database interface {
	Objects(chosen func(key string) bool) (objects []*kube.Object, unreadable []string, err error)
	SaveAs(context.Context, store.Snapshot) error
	Close() error
}

// Keeper has the points of an estate. Every method but List needs the estate's lock, which a running restore holds.
type Keeper struct {
	estate    *estate.Estate
	bucket    *store.Store
	snapshots scaleway.PointSnapshots
	databases dumps.Databases
	present   loss.Estate
	undo      string // the point that TakeUndo took last
	fetch     func(context.Context) (database, error)
	recorded  func(context.Context) (team.Retention, error)
	notice    func(string)
	warn      func([]string)
}

// Open connects to Scaleway.
func Open(ctx context.Context, s *session.Session) (*Keeper, error) {
	cloud, err := s.Cloud(ctx)
	if err != nil {
		return nil, err
	}
	bucket, err := s.Store()
	return &Keeper{estate: s.Estate, bucket: bucket, snapshots: scaleway.PointSnapshots{Cloud: cloud},
		databases: dumps.New(ctx, s, cloud, bucket), notice: s.Notice, warn: s.Warn, present: loss.Live{Session: s},
		recorded: s.Memory.Retention,
		fetch:    func(ctx context.Context) (database, error) { return backup.In(s, bucket).Fetch(ctx) }}, err
}

// Sweep deletes what stopped runs have left.
func (k *Keeper) Sweep(ctx context.Context) error {
	all, err := k.List(ctx)
	if err != nil {
		return err
	}
	return k.sweep(ctx, all)
}

func (k *Keeper) sweep(ctx context.Context, all List) error {
	if all.DumpsUnread() != nil { // a record must outlast its parts
		return nil
	}
	for _, p := range all.In(Unfinished) {
		if err := k.Remove(ctx, p); err != nil {
			return err
		}
		k.notice("deleted what an earlier run left of the restore point " + p.ID)
	}
	if k.estate.Services.Postgres == nil {
		return nil
	}
	return k.databases.RemoveScratch(ctx)
}

// Bucket is the estate's bucket, which has the records.
func (k *Keeper) Bucket() *store.Store { return k.bucket }

// Remove deletes a point with all its parts.
func (k *Keeper) Remove(ctx context.Context, p Point) error {
	if err := k.bucket.AbandonPoint(ctx, p.Point); err != nil {
		return err
	}
	if err := k.snapshots.Delete(ctx, p.parts); err != nil {
		return err
	}
	return k.bucket.RemovePoint(ctx, p.Point)
}

// Take takes a point, which may be partial, and deletes the outdated ones. If only a deletion fails, it returns the
// point with the error.
func (k *Keeper) Take(ctx context.Context) (none Point, err error) {
	before, err := k.ListAvailable(ctx)
	if err != nil {
		return none, err
	}
	unswept := k.sweep(ctx, before) // a snapshot that cannot be deleted must not stop all backups
	id, c, err := k.create(ctx, before)
	if err != nil {
		return none, err
	}
	all, err := k.ListAvailable(ctx)
	if err != nil {
		return none, err
	}
	p, err := all.Find(id)
	if err != nil {
		return none, outcome.CannotTell("the restore point "+id+" was taken, but not read back",
			"the bucket does not list it yet", listAll)
	}
	return p, cmp.Or(k.prune(ctx, all, c), unswept)
}

func (k *Keeper) create(ctx context.Context, before List) (id string, c content, err error) {
	begun := time.Now()
	d, err := k.fetch(ctx)
	if err != nil {
		return "", c, err
	}
	defer func() { _ = d.Close() }()
	return k.createFrom(ctx, before, d, begun, store.Point{}, "")
}

// createFrom uploads the snapshot of etcd after the other parts are taken, to keep the window narrow. An undo gets
// all parts that the restored point has, whatever the file and the claims say.
func (k *Keeper) createFrom(
	ctx context.Context, before List, d database, begun time.Time, restored store.Point, stop string,
) (id string, c content, err error) {
	if c, err = readContent(d, k.estate.Home(), restored); err == nil {
		if restored.ID == "" && !k.estate.Backup.Volumes {
			c.leaveVolumesOut()
		}
		err = k.fits(ctx, c.volumes)
	}
	if err != nil {
		return "", c, err
	}
	snap, err := k.bucket.BeginPoint(ctx, before.next(begun))
	if err != nil {
		return "", c, err
	}
	p := store.Point{ID: snap.ID, Taken: snap.Taken, LeftOut: c.leftOut,
		Undoes: store.Undo{Point: restored.ID, Stop: stop}}
	databases := k.estate.DumpsDatabases() || len(restored.Databases) > 0
	if err := k.addParts(ctx, &p, c, databases); err != nil {
		return "", c, err
	}
	p.WindowMS = max(time.Since(begun), time.Since(p.Taken)).Milliseconds()
	if err := d.SaveAs(ctx, snap); err != nil {
		return "", c, err
	}
	return p.ID, c, k.bucket.KeepPoint(ctx, p)
}

func (k *Keeper) fits(ctx context.Context, volumes []store.PointVolume) error {
	if len(volumes) == 0 {
		return nil
	}
	var wanted []preflight.Storage
	for _, v := range volumes {
		wanted = append(wanted, preflight.Storage{Zone: v.Zone, Snapshots: 1})
	}
	found := preflight.StorageFits(ctx, k.snapshots.Cloud, "the restore point creates", wanted...)
	k.warn(found.Warnings(false))
	return found.Err()
}

// addParts takes the volumes and the databases at the same time.
func (k *Keeper) addParts(ctx context.Context, p *store.Point, c content, databases bool) error {
	var left []store.LeftOut
	var dumping sync.WaitGroup
	if databases {
		dumping.Go(func() { p.Databases, left = k.databases.Take(ctx, p.Taken, p.Undoes.Point != "") })
	}
	err := k.addInTurns(ctx, p, c)
	dumping.Wait()
	p.LeftOut = append(p.LeftOut, left...)
	return cmp.Or(err, ctx.Err())
}

// addInTurns waits for the snapshots of one turn before it starts the next, because Scaleway does not say at which
// instant it takes one.
func (k *Keeper) addInTurns(ctx context.Context, p *store.Point, c content) error {
	turns := map[int][]store.PointVolume{}
	for _, v := range c.volumes {
		turn := c.turns[v.VolumeID]
		turns[turn] = append(turns[turn], v)
	}

	for _, turn := range slices.Sorted(maps.Keys(turns)) {
		if err := k.addVolumes(ctx, p, turns[turn]); err != nil {
			return err
		}
	}
	return nil
}

func (k *Keeper) addVolumes(ctx context.Context, p *store.Point, volumes []store.PointVolume) error {
	taken := make([]scaleway.VolumeSnapshot, len(volumes))
	for i, v := range volumes {
		name := k.estate.Name + infix(p.Taken) + claimInName(v.Namespace, v.Claim)
		taken[i] = scaleway.VolumeSnapshot{Name: name, Zone: v.Zone, VolumeID: v.VolumeID}
	}
	if err := k.snapshots.Take(ctx, p.ID, taken); err != nil {
		return err
	}
	for i, v := range volumes {
		if why := taken[i].Failed; why != "" {
			p.LeftOut = append(p.LeftOut, store.LeftOut{Namespace: v.Namespace, Claim: v.Claim, Why: why, Failed: true,
				VolumeID: v.VolumeID})
			continue
		}
		v.SnapshotID = taken[i].ID
		v.Size = taken[i].Size
		v.IOPS = taken[i].IOPS
		p.Volumes = append(p.Volumes, v)
	}
	return nil
}

var listAll = advice.Sayf("`%s` lists them", advice.Bastide("backup", "list", advice.Env))

// Find finds a point by any spelling of its ID.
func (l List) Find(id string) (Point, error) {
	i := slices.IndexFunc(l, func(p Point) bool { return p.ID == moment.ID(id) })
	if i < 0 {
		var ids []string
		for _, p := range l {
			ids = append(ids, p.ID)
		}
		return Point{}, outcome.Refuse("there is no restore point "+id,
			"no record or snapshot has this ID"+moment.Suggest(id, ids), listAll)
	}
	return l[i], nil
}
