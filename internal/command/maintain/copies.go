package maintain

import (
	"context"
	"errors"

	"bastide/internal/backup/offsite"
	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

// copyPoints copies a restore point to the replica when one is due. In between, it deletes what a stopped run has
// staged, also while the replica is down.
func copyPoints(ctx context.Context, r *round.Round) error {
	if !r.Estate.CopiesPoints() {
		if r.Can(round.BackUp) && r.Estate.TakesPoints() && r.Status.Points != nil && r.Status.Points.Unread == nil {
			return sweepStaged(ctx, r) // the file may have asked for copies before
		}
		return nil
	}
	const needs = round.BackUp | round.Copy
	seen := r.Status.Points
	if !r.Can(needs) || seen == nil || seen.Unread != nil || r.Status.StoppedByRestore() {
		r.Unsure()
		return nil
	}
	copies, err := listCopies(ctx, r)
	if err != nil {
		return errors.Join(err, sweepStaged(ctx, r))
	}
	copied := false
	if offsite.Due(seen.All, copies, r.Estate.Backup.Copies.Period()) {
		copied, err = r.Act(ctx, needs, "copy a restore point to the replica", func(ctx context.Context) error {
			_, err := offsite.Create(ctx, r.Session, "")
			return err
		})
	} else {
		err = sweepStaged(ctx, r)
	}
	listed := status.Copies{All: copies, Every: r.Estate.Backup.CopyPeriod()}
	if p, found := listed.Problem(seen.All, r.Status.DataSince(), r.Now); found && !copied {
		r.Report(p)
	}
	return err
}

// listCopies asks again, with more patience, if the reading got no answer.
func listCopies(ctx context.Context, r *round.Round) ([]offsite.Copy, error) {
	if seen := r.Status.Points.Copies; seen != nil && seen.Unchecked == "" {
		return seen.All, nil
	}
	replica, err := r.ReplicaStore()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, replicaPatience)
	defer cancel()
	return store.PointCopies{Store: replica}.List(ctx)
}

func sweepStaged(ctx context.Context, r *round.Round) error {
	left, err := offsite.Left(ctx, r.Session)
	if err != nil && r.Status.Survey.Inventory.LeftOut[scaleway.Databases] != nil { // the reading has reported that
		r.Unsure()
		return nil
	}
	if left {
		_, err = r.Act(ctx, round.BackUp, "delete staged data", func(ctx context.Context) error {
			return offsite.Sweep(ctx, r.Session)
		})
	}
	return err
}
