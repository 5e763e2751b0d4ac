package backup

import (
	"context"

	"bastide/internal/session"
	"bastide/internal/store"
)

// WarnOfRunningCopy is for commands that do not wait for the copy of a point. An empty ID means any point.
func WarnOfRunningCopy(ctx context.Context, s *session.Session, point, risk string) {
	var lock *store.State
	bucket, err := s.Store()
	if err == nil {
		lock, err = bucket.CopyLock().Current(ctx)
	}
	switch {
	case err != nil:
		s.Warn([]string{"not checked: whether another run is copying a restore point: " + err.Error()})
	case lock == nil || lock.Expired || lock.Ended:
	case point == "" || lock.Command == store.CopyOf(point):
		s.Warn([]string{"warning: another run is busy with " + lock.Command + ", and " + risk +
			"; first stop that run, or wait for it"})
	}
}
