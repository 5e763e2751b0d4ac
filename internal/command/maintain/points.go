package maintain

import (
	"cmp"
	"context"

	"bastide/internal/backup/points"
	"bastide/internal/command/backup/restorepoint"
	"bastide/internal/command/maintain/round"
	"bastide/internal/operation"
)

// restorePoints takes a point when one is due, which also prunes. In between, it deletes what a stopped run has left.
// status reports their problems.
func restorePoints(ctx context.Context, r *round.Round) error {
	seen := r.Status.Points
	if seen == nil || seen.Unread != nil || r.Status.StoppedByRestore() {
		if r.Estate.TakesPoints() {
			r.Unsure()
		}
		return nil
	}
	due := func(all points.List) bool { return !r.Status.DataSince().IsZero() && all.Due(r.Now, seen.Every) }
	left := func(all points.List) bool { return len(all.In(points.Unfinished)) > 0 }
	switch {
	case due(seen.All):
		return changePoints(ctx, r, "take a restore point", due, func(k *points.Keeper, ctx context.Context) error {
			_, err := k.Take(ctx)
			return err
		})
	case seen.All.DumpsUnread() != nil:
	case left(seen.All):
		return changePoints(ctx, r, "delete unfinished restore points", left, (*points.Keeper).Sweep)
	case r.Status.Restores.Scratch.Name != "":
		return changePoints(ctx, r, "delete the scratch database", func(points.List) bool { return true },
			(*points.Keeper).Sweep)
	}
	return nil
}

// changePoints makes one change under the lock, if it is still due then.
func changePoints(
	ctx context.Context, r *round.Round, what string, due func(points.List) bool,
	do func(*points.Keeper, context.Context) error,
) error {
	_, err := r.Act(ctx, round.BackUp, what, func(ctx context.Context) error {
		k, err := points.Open(ctx, r.Session)
		if err != nil {
			return err
		}
		result := round.ErrNothing
		propose := func(_ context.Context, all points.List) (*operation.Proposal, error) {
			if !due(all) {
				return nil, nil
			}
			return r.Propose(restorepoint.Kind, r.Estate.Name, what, func(ctx context.Context) error {
				result = nil
				return do(k, ctx)
			}), nil
		}
		err = operation.Run(ctx, r.Env, r.User, k.ListAvailable, propose)
		return cmp.Or(err, result)
	})
	return err
}
