package loss

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	cloud "bastide/internal/scaleway/api"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/talos"
	"bastide/internal/workload/cnpg"
)

// Reading is all that the decision needs while no claim is missing or new.
type Reading struct {
	Claims  []core.PersistentVolumeClaim
	Volumes []core.PersistentVolume
	Unread  error // why Kubernetes did not tell

	Namespaces reclaim.Namespaces // only if volumes wait that the quota of unlisted tenants may limit

	system core.Namespace
	mark   core.ConfigMap // of the last restore of etcd

	checked map[Subject]Claim // see WithVolumesChecked
}

// ErrNoCluster says that Kubernetes was not asked.
var ErrNoCluster = errors.New("the cluster cannot be queried")

// Read asks Kubernetes, in one round of calls.
func Read(ctx context.Context, v *session.Survey) (r Reading) {
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return Reading{Unread: err}
	}
	defer api.Close()
	var calls errgroup.Group
	calls.Go(func() (err error) {
		r.Volumes, r.Claims, err = reclaim.List(ctx, api)
		if err == nil && v.Estate.Tenants.UnlistedStorageQuota() > 0 && len(reclaim.WaitingIn(r.Volumes)) > 0 {
			r.Namespaces, err = reclaim.ReadNamespaces(ctx, api)
		}
		return err
	})
	calls.Go(func() error { return api.Get(ctx, kube.Namespaces.Named("kube-system"), &r.system) })
	if v.Estate.TakesPoints() {
		calls.Go(func() error {
			err := api.Get(ctx, kube.ConfigMaps.In(talos.MarkNamespace).Named(talos.MarkName), &r.mark)
			if apierrors.IsNotFound(err) {
				return nil
			}
			return err
		})
	}
	if err := calls.Wait(); err != nil {
		return Reading{Unread: err}
	}
	return r
}

// Restores returns the restores that the estate's data comes from. databases is the result of ReadEmptied.
func (r Reading) Restores(databases map[string]string) Restores {
	return Restores{Cluster: RestoreInMark(r.mark.Data), Notes: r.system.Annotations, Databases: databases}
}

// HasLetGo reports whether the user has given up the data that a subject has in a point.
func (r Reading) HasLetGo(s Subject, point string) bool {
	until := r.system.Annotations[s.letGoKey()]
	_, err := time.Parse(time.RFC3339, until)
	return err == nil && until >= point
}

// IsUp reports whether Kubernetes has answered the survey.
func IsUp(v *session.Survey) bool {
	return v.Cluster != nil && v.Live.Steps[blueprint.ID(blueprint.KindKubernetesNodes, v.Estate.Name)].Settled
}

// ReadIfUp does not wait for a cluster that has not answered the survey.
func ReadIfUp(ctx context.Context, v *session.Survey) Reading {
	if !IsUp(v) {
		return Reading{Unread: ErrNoCluster}
	}
	return Read(ctx, v)
}

// ReadEmptied reads store.EmptyDatabases, if the file has databases and points.
func ReadEmptied(ctx context.Context, s *session.Session) (map[string]string, error) {
	if s.Estate.Services.Postgres == nil || !s.Estate.TakesPoints() {
		return nil, nil
	}
	bucket, err := s.Store()
	if err != nil {
		return nil, err
	}
	return store.EmptyDatabases{Store: bucket}.Read(ctx)
}

// Present completes the reading. It lists the workloads only of those namespaces where they decide. With an error, it
// returns what is known, which may hide a loss and invents none.
func (r Reading) Present(
	ctx context.Context, v *session.Survey, emptied map[string]string, records []store.Point,
) (Present, error) {
	databases, unlisted := databasesOf(v)
	now := Present{Databases: databases, Wants: Wishes{}.Wants, Restored: r.Restores(emptied)}
	if r.Unread != nil {
		return now, r.Unread
	}
	now, unasked := r.allWanted(ctx, v)
	now.Databases = databases
	now.Emptied = withoutReturned(emptied, v)
	now.Restored = r.Restores(emptied)
	doubtful := map[string]bool{}
	for _, l := range findInBothViews(records, now) {
		if !l.IsDatabase() && l.Kind != Dead {
			doubtful[l.Namespace] = true
		}
	}
	wishes, unread := readWishes(ctx, v, doubtful)
	for _, volume := range r.Volumes {
		if reclaim.StateOf(&volume) == reclaim.Retained && reclaim.RetainedByBastide(&volume) {
			ref := volume.Spec.ClaimRef
			wishes.Retained = append(wishes.Retained, Subject{ref.Namespace, ref.Name})
		}
	}
	now.Wants = wishes.Wants
	now.Paused = wishes.Paused
	return now, cmp.Or(unlisted, unasked, unread)
}

// AllWanted returns the present of the claims, as if each were wanted. With an error, a dead volume may count as alive.
func (r Reading) AllWanted(ctx context.Context, v *session.Survey) (Present, error) {
	now, err := r.allWanted(ctx, v)
	for _, c := range now.Claims {
		err = cmp.Or(err, c.Denied)
	}
	return now, err
}

// allWanted does the same, but returns no error for what [Claim.Denied] records.
func (r Reading) allWanted(ctx context.Context, v *session.Survey) (Present, error) {
	claims, err := r.claims(ctx, v)
	return Present{Claims: claims, LetGo: r.system.Annotations, Restored: r.Restores(nil),
		Created: r.creations(v.Inventory), Wants: func(Subject) bool { return true }}, err
}

// creations returns [Present.Created].
func (r Reading) creations(inventory *scaleway.Inventory) map[string]time.Time {
	all := map[string]time.Time{}
	for _, volume := range r.Volumes {
		all[volume.Name] = volume.CreationTimestamp.Time
	}
	if inventory != nil {
		for _, it := range inventory.Items {
			if it.Kind == blueprint.KindClusterVolume {
				all[it.CloudID] = it.Created
			}
		}
	}
	return all
}

func databasesOf(v *session.Survey) (exist map[string]bool, err error) {
	p := v.Estate.Services.Postgres
	if p == nil {
		return nil, nil
	}
	exist = map[string]bool{}
	for _, name := range p.Databases {
		step := blueprint.ID(blueprint.KindPostgresDatabase, name)
		database, there := v.Live.Get(step)
		exist[name] = there
		if (there && !database.Settled) || v.Live.Unreachable[step] != "" {
			delete(exist, name)
			err = errors.New("the database instance does not list its databases now")
		}
	}
	return exist, err
}

// WithVolumesChecked asks Scaleway now whether the claims' volumes exist, instead of when a decision needs that.
func (r Reading) WithVolumesChecked(ctx context.Context, v *session.Survey) Reading {
	if all, err := r.claims(ctx, v); err == nil {
		r.checked = all
	}
	return r
}

func (r Reading) claims(ctx context.Context, v *session.Survey) (map[Subject]Claim, error) {
	if r.checked != nil {
		return maps.Clone(r.checked), nil
	}

	volumes := map[string]core.PersistentVolume{}
	for _, volume := range r.Volumes {
		volumes[volume.Name] = volume
	}
	list := make([]Claim, len(r.Claims))
	var calls errgroup.Group // only for volumes that the inventory lacks
	calls.SetLimit(kube.AtOnce)
	for i, claim := range r.Claims {
		volume := volumes[claim.Spec.VolumeName]
		list[i] = Claim{Volume: volume.Name, Since: volume.CreationTimestamp.Time,
			Filled:   claim.Spec.DataSource != nil || claim.Spec.DataSourceRef != nil,
			OptedOut: claim.Annotations[BackupAnnotation] == "false", Sources: r.sourcesOf(&claim)}
		if handle := reclaim.HandleOf(&volume); handle != "" {
			list[i].VolumeID = handle.ID()
			calls.Go(func() (err error) {
				list[i].Dead, err = v.Cloud.Deleted(ctx, v.Inventory, blueprint.KindClusterVolume, string(handle))
				if cloud.Forbidden(err) {
					list[i].Denied = err
					return nil
				}
				return err
			})
		}
	}
	err := calls.Wait()
	all := map[Subject]Claim{}
	for i, claim := range r.Claims {
		all[Subject{claim.Namespace, claim.Name}] = list[i]
	}
	return all, err
}

// sourcesOf returns [Claim.Sources].
func (r Reading) sourcesOf(claim *core.PersistentVolumeClaim) (all []Subject) {
	if cnpg.ClusterOf(claim) == "" {
		return nil
	}

	for i := range r.Claims {
		if other := &r.Claims[i]; cnpg.CanClone(claim, other) {
			all = append(all, Subject{other.Namespace, other.Name})
		}
	}
	return all
}

// workloads are the kinds of podSpecs. Others, such as a Job, want a claim through their pods.
var workloads = []struct{ apiVersion, kind string }{
	{"v1", "Pod"}, {"apps/v1", "Deployment"}, {"apps/v1", "StatefulSet"}, {"apps/v1", "DaemonSet"},
	{"batch/v1", "CronJob"},
}

func readWishes(ctx context.Context, v *session.Survey, namespaces map[string]bool) (w Wishes, err error) {
	if len(namespaces) == 0 {
		return w, nil
	}
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return w, err
	}
	defer api.Close()
	var mu sync.Mutex
	var calls errgroup.Group
	calls.SetLimit(kube.AtOnce)
	for namespace := range namespaces {
		for _, of := range workloads {
			calls.Go(func() error {
				items, err := api.ListAs[map[string]any](ctx, kube.OfKind(of.apiVersion, of.kind).In(namespace))
				mu.Lock()
				defer mu.Unlock()
				for _, item := range items {
					o := &kube.Object{Object: item}
					o.SetKind(of.kind) // the items of a list have none
					w.Workloads = append(w.Workloads, o)
				}
				return err
			})
		}
	}
	if err := calls.Wait(); err != nil {
		return Wishes{}, err
	}
	if v.AddOns == nil {
		return w, errors.New("the add-ons were not read")
	}
	w.File = v.AddOns.Wanted.Objects
	return w, v.AddOns.Wanted.Unread
}
