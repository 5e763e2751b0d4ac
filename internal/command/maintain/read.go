package maintain

import (
	"context"
	"slices"
	"sync"
	"time"

	"bastide/internal/alert"
	"bastide/internal/backup"
	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/outcome/problem"
	"bastide/internal/scaleway"
	"bastide/internal/secrets"
	"bastide/internal/session"
	"bastide/internal/store"
)

// longestReading keeps a reading that hangs from stopping all later rounds.
const longestReading = 10 * time.Minute

// read gives a round its reading. What status does not read is asked at the same time.
func read(ctx context.Context, r *round.Round) error {
	ctx, cancel := context.WithTimeout(ctx, longestReading)
	var others sync.WaitGroup
	defer others.Wait()
	defer cancel()
	r.Origins.Role, r.Rights = roleOf(r.Session)
	r.Origins.Rights = r.Rights
	r.Origins.HasPod = r.May.InCluster
	if _, err := r.Cloud(ctx); err != nil {
		return err
	}
	var keys []status.Expiry
	var keysUnread error
	var before lockReading
	others.Go(func() { before = readLock(ctx, r) })
	if r.Origins.Role == alert.Admin {
		others.Go(func() { keys, keysUnread = undatedKeys(ctx, r) })
	}
	others.Go(func() { r.InReplica = listReplica(ctx, r) })
	st, err := status.Read(ctx, r.Env)
	if err != nil {
		return err
	}
	others.Wait()
	st.AddExpiries(keys...)
	if st.Survey.Inventory.LeftOut[scaleway.SecretManager] == nil { // otherwise the status has that gap
		st.Fail(status.ExpiryProbe, keysUnread)
	}
	if p := st.Points; p != nil && p.Copies != nil && r.Can(round.BackUp|round.Copy) {
		p.Copies.Err = nil // their task asks again with more patience, and reports its own failure
	}
	if r.Origins.Role == alert.Reader && !st.Survey.WithoutTalos() {
		r.Origins.Role = alert.TalosReader
	}
	r.Now = time.Now()
	judge(r, st, before, func() lockReading { return readLock(ctx, r) })
	return nil
}

// roleOf is empty for a user whose key opens nothing. That may be an admin whose key is missing for a while.
func roleOf(s *session.Session) (alert.Role, round.Rights) {
	if s.Pod() != nil {
		return alert.InCluster, podRights(s)
	}
	if _, closed := s.Bundle(); closed == nil {
		return alert.Admin, round.AllRights
	}
	if credentials, _ := s.Credentials(); credentials != nil { // the reading reports the error
		return alert.Reader, 0
	}
	return "", 0
}

// judge gives a round the verdict on a status. before is the lock at the start of the reading.
func judge(r *round.Round, st *status.Status, before lockReading, lockNow func() lockReading) {
	r.Status = st
	judgeStatus(r)

	after := before
	if len(r.Seen.Causes) > 0 { // a run may have begun meanwhile, or have gone on to another node
		after = lockNow()
	}
	if after.unread != nil {
		st.Gaps = append(st.Gaps, st.BucketGap(status.LockProbe, after.unread))
		judgeStatus(r)
	}

	allowForLock(r, before, after)
	markGuards(r)
	allowForLongTask(r)
	adviseOnBucket(r)
	doubtOwnNode(r)
}

// judgeStatus sets the round's verdict, without the problems that its tasks report.
func judgeStatus(r *round.Round) {
	r.Seen = status.Judge(r.Estate.Name, r.Status)
	r.Seen.Causes = slices.DeleteFunc(withoutUpgrade(r), func(p problem.Problem) bool {
		// Their tasks report these, so that they hold up no upgrade.
		return p.Cause == problem.RotationDue || p.Cause == problem.CopyLate
	})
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
		if !r.Can(round.Copy) || !r.May.Snapshots {
			return nil
		}
		return func() ([]store.Snapshot, error) { return nil, err }
	}
	ctx, cancel := context.WithTimeout(ctx, replicaPatience)
	defer cancel()
	all, err := b.List(ctx)
	return func() ([]store.Snapshot, error) { return all, err }
}
