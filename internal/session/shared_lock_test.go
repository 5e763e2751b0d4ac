package session_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/session"
	"bastide/internal/store"
)

func TestTheLastUserReleasesASharedLock(t *testing.T) {
	withFile(t, func(w world) {
		shared := &session.SharedLock{}
		shares := func(c *session.Config) { c.SharedLock = shared }
		w.wantBool("it owns a lock before it takes one", shared.Owns(&store.State{}), false)

		_, dump := w.lock(w.Open(shares))
		ctx, reboot := w.lock(w.Open(shares))
		w.wantBool("it owns the bucket's lock", shared.Owns(w.wantLocked(true)), true)
		w.wantBool("it owns another lock", shared.Owns(&store.State{}), false)
		w.WantError(w.Open(shares).OrBusy(ctx, outcome.Refuse("its own refusal", "", "")), outcome.Refused, "its own refusal")

		dump.SetChanging(store.Changing{Steps: []string{"dump"}})
		reboot.SetChanging(store.Changing{Steps: []string{"reboot"}})
		reboot.Renew(ctx)
		w.Want("dump", w.wantLocked(true).Changing.Steps...)

		dump.Release(ctx, errors.New("the dump failed"))
		dump.SetChanging(store.Changing{Steps: []string{"late"}})
		reboot.Renew(ctx)
		if got := w.wantLocked(true).Changing.Steps; !slices.Equal(got, []string{"reboot"}) {
			w.Errorf("the lock announces %q, want only the reboot", got)
		}

		reboot.Release(ctx, nil)
		w.wantLocked(false)
		w.Want("the dump failed", w.journal())
	})
}

func TestALostSharedLockStopsItsUsersAndGetsNoNewOnes(t *testing.T) {
	withFile(t, func(w world) {
		shared := &session.SharedLock{}
		shares := func(c *session.Config) { c.SharedLock = shared }
		ctx, lock := w.lock(w.Open(shares))
		defer lock.Release(ctx, nil)

		_, err := w.Bucket().Unlock(ctx, w.wantLocked(true).ID)
		w.Must(err)
		time.Sleep(10 * time.Minute)
		w.wantBool("its user is stopped", ctx.Err() != nil, true)

		_, _, err = w.Open(shares).Lock(w.Context())
		w.wantBool("a new user finds it busy", errors.Is(err, store.ErrBusy), true)
	})
}
