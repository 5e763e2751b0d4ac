package restore

import (
	"context"
	"errors"
	"slices"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/backup/points"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/secrets"
	"bastide/internal/store/restores"
)

// completeUndo replaces an undo point that was taken while pods on the control plane could still write.
//
// Only the reset of the control plane stops all those pods: a drain needs the Kubernetes API, spares DaemonSets, and
// deletes bare pods. But the reset requires a tested undo point. So the restore takes an early one before the reset,
// and the last one here. It changes no volume or database in between.
func (p *pointRestore) completeUndo(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	early := p.entry.Undo()
	if !p.pending(v) || p.loaded() || !early.Early {
		return nil, nil
	}

	return p.propose(ctx, v, "save the last writes", plan.Plan{}, func(ctx context.Context, _ operation.Report) error {
		last, err := p.takeLastUndo(ctx, early)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil && !p.Unsaved:
			if undoErr, ok := errors.AsType[undoError](err); ok {
				err = undoErr.error
			}
			why, _ := outcome.Explain(err)
			return outcome.Fail("the control plane is reset, but no volume or database is replaced yet",
				"the last writes of its pods could not be saved: "+why,
				advice.Sayf("run the command again; --no-last-snapshot continues although the undo %s lacks them",
					early.Point))
		case err != nil: // with --no-last-snapshot, the early undo point is enough
			return p.settleUndo(ctx, restores.Undo{Point: early.Point, Doubt: lacksLastWrites})
		case hasAllParts(early) && !hasAllParts(last):
			p.User.Notice("some last writes are in the restore point " + last.Point + ", but " + last.Doubt)
			return p.settleUndo(ctx, restores.Undo{Point: early.Point, Doubt: lacksLastWrites})
		}

		if err := p.settleUndo(ctx, last); err != nil {
			return err
		}
		if last.Doubt != "" { // the early undo point is kept as a fallback
			return nil
		}

		if err := p.stores.DeleteUndo(ctx, early.Point); err != nil {
			p.User.Notice("the restore point " + early.Point + " is no longer needed, but was not deleted: " + err.Error())
		}
		return nil
	})
}

// hasAllParts reports whether an undo point is complete, even if its dumps were not tried.
func hasAllParts(u restores.Undo) bool { return u.Doubt == "" || u.Doubt == notTried }

// lacksLastWrites is the doubt about an early undo point that could not be replaced. It is stored in the record of the
// restore, and later runs compare it, so its wording must not change.
const lacksLastWrites = "it lacks the last writes of the pods on the control plane"

// takeLastUndo takes and tests an undo point with the etcd snapshot of the early one.
func (p *pointRestore) takeLastUndo(ctx context.Context, early restores.Undo) (last restores.Undo, err error) {
	if err := p.deleteUnproven(ctx, early.Point); err != nil { // an interrupted run might have left one
		return last, err
	}

	etcd, err := p.target.Download(ctx, secrets.FromStore, early.Point)
	if err != nil {
		return last, err
	}
	defer etcd.Close()

	if last.Point, err = p.stores.TakeUndo(ctx, etcd); err != nil {
		return last, err
	}

	last.Doubt, err = p.stores.ProveUndo(ctx)
	return last, err
}

// deleteUnproven deletes an undo point that is later than the early one. Its data is still in the volumes and
// databases.
func (p *pointRestore) deleteUnproven(ctx context.Context, early string) error {
	if later := p.stores.UndoID(p.entry); later != early && later != "" {
		return p.stores.DeleteUndo(ctx, later)
	}
	return nil
}

func (s *pointStores) FitsSecondUndo(ctx context.Context) error {
	return s.keeper.FitsAgain(ctx, s.undo())
}

// ControlPlaneWrites reports whether pods on the control plane might change what the restore replaces. That includes
// pods that tolerate its taint, or were scheduled before the taint was set.
func (s *pointStores) ControlPlaneWrites(ctx context.Context, v *operation.Survey) bool {
	if s.writers.OnControlPlane(v.Inventory) {
		return true
	}

	hasDatabases := len(s.databases.replaced().Databases) > 0
	if v.Estate.ControlPlaneRunsApplications() {
		return hasDatabases || len(s.undo().Volumes) > 0
	}
	return hasDatabases && v.Etcd.Works() && hasStrayPods(ctx, v)
}

// hasStrayPods reports whether a control plane node runs an application, or whether that could not be ruled out.
func hasStrayPods(ctx context.Context, v *operation.Survey) bool {
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return true
	}
	defer api.Close()

	isApplication := func(p core.Pod) bool {
		owner := metav1.GetControllerOf(&p)
		return owner == nil || owner.Kind != "DaemonSet"
	}
	return slices.ContainsFunc(v.Cluster.Reach.ControlPlaneNodes(), func(n estate.Node) bool {
		running := "status.phase=Running,metadata.namespace!=kube-system,spec.nodeName=" + n.Name
		pods, err := api.List[core.Pod](ctx, kube.WithFields(running))
		return err != nil || slices.ContainsFunc(pods, isApplication)
	})
}

func (s *pointStores) DeleteUndo(ctx context.Context, id string) error {
	early, err := s.points.Find(id)
	if err != nil {
		return err
	}

	s.points = slices.DeleteFunc(s.points, func(p points.Point) bool { return p.ID == id })
	return s.keeper.Remove(ctx, early)
}
