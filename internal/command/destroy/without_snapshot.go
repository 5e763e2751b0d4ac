package destroy

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"bastide/internal/command/history"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session/lastfile"
	"bastide/internal/talos/etcd"
)

var (
	errControlPlaneOff = errors.New("no control plane node runs")
	errNeverStarted    = errors.New("etcd has never had data of Kubernetes")
)

const (
	// continuesWithin is how long the snapshot of an interrupted destroy counts. Its cluster may still accept writes.
	continuesWithin = time.Hour
	// recentRuns is how many journals are searched. A cluster that never started has few.
	recentRuns = 30
)

// permitWithoutSnapshot refuses to continue after the last snapshot has failed, unless nothing is lost by that.
func (s *Destroyer) permitWithoutSnapshot(ctx context.Context, failure error) error {
	if s.old == nil && !s.expired && !errors.Is(failure, errNeverStarted) {
		// Journals that cannot be read prove nothing, so destroy then refuses.
		if runs, err := history.Read(ctx, s.Session, history.Query{Max: recentRuns}); err == nil {
			if file := lastfile.After(s.Estate.Dir, unchangedSince(runs), s.Simulated()); file != "" {
				s.noteSavedEarlier(file)
				return nil
			}
			if neverBootstrapped(runs) {
				failure = errNeverStarted
			}
		}
	}
	if s.expired || errors.Is(failure, errNeverStarted) {
		s.Notice("no last etcd snapshot was taken: " + reason(failure))
		return nil
	}

	repair := advice.Sayf("repair that and run the command again; `%s` says how to repair a cluster",
		advice.Bastide("status", advice.Env))
	if s.old == nil && errors.Is(failure, errControlPlaneOff) {
		repair = advice.Sayf("start the control plane in Scaleway's console or with `%s`, and run the command again",
			advice.Up())
	}
	return outcome.Refuse("no last etcd snapshot was taken, so nothing was deleted", reason(failure),
		repair.And(advice.Say("to lose the data in etcd, or if an earlier run has saved it, add --no-last-snapshot")))
}

func (s *Destroyer) noteSavedEarlier(file string) {
	s.Notice("an earlier run has saved the last etcd snapshot in " + file)
}

// unchangedSince returns the time after which a last snapshot is one of a destroy that this run continues. An earlier
// one may be of a cluster that up or restore has since brought back.
func unchangedSince(runs []history.Run) time.Time {
	since := time.Now().Add(-continuesWithin)
	for _, r := range runs {
		builds := strings.HasPrefix(r.Command, "bastide up ") || strings.HasPrefix(r.Command, "bastide restore ")
		if (builds || r.Command == "") && r.Began.After(since) {
			since = r.Began
		}
	}
	return since
}

// neverBootstrapped reports whether the runs, newest first, go back to one that planned a new cluster with new disks,
// and none of them has begun the bootstrap.
func neverBootstrapped(runs []history.Run) bool {
	is := func(step history.Step, kind blueprint.Kind) bool {
		return step.Op == string(plan.Create) && strings.HasPrefix(step.ID, blueprint.ID(kind, ""))
	}
	isBootstrap := func(_ history.Run, step history.Step) bool { return is(step, blueprint.KindEtcdBootstrap) }

	for i, r := range runs {
		if _, started := history.LastStarted(runs[i:i+1], isBootstrap); started || r.Unread != "" {
			return false
		}
		plans := func(kind blueprint.Kind) bool {
			return slices.ContainsFunc(r.Steps, func(step history.Step) bool { return is(step, kind) })
		}
		if plans(blueprint.KindEtcdBootstrap) && plans(blueprint.KindVolume) {
			return true
		}
	}
	return false
}

// isUnused reports whether every control plane node answers, and has no etcd data or no configuration yet.
func isUnused(h etcd.Health) bool {
	return len(h.Nodes) > 0 && !slices.ContainsFunc(h.Nodes, func(n etcd.Node) bool { return !n.Empty && !n.Unconfigured })
}
