package session_test

import (
	"testing"

	"bastide/internal/session"
)

func TestOnlyAnUpgradeUsesALaterKubernetes(t *testing.T) {
	withEstate(t, func(w world) {
		w.Patch("kubernetes: {version: 1.36.3}")
		for upgrade, want := range map[bool]string{false: "1.35.12", true: "1.36.3"} {
			v := w.survey(session.Request{Upgrade: upgrade})
			w.Want(want, v.Estate.Kubernetes.Version)
			w.wantBool("the plan is empty", v.Plan().Empty(), !upgrade)
			w.WantIf(!upgrade, "the file says 1.36.3; to upgrade, run", v.Live.Pending...)
		}
	})
}
