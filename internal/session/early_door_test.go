package session_test

import (
	"fmt"
	"net"
	"os"
	"regexp"
	"testing"

	"bastide/internal/session"
	"bastide/test/dataloss/estatetest"
)

func TestASurveyDoesNotUseTheOldAddressOfABastion(t *testing.T) {
	w := world{estatetest.OnLoopback(t)}
	w.createWayIn()
	first := w.Open()
	_, err := first.Door(w.Context(), w.cloud(first))
	w.Must(err)

	stranger, err := net.Listen("tcp", "127.0.0.1:0")
	w.Must(err)
	defer func() { _ = stranger.Close() }()
	known, err := os.ReadFile(first.KnownHosts())
	w.Must(err)
	oldAddress := fmt.Sprintf("[127.0.0.1]:%d,", stranger.Addr().(*net.TCPAddr).Port)
	w.Must(os.WriteFile(first.KnownHosts(), regexp.MustCompile(`^[^,]+,`).ReplaceAll(known, []byte(oldAddress)), 0o600))

	s := w.Open()
	v, err := s.Survey(w.Context(), session.Request{Amend: func(v *session.Survey) error {
		silent, err := stranger.Accept() // the early door waits there
		if err != nil {
			return err
		}
		t.Cleanup(func() { _ = silent.Close() })

		_, err = s.Door(w.Context(), v)
		return err
	}})
	w.Must(err)

	dial := s.Dialer(w.Context(), v)
	_, err = dial(w.Context(), "tcp", "172.16.0.2:1")
	w.Want("the bastion says", fmt.Sprint(err))
}
