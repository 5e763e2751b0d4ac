package maintain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"bastide/internal/backup"
	"bastide/internal/command/maintain/round"
	"bastide/internal/operation"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/secrets"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/talos"
	"bastide/internal/talos/reach"
)

// kindSnapshots is the step for one change in the bucket. No graph has it.
const kindSnapshots blueprint.Kind = "etcd-snapshots"

// snapshots keeps the snapshots of etcd usable. The bucket has all that it remembers: a verdict next to each snapshot.
func snapshots(ctx context.Context, r *round.Round) error {
	// Only a node's answer proves the secrets bundle. With an outdated one, good snapshots would seem bad.
	// A reader opens none, and only reports the verdicts.
	proven := !r.Can(round.BackUp) ||
		slices.ContainsFunc(r.Status.Nodes, func(n talos.NodeStatus) bool { return n.State == reach.Ours })
	if !proven || r.Status.Backup == nil || r.Status.Backup.Unread != nil { // status says why
		r.Unsure()
		return nil
	}
	if r.Status.StoppedByRestore() {
		r.Note("the snapshots stay as they are until the restore is finished")
		r.Unsure()
		return nil
	}
	b, err := backup.Open(r.Session, secrets.FromStore)
	if err != nil {
		return err
	}
	return (&snapshotTask{Round: r, bucket: b, locker: r.Env, all: slices.Clone(r.Status.Backup.All)}).keep(ctx)
}

var checkSnapshot = advice.Bastide("etcd", "check", advice.Env)

// bucket is what the task needs of a backup.Bucket.
type bucket interface {
	List(context.Context) ([]store.Snapshot, error)
	Judge(context.Context, store.Snapshot) error
	StandIn(context.Context) error
	Prunable(context.Context, []store.Snapshot, restores.Record) []store.Snapshot
	Prune(context.Context) error
	Copy(context.Context, store.Snapshot) error
}

// snapshotTask looks after the estate's snapshots during one round.
type snapshotTask struct {
	*round.Round
	bucket bucket
	locker operation.Locker
	all    []store.Snapshot
}

// keep does what is due. Each part is tried, also if one before it fails.
func (s *snapshotTask) keep(ctx context.Context) (err error) {
	if s.May.Snapshots {
		err = errors.Join(s.check(ctx), s.takeIfLate(ctx), s.prune(ctx))
	} else if s.Status.Backup.Unproven(s.Now) {
		s.Tell(problem.Problem{Cause: problem.SnapshotUnchecked, Subject: "the check of snapshots",
			What:   "no etcd snapshot was checked in the last 7 days",
			Advice: advice.Sayf("run `%s`, or set maintenance.snapshots in the file", checkSnapshot)})
	}
	if bad, is := newestBad(s.all); is {
		s.Report(problem.Problem{Cause: problem.SnapshotBad, Subject: "the newest snapshot",
			What: "the snapshot " + bad.ID + " of etcd does not open", Why: bad.Bad,
			Advice: advice.Run(checkSnapshot.With(bad.ID),
				"tries again; if the secrets bundle has changed, give this machine the new one")})
	}
	return errors.Join(err, s.replicate(ctx))
}

// check opens the newest snapshot and, if that is bad, those before it.
func (s *snapshotTask) check(ctx context.Context) error {
	for range s.all {
		snap, due := newestUsable(s.all)
		if !due || snap.Good() {
			return nil
		}
		done, err := s.change(ctx, "check", "check the snapshot "+snap.ID,
			func(all []store.Snapshot) bool {
				return slices.ContainsFunc(all, func(o store.Snapshot) bool {
					return o.Key == snap.Key && !o.Good() && o.Bad == ""
				})
			}, func(ctx context.Context) error { return s.bucket.Judge(ctx, snap) })
		if s.DryRun { // what follows is shown for a good one
			s.all[slices.IndexFunc(s.all, func(o store.Snapshot) bool { return o.Key == snap.Key })].Checked = &s.Now
		}
		if !done || err != nil {
			return err
		}
	}
	return nil
}

// takeIfLate takes one snapshot in each period, while those of the cluster's job are late or bad.
func (s *snapshotTask) takeIfLate(ctx context.Context) error {
	b := *s.Status.Backup
	_, bad := newestBad(s.all)
	due := func(all []store.Snapshot) bool {
		snap, there := newestUsable(all)
		return !there || s.Now.Sub(snap.Written) > b.Every
	}
	if b.Every == 0 || (!b.Late(s.Now) && !bad) || !due(s.all) {
		return nil
	}
	_, err := s.change(ctx, "take", "take an etcd snapshot in place of the cluster's job", due, s.bucket.StandIn)
	return err
}

func (s *snapshotTask) prune(ctx context.Context) error {
	outdated := func(all []store.Snapshot) int { return len(s.bucket.Prunable(ctx, all, s.Status.Restores)) }
	old := outdated(s.all)
	if old == 0 {
		return nil
	}
	_, err := s.change(ctx, "prune", fmt.Sprintf("delete %d of %d snapshots, as backup.etcd.keep says", old, len(s.all)),
		func(all []store.Snapshot) bool { return outdated(all) > 0 }, s.bucket.Prune)
	return err
}

// replicate gives the replica the newest good snapshot.
func (s *snapshotTask) replicate(ctx context.Context) error {
	snap, there := newest(s.all, store.Snapshot.Good)
	if s.InReplica == nil || !there {
		return nil
	}
	report := func(text string) {
		s.Report(problem.Problem{Cause: problem.ReplicaBehind, Subject: "the replica", What: text,
			Advice: advice.Run(checkSnapshot, "copies one or says why it cannot")})
	}
	copies, err := s.InReplica()
	switch {
	case err != nil:
		report("the snapshots in the replica could not be read: " + err.Error())
	case slices.ContainsFunc(copies, func(c store.Snapshot) bool {
		return c.ID == snap.ID && c.By == snap.By && c.Good()
	}):
	case s.Working && snap.OfPoint(): // a point copies its own snapshot
		s.Unsure()
	case !s.May.Snapshots:
		report("the replica has no copy of the snapshot " + snap.ID)
	default:
		_, err = s.change(ctx, "copy", "copy the snapshot "+snap.ID+" to the replica",
			func(all []store.Snapshot) bool {
				return slices.ContainsFunc(all, func(o store.Snapshot) bool { return o.Key == snap.Key && o.Good() })
			}, func(ctx context.Context) error { return s.bucket.Copy(ctx, snap) })
		return err
	}
	return nil
}

// change makes one change under the lock, if it is still due then, and lists the snapshots again.
func (s *snapshotTask) change(
	ctx context.Context, name, what string, due func([]store.Snapshot) bool, do func(context.Context) error,
) (bool, error) {
	return s.Act(ctx, round.BackUp, what, func(ctx context.Context) error {
		result := round.ErrNothing
		step := blueprint.Step{ID: blueprint.ID(kindSnapshots, name), Kind: kindSnapshots, Name: name}
		p := plan.Plan{
			Estate: s.Estate.Name, Actions: []plan.Action{{Step: step, Op: plan.Update, Disruption: plan.None, Reason: what}},
		}
		err := operation.Run(ctx, s.locker, s.User, s.bucket.List,
			func(_ context.Context, all []store.Snapshot) (*operation.Proposal, error) {
				s.all = all
				if !due(all) {
					return nil, nil
				}
				return &operation.Proposal{Title: what, Plan: p, Apply: func(ctx context.Context, report operation.Report) error {
					result = nil
					return walk(ctx, p, report, do)
				}}, nil
			})
		if err = cmp.Or(err, result); err != nil {
			return err
		}
		all, err := s.bucket.List(ctx)
		if err == nil {
			s.all = all
		}
		return err
	})
}

// walk runs the one step of a plan. The context ends if the lock is lost.
func walk(ctx context.Context, p plan.Plan, report operation.Report, do func(context.Context) error) error {
	step := run.Func(func(ctx context.Context, a plan.Action, _ plan.Known) (plan.Observed, error) {
		return plan.Observed{Step: a.Step.ID}, do(ctx)
	})
	return run.New(p, plan.Live{}).Run(ctx, func(blueprint.Kind) run.Executor { return step }, report)
}

// newest returns the last snapshot that meets a condition, leaving out those that a restore has taken. It goes by the
// store's clock, because a snapshot's name has the time of the machine that took it, which may be wrong.
func newest(all []store.Snapshot, is func(store.Snapshot) bool) (found store.Snapshot, there bool) {
	var written time.Time
	for _, s := range all {
		if s.By != store.TakenBeforeRestore && !s.ForRescue() && is(s) && !s.Written.Before(written) {
			found = s
			there = true
			written = s.Written
		}
	}
	return found, there
}

func newestUsable(all []store.Snapshot) (store.Snapshot, bool) {
	return newest(all, func(s store.Snapshot) bool { return s.Bad == "" })
}

// newestBad finds a bad snapshot that no good one has followed, except those that maintain took in its place.
func newestBad(all []store.Snapshot) (store.Snapshot, bool) {
	snap, _ := newest(all, func(s store.Snapshot) bool {
		return s.Bad != "" || (s.Good() && s.By != store.TakenInstead && s.By != store.TakenForPoint)
	})
	return snap, snap.Bad != ""
}
