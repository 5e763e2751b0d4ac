package session_test

import (
	"strings"
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/session"
)

func TestAPorterReopensWhatAnotherMachineHasShut(t *testing.T) {
	withShutBastion(t, func(w world) {
		s := w.admitted()
		user := w.User
		w.changeMachine()

		w.Must(w.admitted().Close())
		w.wantOpen(false, "after the other command")
		ctx, lock := w.lock(s)
		w.wantOpen(true, "with the lock")
		lock.Release(ctx, nil)

		w.Must(w.admitted().Close())
		time.Sleep(time.Minute)
		w.wantOpen(true, "a minute after the other command")
		w.Want("opened the bastion again", user.Heard())
		w.WantNo("cannot keep", user.Heard())
		w.WantNo("may be closed", user.Heard())
	})
}

func TestAPorterReportsWhatItCannotChange(t *testing.T) {
	for fault, advice := range map[string]string{
		denied("^/vpc-gw/"):                 "VPCGatewayFullAccess",
		`{path: "~^/vpc-gw/", status: 400}`: "when that is fixed",
	} {
		withShutBastion(t, func(w world) {
			var shutErr error
			s := w.admitted(func(c *session.Config) { c.Shut = func(_ string, err error) { shutErr = err } })

			w.Faults(fault)
			time.Sleep(5 * time.Minute)
			if heard := w.User.Heard(); strings.Count(heard, "cannot keep the bastion open") != 1 {
				w.Errorf("want one notice about the failing checks, got:\n%s", heard)
			}

			w.Must(s.Close())
			w.WantError(shutErr, outcome.Failed, advice)
			w.WantError(w.Open().Admit(w.Context()), outcome.Unknown, advice)
		})
	}
}
