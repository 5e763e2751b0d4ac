package backup

import (
	"context"
	"os"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/poll"
	"bastide/internal/secrets"
	"bastide/internal/session"
	"bastide/internal/store"
)

// forRescueSnapshot limits the wait for the etcd snapshot with which a restore ends.
const forRescueSnapshot = 3 * time.Minute

// TakeForRescue takes the snapshot that store.TakenForRescue describes, and prunes nothing. The data is restored by
// then, so it only warns of a failure. It returns an error if the run is interrupted.
func TakeForRescue(ctx context.Context, s *session.Session) error {
	defer activity.Begin(ctx, "taking an etcd snapshot")()
	soon, cancel := context.WithTimeout(ctx, forRescueSnapshot)
	defer cancel()

	if err := takeForRescue(soon, s); err != nil && ctx.Err() == nil {
		WarnOfNoSnapshot(s.Notice, err)
	}
	return ctx.Err()
}

// WarnOfNoSnapshot tells the user that the snapshot with which a restore ends has failed.
func WarnOfNoSnapshot(notice func(string), err error) {
	why, _ := outcome.Explain(err)
	notice(advice.Sayf("warning: no etcd snapshot contains this restore, so the loss of etcd would undo it: %s; %s",
		why, TakeOne).Text)
}

func takeForRescue(ctx context.Context, s *session.Session) error {
	b, err := Open(s, secrets.FromStore)
	if err != nil {
		return err
	}

	// An ID is a time in seconds, and must differ from that of a snapshot which was taken during the restore.
	if err := poll.Sleep(ctx, time.Until(time.Now().Truncate(time.Second).Add(time.Second))); err != nil {
		return err
	}

	_, err = b.take(ctx, store.TakenForRescue, func(context.Context, Snapshot, *os.File) error { return nil })
	return err
}
