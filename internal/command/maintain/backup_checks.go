package maintain

import (
	"context"
	"slices"

	"bastide/internal/command/backup/check"
	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/store"
	"bastide/internal/talos"
	"bastide/internal/talos/reach"
)

// checkPoints checks the newest restore point when that is due. status reports a failed or late check.
func checkPoints(ctx context.Context, r *round.Round) error {
	if !mayCheck(r, check.Points) {
		return nil
	}
	for _, p := range slices.Backward(r.Status.Points.All) {
		if check.Regular(p.Point) {
			return checkIfDue(ctx, r, check.Points, r.Status.Points.Checks, p.Point)
		}
	}
	return nil
}

// checkCopies does the same in the replica.
func checkCopies(ctx context.Context, r *round.Round) error {
	if !mayCheck(r, check.Copies) {
		return nil
	}
	copies, err := listCopies(ctx, r)
	for _, c := range slices.Backward(copies) {
		if check.Regular(c.Point) {
			return checkIfDue(ctx, r, check.Copies, r.Status.Points.CopyChecks, c.Point)
		}
	}
	return err
}

func rightsToCheck(r *round.Round, of check.Target) round.Rights {
	switch {
	case of == check.Points:
		return round.BackUp
	case r.Estate.DumpsDatabases():
		return round.BackUp | round.Copy | round.LoadDumps
	}
	return round.BackUp | round.Copy
}

func mayCheck(r *round.Round, of check.Target) bool {
	if of.Period(r.Estate) == 0 {
		return false
	}
	// Only a node's answer proves the secrets bundle. With an outdated one, a good point would seem bad.
	proven := slices.ContainsFunc(r.Status.Nodes, func(n talos.NodeStatus) bool { return n.State == reach.Ours })
	restoring := len(r.Status.Restores.Unfinished()) > 0
	if !r.Can(rightsToCheck(r, of)) || !proven || restoring || r.Status.Points == nil || r.Status.Points.Unread != nil {
		r.Unsure()
		return false
	}
	return true
}

func checkIfDue(ctx context.Context, r *round.Round, of check.Target, seen status.BackupChecks, p store.Point) error {
	switch {
	case seen.Unread != nil:
		r.Unsure()
		return nil
	case !check.Due(seen.Checks, p, r.Now, seen.Every):
		return nil
	case check.Paused(seen.Checks, r.Now):
		r.Note("the check of " + of.Name(p.ID) + " waits some hours, because the last one ended without a verdict")
		r.Unsure()
		return nil
	}
	var result check.Result
	done, err := r.Act(ctx, rightsToCheck(r, of), "check "+of.Name(p.ID), func(ctx context.Context) (err error) {
		result, err = check.Run(ctx, r.Env, of, p.ID)
		if r.Pod() != nil { // readers see its log, and a detail can name tables
			for i := range result.Parts {
				result.Parts[i].Detail = "`" + of.Command().String() + "` has the details"
			}
		}
		if result.Aborted() {
			return result.Err()
		}
		return err
	})
	if done && result.Verdict != check.Passed {
		r.Note(result.Err().Error())
	}
	return err
}
