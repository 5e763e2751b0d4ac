package restore

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/google/uuid"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/addons"
	"bastide/internal/backup"
	"bastide/internal/backup/dumps"
	"bastide/internal/backup/points"
	"bastide/internal/backup/source"
	"bastide/internal/command/restore/namespace"
	"bastide/internal/kube/reclaim"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/secrets"
	"bastide/internal/store/restores"
	"bastide/internal/talos/snapshot"
)

// pointStores are the real Stores.
type pointStores struct {
	env     operation.Env
	keeper  *points.Keeper
	volumes blockStorage
	writers scaleway.Writers
	keys    snapshot.Keys

	databases *pointDatabases
	entry     *restores.Entry
	points    points.List
	point     points.Point
	etcd      *Data
	staying   map[string]string         // the claims of volumes that only the etcd snapshot names, by ID
	created   map[string]reclaim.Handle // the new volumes, by the name of the PersistentVolume
}

func (c cluster) OpenPoint(ctx context.Context, o Options, entry *restores.Entry) (Stores, *Data, error) {
	cloud, err := c.Cloud(ctx)
	if err != nil {
		return nil, nil, err
	}

	s := &pointStores{env: c.Env, volumes: blockStorage{cloud: cloud, warn: c.Warn},
		writers: scaleway.Writers{Cloud: cloud, Notice: c.Notice}, entry: entry}
	if s.keys, err = backup.KeysOf(c.Session); err != nil {
		return nil, nil, err
	}
	if s.keeper, err = points.Open(ctx, c.Session); err != nil {
		return nil, nil, err
	}
	if s.points, err = s.keeper.List(ctx); err != nil {
		return nil, nil, err
	}

	d := &pointDatabases{prover: prover{c.Env, s.keeper}, options: o, entry: entry, failures: map[string]error{}}
	if d.bucket, err = c.Store(); err != nil {
		return nil, nil, err
	}
	s.databases = d

	backups := newCatalog(c.Env, s.points)
	chosen, err := backups.Choose(ctx, o.Wish(), func() (source.Backup, error) {
		return backups.Cluster(o.Wish(), entry.HasStoppedWorkers())
	})
	if o.Rebuild != "" && backups.lacksCopy(o.Point) {
		chosen, err = backups.etcdAlone(ctx, o, err)
	}
	if err != nil {
		return nil, nil, err
	}

	if chosen.Skipped != "" {
		c.Notice("warning: skipping the newer copy " + chosen.Skipped + ", which lacks some data; add --partial to use it")
	}

	var stores Stores = s
	s.point = points.Point{Point: chosen.Point}
	if o.From == secrets.FromReplica {
		stores, err = openCopy(ctx, s, backups.copyOf(chosen), o)
	} else {
		backup.WarnOfRunningCopy(ctx, c.Session, s.point.ID, "this restore needs the same snapshots")
		d.use(s.point, dumps.Dump{})
		s.etcd, err = c.Download(ctx, secrets.FromStore, s.point.ID)
	}
	if err != nil {
		return nil, nil, err
	}

	if s.staying, err = otherVolumes(s.etcd, s.keys, s.point.Point); err != nil {
		s.etcd.Close()
		return nil, nil, err
	}

	c.Warn(NewFieldsWarning(c.Estate, "the pods, volumes and Services that it changes"))
	s.etcd.point = s.point.Point
	return stores, s.etcd, nil
}

func (s *pointStores) Token() string { return uuid.NewString() }

// newVolumes returns the volumes to create. Their names look like the storage driver's, and are unique to this restore.
func (s *pointStores) newVolumes() (all []namespace.NewVolume) {
	for _, v := range s.point.Volumes {
		name := s.env.Estate.Name + "-pvc-" + uuid.NewSHA1(uuid.Nil, []byte(s.entry.VolumeSeed()+v.Volume)).String()
		all = append(all, namespace.NewVolume{Name: name, Size: v.Size, From: v})
	}
	return all
}

func (s *pointStores) Check(ctx context.Context, survey *operation.Survey) error {
	defer activity.Begin(ctx, "checking the parts of the restore point")()

	err := api.Together(ctx, len(s.point.Volumes), func(ctx context.Context, i int) error {
		v := s.point.Volumes[i]
		why, err := s.volumes.Unusable(ctx, v)
		if err != nil {
			return err
		}
		if why != "" {
			return outcome.Refuse("nothing was restored", v.Namespace+"/"+v.Claim+" cannot be restored: "+why,
				advice.Sayf("choose another restore point from `%s`", advice.Bastide("backup", "list", advice.Env)))
		}
		return nil
	})
	if err != nil {
		return err
	}

	if err := s.databases.check(ctx); err != nil {
		return err
	}
	if err := s.checkWorkers(ctx, survey); err != nil {
		return err
	}

	volumes := s.volumes
	volumes.planned = plannedVolumes(survey.Planned)
	return volumes.Fit(ctx, s.newVolumes())
}

// checkWorkers refuses workers that the restore could not stop, or could not start again.
func (s *pointStores) checkWorkers(ctx context.Context, v *operation.Survey) error {
	if err := scaleway.RefuseStopping("the restore cannot stop the workers", s.writers.Running(v.Inventory)); err != nil {
		return err
	}
	return s.checkStock(ctx, v)
}

// checkStock refuses to stop a cluster that works if workers may not start afterwards. Those that run keep their
// hardware during the restore. In an outage it only warns, because the list of the stock is a forecast.
func (s *pointStores) checkStock(ctx context.Context, v *operation.Survey) error {
	unchanged := *v.Inventory
	unchanged.Items = slices.DeleteFunc(slices.Clone(unchanged.Items), func(it scaleway.Item) bool {
		have, _ := it.Spec.(blueprint.Server)
		step, _ := v.Graph.Step(it.Step)
		want, inFile := step.Spec.(blueprint.Server)
		return !inFile || want.Type != have.Type
	})
	for _, step := range v.Graph.Steps { // a missing server needs hardware too, and is created during the downtime
		if want, is := step.Spec.(blueprint.Server); is {
			if id, _ := v.Inventory.Node(step.Name); id == "" {
				unchanged.Items = append(unchanged.Items,
					scaleway.Item{Step: step.ID, Name: step.Name, Zone: want.Zone, Spec: want, Status: "stopped"})
			}
		}
	}

	names, err := s.writers.OutOfStock(ctx, &unchanged)
	if err != nil {
		s.env.Warn([]string{"not checked: whether the workers that are off can start: " + err.Error()})
	}
	if len(names) == 0 {
		return ctx.Err()
	}

	why := "these workers are off or missing and may not start, because their type is out of stock: " +
		strings.Join(names, ", ")
	if !v.Etcd.Works() || s.entry.HasStoppedWorkers() {
		s.env.Warn([]string{"warning: " + why})
		return ctx.Err()
	}
	return outcome.Refuse("nothing was restored", why,
		"give their pool another type in the file and run the command again, or try again later")
}

func (s *pointStores) TryDumps(ctx context.Context) ([]string, error) {
	return s.databases.try(ctx)
}

func (s *pointStores) LeftOut() []string {
	return slices.AppendSeq(slices.Clone(s.entry.Skipped()), maps.Keys(s.databases.misfits))
}

func (s *pointStores) Describe() (lines []string) {
	var undos []string
	for _, p := range s.points.In(points.Whole, points.Partial) {
		if p.Undoes.Point == s.point.ID && !s.entry.IsUndo(p.Point) {
			undos = append(undos, p.ID)
		}
	}
	if len(undos) > 0 {
		lines = append(lines, "The state before each earlier restore from this point is in: "+joinFew(undos))
	}

	return append(lines, s.databases.describe()...)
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
	if err := retainTerminating(ctx, v); err != nil { // a broken cluster may be the reason for the restore
		s.env.Notice("not checked: whether a deleted claim loses its volume when its worker stops: " + err.Error())
	}
	return s.writers.Stop(ctx, s.writers.Running(v.Inventory))
}

// retainTerminating keeps the volumes of deleted claims in the running cluster, because the undo point needs them.
func retainTerminating(ctx context.Context, v *operation.Survey) error {
	if !v.Etcd.Works() {
		return nil
	}

	client, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer client.Close()

	_, err = reclaim.RetainTerminating(ctx, client)
	return err
}

func (s *pointStores) StartWorkers(ctx context.Context, v *operation.Survey, nodes []string) error {
	defer activity.Begin(ctx, "starting the workers that are not in the file")()
	return s.writers.Start(ctx, v.Inventory, nodes)
}

func (s *pointStores) UndoID(of restores.Entry) string { return s.undoOf(of).ID }

func (s *pointStores) undo() points.Point { return s.undoOf(*s.entry) }

// undoOf returns the newest undo point of a restore. It skips one that was taken for other databases.
func (s *pointStores) undoOf(restore restores.Entry) (none points.Point) {
	for _, p := range slices.Backward(s.points.In(points.Whole, points.Partial)) {
		knowsAll := !slices.ContainsFunc(s.databases.wanted(), func(db dumps.Dump) bool { return !p.Knows(db.Name) })
		rejected := restore.Undo().Doubt == lacksLastWrites && p.ID != restore.Undo().Point
		if knowsAll && restore.IsUndo(p.Point) && !rejected {
			return p
		}
	}
	return none
}

func (s *pointStores) TakeUndo(ctx context.Context, etcd *Data) (string, error) {
	defer activity.Begin(ctx, "saving the current state as a restore point")()
	bucket, err := backup.Open(s.env.Session, secrets.FromStore)
	if err != nil {
		return "", err
	}

	undo, err := s.keeper.TakeUndo(ctx, bucket.Database(etcd.file), s.point.Point, s.entry.StopID())
	// After an error this adds an empty restore point, which undoOf never chooses.
	s.points = append(s.points, undo)
	return undo.ID, err
}

func (s *pointStores) ProveUndo(ctx context.Context) (string, error) {
	d := s.databases
	if len(d.wanted()) > 0 {
		if err := d.read(ctx); err != nil {
			return "", err
		}
	}
	return d.undo(ctx, s.undo(), d.replaced(), d.options.Unsaved)
}

func (s *pointStores) CreateVolumes(ctx context.Context, _ *operation.Survey) error {
	defer activity.Begin(ctx, "creating the volumes")()
	return s.create(ctx, s.newVolumes(), NewClaimVolumes(s.volumes.cloud, s.volumes.warn))
}

func (s *pointStores) create(ctx context.Context, wanted []namespace.NewVolume, volumes *ClaimVolumes) error {
	ids, err := api.Each(ctx, wanted, volumes.Create)
	if err != nil {
		return err
	}

	s.created = map[string]reclaim.Handle{}
	for i, v := range wanted {
		s.created[v.From.Volume] = reclaim.NewHandle(v.From.Zone, ids[i])
	}
	return nil
}

func (s *pointStores) SwapVolumes(_ context.Context, survey *operation.Survey) error {
	staying, err := stayingNodes(s.etcd, s.keys, survey.Inventory)
	if err != nil {
		return err
	}
	return s.swap(survey, relocation{staying: staying})
}

// swap edits the etcd snapshot, so that the cluster starts with the new volumes.
func (s *pointStores) swap(survey *operation.Survey, move relocation) error {
	if err := renewPods(s.etcd.file, s.keys, s.point.Volumes); err != nil {
		return err
	}
	if err := prepareDatabases(s.etcd.file, s.keys, s.point.Volumes, s.env.Notice); err != nil {
		return err
	}

	if s.etcd.old.elsewhere {
		move.newPlace = placeOf(survey.Estate)
	}
	s.etcd.old.separated = move.newPlace != ""

	changes := swap{volumes: s.created, secrets: addons.FilledSecrets(survey.Estate), retains: move.fromCopy,
		fences: s.etcd.old.separated}
	return s.keys.Rewrite(s.etcd.file, append(changes.folders(), move.folders()...),
		func(o runtime.Object) bool { return changes.edit(o) && move.edit(o) })
}

// oldVolumes returns the volumes that the claims used at the time of the restore point, or before the restore.
func (s *pointStores) oldVolumes(undo points.Point) (claimByID map[string]string) {
	claimByID = map[string]string{}
	for _, v := range slices.Concat(s.point.Volumes, undo.Volumes) {
		claimByID[v.VolumeID] = v.Namespace + "/" + v.Claim
	}
	for _, l := range undo.LeftOut {
		claimByID[l.VolumeID] = l.Name()
	}

	maps.DeleteFunc(claimByID, func(id, _ string) bool { return id == "" || s.staying[id] != "" })
	return claimByID
}

func (s *pointStores) detach(ctx context.Context) error {
	all := s.oldVolumes(s.undo())
	maps.Copy(all, s.staying)
	return s.writers.Detach(ctx, slices.Collect(maps.Keys(all)))
}

func (s *pointStores) Load(ctx context.Context) error {
	defer activity.Begin(ctx, "restoring the databases, and detaching the old volumes")()
	return api.All(ctx, s.detach, func(ctx context.Context) error { return s.databases.load(ctx, s.undo(), false) })
}

func (s *pointStores) Retry(ctx context.Context, partial bool) error {
	s.databases.acceptsEmpty = partial
	defer activity.Begin(ctx, "restoring the databases")()
	return s.databases.load(ctx, s.undo(), true)
}
