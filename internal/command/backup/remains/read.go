package remains

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/validation"

	"bastide/internal/backup/points"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/store"
)

// Find reports on a namespace, which need not exist.
func Find(ctx context.Context, s *session.Session, namespace string) (none Report, _ error) {
	if len(validation.IsDNS1123Label(namespace)) > 0 {
		return none, outcome.Refuse("nothing was listed", fmt.Sprintf("%q is not the name of a namespace", namespace),
			"give --namespace one name, of lower-case letters, digits and dashes")
	}

	// This is the order in which data moves, so a backup that runs meanwhile cannot slip between two readings.
	f := facts{estate: s.Estate, namespace: namespace}
	for _, read := range []func(context.Context, *session.Session) error{
		f.readCluster, f.readScaleway, f.readBucket, f.readReplica,
	} {
		if err := read(ctx, s); err != nil {
			return none, err
		}
	}
	return f.report(), nil
}

func (f *facts) readCluster(ctx context.Context, s *session.Session) error {
	v, err := s.LocateAndConnect(ctx)
	if err != nil {
		return err
	}
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()

	if f.volumes, _, err = reclaim.List(ctx, api); err == nil {
		f.contents, err = api.ListAs[snapshotContent](ctx,
			kube.NewResource("snapshot.storage.k8s.io/v1", "volumesnapshotcontents"))
		if apierrors.IsNotFound(err) { // a cluster need not have that kind
			err = nil
		}
	}
	if err != nil {
		return outcome.CannotTell("could not find out which volumes have data of "+f.namespace, kube.Why(err),
			advice.Sayf("check the cluster with `%s`, and run the command again",
				advice.Bastide("status", advice.Env))).Because(err)
	}
	return nil
}

func (f *facts) readScaleway(ctx context.Context, s *session.Session) error {
	v, err := s.Resources(ctx, session.Request{Created: true, Purpose: session.ForChecks})
	if err != nil {
		return err
	}

	all := slices.Clone(v.Inventory.Items)
	for _, l := range v.Inventory.Lookalikes {
		all = append(all, scaleway.Item{Kind: l.Kind, Name: l.Name, CloudID: l.ID, Zone: l.Zone})
	}
	for _, it := range all {
		if it.Kind == blueprint.KindClusterVolume || (it.Kind == blueprint.KindClusterSnapshot && it.Point().IsZero()) {
			f.atScaleway = append(f.atScaleway, it)
		}
	}
	return nil
}

func (f *facts) readBucket(ctx context.Context, s *session.Session) error {
	k, err := points.Open(ctx, s)
	if err != nil {
		return err
	}
	if f.points, err = k.List(ctx); err != nil {
		return err
	}
	f.staged, err = store.Staged{Store: k.Bucket(), Key: store.StagingPrefix}.Left(ctx)
	return err
}

func (f *facts) readReplica(ctx context.Context, s *session.Session) error {
	if s.Estate.Store.Replica == nil {
		return nil
	}
	replica, err := s.ReplicaStore()
	if err != nil {
		return err
	}

	copies := store.PointCopies{Store: replica}
	if f.copies, err = copies.List(ctx); err != nil {
		return err
	}
	stored, err := copies.Stored(ctx)
	for _, id := range stored {
		if !slices.ContainsFunc(f.copies, func(c store.PointCopy) bool { return c.ID == id }) {
			f.copies = append(f.copies, store.PointCopy{Point: store.Point{ID: id, Unfinished: true}})
		}
	}
	return err
}
