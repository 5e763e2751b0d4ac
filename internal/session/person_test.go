package session_test

import (
	"testing"

	"bastide/internal/session"
	"bastide/internal/vault"
)

func TestTheAgeKeyDecidesWhatAUserCanDo(t *testing.T) {
	for role, want := range map[string]bool{"admin": true, "reader": false} {
		withEstate(t, func(w world) {
			w.RecordHostKey()
			identity := w.OnlyPerson("ada", role)
			w.up()
			w.WantNo("ada", w.Open().Person())

			w.Setenv(vault.IdentityVariable, identity)
			s := w.Open()
			w.Want("ada", s.Person())
			w.wantBool(role+" can change the estate", s.RequireAdmin() == nil, want)
			_, err := s.JournalDecrypter()
			w.wantBool(role+" reads journals", err == nil, want)
			_, err = s.Keyring()
			w.wantBool(role+" opens backups", err == nil, want)

			v := w.survey(session.Request{})
			w.wantBool(role+" asks Talos", !v.WithoutTalos(), want)
			w.wantBool(role+" records the served hosts", !v.HostCheck().ReadOnly, want)
		})
	}
}
