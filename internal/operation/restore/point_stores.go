package restore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/google/uuid"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/addons"
	"bastide/internal/operation"
	"bastide/internal/operation/backup"
	"bastide/internal/operation/backup/points"
	"bastide/internal/operation/restore/namespace"
	"bastide/internal/operation/secrets"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/store"
	"bastide/internal/talos/snapshot"
	"bastide/internal/ui"
)

// pointStores are the real Stores.
type pointStores struct {
	env     operation.Env
	keeper  *points.Keeper
	volumes blockStorage
	writers scaleway.Writers
	keys    snapshot.Keys
	saves   bool // the present databases have to be saved

	point   points.Point
	etcd    *Data
	undo    points.Point      // the newest that was taken before a restore of this point
	staying map[string]string // the claims of volumes that the snapshot names and the point lacks, by ID
}

func (c cluster) OpenPoint(ctx context.Context, o Options) (Stores, *Data, error) {
	cloud, err := c.Cloud(ctx)
	if err != nil {
		return nil, nil, err
	}
	s := &pointStores{env: c.Env, volumes: blockStorage{cloud: cloud, warn: c.Warn},
		writers: scaleway.Writers{Cloud: cloud}, saves: !o.Unsaved}
	if s.keys, err = backup.KeysOf(c.Session); err != nil {
		return nil, nil, err
	}
	if s.keeper, err = points.Open(ctx, c.Session); err != nil {
		return nil, nil, err
	}
	all, err := s.keeper.List(ctx)
	if err != nil {
		return nil, nil, err
	}
	var stores Stores = s
	if o.From == secrets.FromReplica {
		stores, err = openCopy(ctx, s, o)
	} else if s.point, err = all.Restorable(o.Point, o.Partial); err == nil {
		s.etcd, err = c.Download(ctx, secrets.FromStore, s.point.ID)
	}
	if err != nil {
		return nil, nil, err
	}
	s.undo = all.UndoOf(s.point.ID)
	if s.staying, err = otherVolumes(s.etcd, s.keys, s.point.Point); err != nil {
		s.etcd.close()
		return nil, nil, err
	}
	return stores, s.etcd, nil
}

func (cluster) Together(work ...func() error) error {
	errs := make([]error, len(work))
	var all sync.WaitGroup
	for i, do := range work {
		all.Go(func() { errs[i] = do() })
	}
	all.Wait()
	return errors.Join(errs...)
}

func (s *pointStores) Token() string { return uuid.NewString() }

// newVolumes have names like the storage driver's, which only this restore gives.
func (s *pointStores) newVolumes(run string) (all []namespace.NewVolume) {
	for _, v := range s.point.Volumes {
		name := s.env.Estate.Name + "-pvc-" + uuid.NewSHA1(uuid.Nil, []byte(run+v.Volume)).String()
		all = append(all, namespace.NewVolume{Name: name, Size: v.Size, From: v})
	}
	return all
}

func (s *pointStores) Check(ctx context.Context, survey *operation.Survey, progress store.PointRestore) error {
	defer activity.Begin(ctx, "checking the parts of the restore point")()
	err := api.Together(ctx, len(s.point.Volumes), func(ctx context.Context, i int) error {
		v := s.point.Volumes[i]
		why, err := s.volumes.Unusable(ctx, v)
		if why != "" {
			return outcome.Refuse("nothing was restored", v.Namespace+"/"+v.Claim+" cannot come back: "+why,
				advice.Sayf("choose another point from `%s`", advice.Bastide("backup", "list", advice.Env)))
		}
		return err
	})
	if err == nil {
		err = s.keeper.Databases().Check(ctx, s.point.Databases, s.saves)
	}
	if err != nil {
		return err
	}
	volumes := s.volumes
	volumes.planned = plannedVolumes(survey.Planned)
	return volumes.Fit(ctx, s.newVolumes(progress.Run))
}

func (s *pointStores) Describe() []string {
	lines := []string{"All workers are powered off until the data is in place"}
	if n := len(s.point.Volumes); n > 0 {
		lines = append(lines, fmt.Sprintf("The data of %s goes back to that time, in new volumes. The old volumes stay",
			ui.Plural(n, "claim", "claims")))
	}
	for _, db := range s.point.Databases {
		lines = append(lines, "The content of the database "+db.Name+" is replaced")
	}
	others := []string{"buckets", "the disks of workers"}
	if s.env.Estate.Services.Postgres != nil && len(s.point.Databases) == 0 {
		others = append(others, "the managed databases")
	}
	for _, l := range s.point.LeftOut {
		others = append(others, l.Name())
	}
	return append(lines, "The point lacks these, so they stay as they are: "+strings.Join(others, ", "))
}

func (s *pointStores) RunningWorkers(v *operation.Survey) (names []string) {
	for _, server := range s.writers.Running(v.Inventory) {
		_, node, _ := strings.Cut(server.Step, "/")
		names = append(names, node)
	}
	slices.Sort(names)
	return names
}

func (s *pointStores) StopWorkers(ctx context.Context, v *operation.Survey) error {
	defer activity.Begin(ctx, "stopping the workers")()
	return s.writers.Stop(ctx, s.writers.Running(v.Inventory))
}

func (s *pointStores) Undo(stop string) string {
	if s.undo.Undoes.Stop != stop {
		return ""
	}
	return s.undo.ID
}

func (s *pointStores) TakeUndo(ctx context.Context, etcd *Data, stop string) error {
	defer activity.Begin(ctx, "saving the present state as a restore point")()
	bucket, err := backup.Open(s.env.Session, secrets.FromStore)
	if err == nil {
		s.undo, err = s.keeper.TakeUndo(ctx, bucket.Database(etcd.file), s.point, stop)
	}
	return err
}

func (s *pointStores) SwapVolumes(ctx context.Context, survey *operation.Survey, run string) error {
	defer activity.Begin(ctx, "creating the volumes")()
	staying, err := stayingNodes(s.etcd, s.keys, survey.Inventory)
	if err != nil {
		return err
	}
	return s.swap(ctx, survey, s.newVolumes(run), relocation{staying: staying})
}

func (s *pointStores) swap(
	ctx context.Context, survey *operation.Survey, wanted []namespace.NewVolume, move relocation,
) error {
	ids, err := api.Each(ctx, wanted, s.volumes.Create)
	if err != nil {
		return err
	}
	changes := swap{volumes: map[string]volumeHandle{}, secrets: addons.FilledSecrets(survey.Estate),
		retains: move.fromCopy}
	for i, v := range wanted {
		changes.volumes[v.From.Volume] = volumeHandle{v.From.Zone, ids[i]}
	}
	return s.keys.Rewrite(s.etcd.file, append(changes.folders(), move.folders()...),
		func(o runtime.Object) bool { return changes.edit(o) && move.edit(o) })
}

// oldVolumes are the IDs of the volumes that claims had at the time of the point, or before the restore.
func (s *pointStores) oldVolumes() (ids []string) {
	for _, v := range slices.Concat(s.point.Volumes, s.undo.Volumes) {
		if _, stays := s.staying[v.VolumeID]; !stays {
			ids = append(ids, v.VolumeID)
		}
	}
	return ids
}

func (s *pointStores) detach(ctx context.Context) error {
	return s.writers.Detach(ctx, slices.AppendSeq(s.oldVolumes(), maps.Keys(s.staying)))
}

func (s *pointStores) Load(ctx context.Context, _ *operation.Survey) error {
	defer activity.Begin(ctx, "restoring the databases, and detaching the old volumes")()
	return api.All(ctx, s.detach,
		func(ctx context.Context) error { return s.keeper.Databases().Restore(ctx, s.point.Databases, s.undo) })
}
