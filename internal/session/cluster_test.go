package session_test

import (
	"errors"
	"os"
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/session"
	"bastide/internal/talos"
)

func TestNodesNeedServersAndTheirBundle(t *testing.T) {
	withFile(t, func(w world) {
		s := w.Open()
		_, _, err := s.Locate(w.Context())
		w.WantError(err, outcome.Refused, "it has no gateway or node")
		w.WantError(s.Reachable(w.survey(session.Request{})), outcome.Refused, "has no nodes")
		w.WantError(s.Connect(w.Context(), w.cloud(s)), outcome.Refused, "has no gateway")

		w.up()
		v, addresses, err := s.Locate(w.Context())
		w.Must(err)
		want := addresses.Nodes["staging-cp-1"]
		if got := v.ControlPlaneAddresses(addresses); len(got) != 1 || got[0] != want {
			w.Errorf("the control plane is at %v, want only %s", got, want)
		}

		w.WantError(s.Reachable(v), outcome.Refused, "has no nodes")
		w.Must(s.Connect(w.Context(), v))
		w.Must(s.Reachable(v))

		w.Must(os.Remove(s.Vault().Path))
		w.WantError(w.surveyError(session.Request{}), outcome.Refused, "its secrets bundle does not")

		_, err = s.Vault().New(s.Estate.Talos.Version, time.Now())
		w.Must(err)
		v, err = w.Open().Survey(w.Context(), session.Request{})
		if !errors.Is(err, talos.ErrStranger) || v.WrongCluster == nil {
			w.Errorf("with another bundle, want the error of a stranger, got %v", err)
		}
	})
}
