package maintain

import (
	"cmp"
	"context"
	"sync"
	"time"

	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
)

// expiries reports what expires soon. status reports what has expired.
func expiries(_ context.Context, r *round.Round) error {
	if r.Status.Gaps.HideAll(problem.Expired) {
		r.Unsure()
	}
	for _, e := range r.Status.Expiries {
		if e.Soon(r.Now) && !r.Now.After(e.At) {
			r.Report(problem.Problem{Cause: problem.ExpiresSoon, Subject: e.What,
				What: e.What + " expires on " + e.At.Format(time.DateOnly), Advice: e.Renew})
		}
	}

	for _, e := range r.Status.OldConfigs { // only news, because they may all have been replaced
		if e.Soon(r.Now) && !r.Now.After(e.At) {
			r.Tell(problem.Problem{Cause: problem.ExpiresSoon, Subject: e.What, Advice: e.Renew,
				What: e.What + " expire on " + e.At.Format(time.DateOnly), Why: "a renewal does not extend them"})
		}
	}
	return nil
}

// undatedKeys asks IAM when those API keys of programs expire whose secrets do not say so. It leaves out what the
// user may not read. unread is why a call of Secret Manager or IAM failed.
func undatedKeys(ctx context.Context, r *round.Round) (out []status.Expiry, unread error) {
	cloud, err := r.Cloud(ctx)
	if err != nil {
		return nil, err
	}
	var all sync.WaitGroup
	var adding sync.Mutex
	for program, secret := range r.Estate.KeySecrets() {
		if program == estate.ArgoCDName { // it opens a repository
			continue
		}
		all.Go(func() {
			key, err := r.Key(ctx, program, secret)
			if outcome.CodeOf(err) == outcome.Refused || !key.Expires.IsZero() { // there is no key, or status has its date
				return
			}
			life := key.KeyLife
			if err == nil {
				life, err = cloud.Identity().KeyExpiry(ctx, key.Access.Reveal())
			}
			adding.Lock()
			defer adding.Unlock()
			unread = cmp.Or(unread, err)
			if !life.Expires.IsZero() {
				out = append(out, status.KeyExpiry(program, life))
			}
		})
	}
	all.Wait()
	return out, unread
}
