package session_test

import (
	"net/http"
	"strings"
	"testing"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/session"
)

// withShutBastion gives a test a gateway whose bastion opens on demand.
func withShutBastion(t *testing.T, test func(world)) {
	withFile(t, func(w world) {
		w.createWayIn()
		w.wantOpen(false, "at first")
		test(w)
	}, "admin: {talosApi: onDemand}")
}

func (w world) wantOpen(want bool, when string) {
	w.Helper()
	gateways := w.Scaleway(http.MethodGet, "/vpc-gw/v2/zones/fr-par-1/gateways", "")
	w.wantBool(when+", the bastion is open", !strings.Contains(gateways, "192.0.2.0/32"), want)
}

func (w world) admitted(changes ...func(*session.Config)) operation.Env {
	w.Helper()
	s := w.Open(changes...)
	w.Must(s.Admit(w.Context()))
	return s
}

// changeMachine hides the commands that run so far from later ones.
func (w world) changeMachine() { w.Setenv("TMPDIR", w.TempDir()) }

func TestTheLastCommandOfAMachineShutsTheBastion(t *testing.T) {
	withShutBastion(t, func(w world) {
		first := w.admitted(readOnly)
		w.WantNo("pull the file", w.User.Heard())
		w.Must(first.Admit(w.Context()))
		w.Must(w.admitted().Close())
		w.wantOpen(true, "after one of two commands")

		w.Must(first.Close())
		w.wantOpen(false, "after both")
	})
}

func TestAnOutdatedFileOpensTheBastionOnceTheEstateIsRead(t *testing.T) {
	withShutBastion(t, func(w world) {
		w.Patch("admin: {talosApi: null}")
		s := w.admitted()
		w.wantOpen(false, "before the survey")

		w.Must(s.Connect(w.Context(), w.cloud(s)))
		w.wantOpen(true, "after the survey")
		w.Want("pull the file first", w.User.Heard())
	})
}

func TestASessionThatKeepsClosedOpensNothing(t *testing.T) {
	withShutBastion(t, func(w world) {
		s := w.Open()
		s.KeepClosed()
		w.Must(s.Admit(w.Context()))

		_, err := s.Door(w.Context(), w.cloud(s))
		w.WantError(err, outcome.Unknown, "this command does not open the bastion")
		w.wantOpen(false, "afterwards")
	})
}

func TestTheRunWithTheLockShutsTheBastionEvenIfItAsksNoNode(t *testing.T) {
	withShutBastion(t, func(w world) {
		holder := w.Open()
		ctx, lock := w.lock(holder)
		w.Must(w.admitted().Close())
		w.Want("stays open to admin.cidrs, because another run holds the lock", w.User.Heard())
		lock.Release(ctx, nil)

		w.Must(w.Open().Close())
		w.wantOpen(true, "after a command that had neither the way nor the lock")
		w.Must(holder.Close())
		w.wantOpen(false, "after the run")
	})
}
