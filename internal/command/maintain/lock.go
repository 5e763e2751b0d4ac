package maintain

import (
	"context"
	"slices"
	"strings"
	"time"

	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

// lockReading is the estate's lock at one moment.
type lockReading struct {
	held   *store.State // nil unless a run that lives holds it
	unread error
}

func readLock(ctx context.Context, r *round.Round) lockReading {
	bucket, err := r.Store()
	if err != nil {
		return lockReading{unread: err}
	}
	ctx, cancel := context.WithTimeout(ctx, replicaPatience)
	defer cancel()
	lock, err := bucket.Current(ctx)
	if err != nil || lock == nil || lock.Expired || lock.Ended || r.Config().SharedLock.Owns(lock) {
		return lockReading{unread: err}
	}
	return lockReading{held: lock}
}

// allowForLock takes the problems out of a round's verdict that another run explains, and adds that of a lock that is
// held for too long. It gets the lock before and after the reading.
func allowForLock(r *round.Round, before, after lockReading) {
	r.Busy = before.held != nil || after.held != nil
	r.Excuse = status.ExcuseOf(before.held, after.held)
	r.Seen.Causes = slices.DeleteFunc(r.Seen.Causes, func(p problem.Problem) bool {
		scratch := r.Status.Restores.Scratch.Name
		inUse := r.Busy && p.Cause == problem.Leftover && scratch != "" && strings.Contains(p.Subject, scratch)
		return inUse || r.Excuse.Covers(r.Status, p) || followsFromNextFile(r, p)
	})
	lock := after.held
	if lock == nil || lock.Since(lock.Acquired) < status.LongestRun {
		return
	}
	held := lock.Since(lock.Acquired).Round(time.Minute)
	r.Seen.Causes = append(r.Seen.Causes, problem.Problem{Cause: problem.LockHeld, Subject: "the lock",
		What: "the lock is held for " + held.String() + ", and no upkeep is done meanwhile", Why: lock.String(),
		Advice: advice.Sayf("see whether that run waits for an answer, and stop it if it hangs; "+
			"if nobody can reach it, run `%s`, which also ends it", advice.Bastide("unlock", advice.Env, lock.ID))})
}

// allowForLongTask takes out what a dump or its trial does to the database instance. Earlier alerts stay open.
func allowForLongTask(r *round.Round) {
	if !r.Working {
		return
	}

	r.Seen.Causes = slices.DeleteFunc(r.Seen.Causes, func(p problem.Problem) bool {
		ofDatabase := strings.HasPrefix(p.Subject, string(blueprint.KindPostgres))
		scratch := slices.ContainsFunc(strings.Fields(p.Subject), scaleway.IsScratch)
		expected := ofDatabase && (scratch || p.Cause == problem.StepWaiting)
		if expected {
			r.Seen.Gaps.DoubtSubjects(p.Subject)
		}
		return expected
	})
}
