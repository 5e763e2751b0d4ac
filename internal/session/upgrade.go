package session

import (
	"context"
	"slices"
	"time"

	"bastide/internal/blueprint"
	"bastide/internal/plan"
)

// Upgrades says whether a plan upgrades Talos or Kubernetes.
func Upgrades(p plan.Plan, of ...blueprint.Kind) bool {
	return slices.ContainsFunc(p.Having(plan.Update), func(a plan.Action) bool { return slices.Contains(of, a.Step.Kind) })
}

// upgradeKinds are the steps that change the versions of running nodes, or follow from that.
var upgradeKinds = []blueprint.Kind{blueprint.KindTalos, blueprint.KindKubernetes, blueprint.KindForm}

// First is all of a plan except its upgrades if nodes leave, because these would keep their old versions.
// If none leaves, it is the whole plan.
func First(p plan.Plan) plan.Plan {
	leaves := func(a plan.Action) bool { return a.Step.Kind == blueprint.KindRemovedNode && a.Op == plan.Delete }
	if !Upgrades(p, upgradeKinds...) || !slices.ContainsFunc(p.Actions, leaves) {
		return p
	}
	return p.Only(func(a plan.Action) bool {
		return !slices.Contains(upgradeKinds, a.Step.Kind) && a.Step.Kind != blueprint.KindManifests
	})
}

// lastSnapshot is how old the newest snapshot may be when an upgrade begins.
const lastSnapshot = time.Hour

// secure takes a snapshot of etcd before an upgrade, if there is no new one.
func (s *Session) secure(ctx context.Context, p plan.Plan) error {
	if !Upgrades(p, upgradeKinds...) {
		return nil
	}
	all, err := s.Snapshots(ctx)
	if err != nil {
		return err
	}
	for _, snap := range all {
		if snap.Good() && time.Since(snap.Taken) < lastSnapshot {
			return nil
		}
	}
	snap, err := s.TakeSnapshot(ctx)
	if err == nil {
		s.config.Notice("took the snapshot " + snap.ID + " of etcd before the upgrade")
	}
	return err
}
