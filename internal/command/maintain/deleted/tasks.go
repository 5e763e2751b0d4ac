// Package deleted has the tasks of maintain for addons.storage.keepDeleted. [reclaim.Waiting] describes the stages.
package deleted

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"bastide/internal/command/maintain/round"
	"bastide/internal/kube/reclaim"
	"bastide/internal/operation"
	"bastide/internal/outcome/problem"
	"bastide/internal/outcome/words"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/team"
)

// Keep retains and dates the volumes whose claims were deleted. That deletes nothing, so it needs no lock.
func Keep(ctx context.Context, r *round.Round) error {
	return withKeeper(ctx, r, func(k keeper) error {
		changes, unread := k.planMarks(ctx, r.Status.Volumes())
		if len(changes) == 0 {
			return unread
		}

		_, err := r.Act(ctx, round.MarkVolumes, describe(changes), func(ctx context.Context) error {
			return k.apply(ctx, changes, r.Note)
		})
		return cmp.Or(err, unread)
	})
}

// Expire lets the storage driver delete the volumes that have waited long enough, or that exceed a limit.
func Expire(ctx context.Context, r *round.Round) error {
	return withKeeper(ctx, r, func(k keeper) error {
		changes, unread := k.planExpiry(ctx, r.Status.Volumes())
		if len(changes) == 0 {
			return unread
		}

		what := describe(changes)
		if why := reasonToWait(r); why != "" {
			r.Note("not going to " + what + " now, because " + why)
			return unread
		}
		if err := r.Memory.CheckPruning(ctx); errors.Is(err, team.ErrNotShown) {
			r.Note("not going to " + what + " now, because " + err.Error())
			return unread
		} else if err != nil {
			return fmt.Errorf("did not %s: %w", what, err)
		}

		_, err := r.Act(ctx, round.MarkVolumes, what, func(ctx context.Context) error {
			return applyUnderLock(ctx, r, what, func(ctx context.Context) error { return k.apply(ctx, changes, r.Note) })
		})
		return cmp.Or(err, unread)
	})
}

func reasonToWait(r *round.Round) string {
	switch {
	case r.Status.Restores.MayNeedVolumes():
		return "a restore is unfinished"
	case r.Status.Gaps.HideAll(problem.ClaimLost):
		return "it is not known whether data is missing"
	}
	return ""
}

// applyUnderLock does nothing if a restore has begun since the reading. One that has ended has changed the volumes that
// it needed, so their patches fail.
func applyUnderLock(ctx context.Context, r *round.Round, what string, do func(context.Context) error) error {
	restoring := func(ctx context.Context) (bool, error) {
		record, err := r.Restores(ctx)
		return record.MayNeedVolumes(), err
	}
	propose := func(_ context.Context, restoring bool) (*operation.Proposal, error) {
		if restoring {
			return nil, round.ErrNothing
		}
		return r.Propose(blueprint.KindClusterVolume, r.Estate.Name, what, do), nil
	}
	return operation.Run(ctx, r.Env, r.User, restoring, propose)
}

// withKeeper runs a task if volumes wait, and both the file and the cluster have keepDeleted. It keeps what either
// keeps, because the file may be an old checkout.
func withKeeper(ctx context.Context, r *round.Round, task func(keeper) error) error {
	rule := r.Status.Expiry
	if rule.Period == 0 || len(reclaim.WaitingIn(r.Status.Volumes())) == 0 {
		return nil
	}

	v := r.Status.Survey
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()

	applied, err := reclaim.ReadSettings(ctx, api)
	if applied.Period == 0 {
		return err
	}

	rule.Settings = rule.Or(applied)
	return task(keeper{Rule: rule, api: api, needsUnknown: reasonToWait(r) != "",
		useOf: scaleway.Attachments{Cloud: v.Cloud, Inventory: v.Inventory}.UseOf})
}

// describe counts the volumes that some changes keep and delete, and names the claims of a few.
func describe(changes []change) string {
	const most = 5

	byVerb := map[string][]string{}
	for _, c := range changes {
		verb := "keep"
		if c.deletes {
			verb = "expire"
		}
		byVerb[verb] = append(byVerb[verb], c.Claim())
	}

	var parts []string
	for _, verb := range slices.Sorted(maps.Keys(byVerb)) {
		claims := byVerb[verb]
		part := verb + " " + words.Plural(len(claims), "volume of a deleted claim", "volumes of deleted claims")
		if len(claims) <= most {
			part += " (" + strings.Join(claims, ", ") + ")"
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, ", and ")
}
