package maintain

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"bastide/internal/operation/backup"
	"bastide/internal/operation/maintain/round"
	"bastide/internal/operation/secrets"
	"bastide/internal/operation/status"
	"bastide/internal/outcome"
	"bastide/internal/store"
	"bastide/internal/ui"
)

// longestReading keeps a reading that hangs from stopping all later rounds.
const longestReading = 10 * time.Minute

// read gives a round its reading. What status does not read is asked at the same time.
func read(ctx context.Context, r *round.Round) error {
	ctx, cancel := context.WithTimeout(ctx, longestReading)
	var others sync.WaitGroup
	defer others.Wait()
	defer cancel()
	if _, err := r.Cloud(ctx); err != nil {
		return err
	}
	var keys []status.Expiry
	var keysUnread bool
	others.Go(func() { r.Busy = busy(ctx, r) })
	others.Go(func() {
		_, closed := r.Bundle()
		if r.Admin = closed == nil; r.Admin {
			keys, keysUnread = undatedKeys(ctx, r)
		}
	})
	others.Go(func() { r.InReplica = listReplica(ctx, r) })
	st, err := status.Read(ctx, r.Env)
	if err != nil {
		return err
	}
	others.Wait()
	st.AddExpiries(keys...)
	if keysUnread {
		st.Unchecked = append(st.Unchecked, causeExpired)
	}
	r.Status, r.Seen, r.Now = st, status.Judge(r.Estate.Name, st), time.Now()
	r.Seen.Causes = withoutUpgrade(r)
	if len(r.Seen.Causes) > 0 { // a run may have begun meanwhile
		r.Busy = r.Busy || busy(ctx, r)
	}
	if r.Busy {
		single := r.Estate.ControlPlane.Count == 1
		r.Seen.Causes = slices.DeleteFunc(r.Seen.Causes, func(p ui.Problem) bool { return status.Passing(p.Cause, single) })
	}
	return nil
}

// busy says whether another run holds the lock.
func busy(ctx context.Context, r *round.Round) bool {
	return errors.Is(r.OrBusy(ctx, outcome.Refuse("", "", "")), store.ErrBusy)
}

// replicaPatience keeps a replica that is down from holding up the round.
const replicaPatience = 20 * time.Second

// listReplica is nil if there is no replica, or if this user need not have its key.
func listReplica(ctx context.Context, r *round.Round) func() ([]store.Snapshot, error) {
	if r.Estate.Store.Replica == nil {
		return nil
	}
	b, err := backup.Open(r.Session, secrets.FromReplica)
	if err != nil {
		if _, closed := r.Bundle(); closed != nil || !r.May.Snapshots {
			return nil
		}
		return func() ([]store.Snapshot, error) { return nil, err }
	}
	ctx, cancel := context.WithTimeout(ctx, replicaPatience)
	defer cancel()
	all, err := b.List(ctx)
	return func() ([]store.Snapshot, error) { return all, err }
}
