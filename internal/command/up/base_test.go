package up

import (
	"os"
	"strings"
	"testing"

	"bastide/internal/vault"
)

func TestOnlyAReaderGetsABaseOfTheSameEstate(t *testing.T) {
	withEstate(t, func(w world) {
		w.RecordHostKey()
		admin := os.Getenv(vault.IdentityVariable)
		reader := w.OnlyPerson("ada", "reader")
		w.up(Options{})
		v := w.look().Survey

		text, err := os.ReadFile(v.Estate.File)
		w.Must(err)
		other := w.Write("other.yaml", strings.Replace(string(text), "name: staging", "name: other", 1))

		for name, c := range map[string]struct {
			identity, path string
			used, warns    bool
		}{
			"a reader":       {reader, w.Dir, true, false},
			"an admin":       {admin, w.Dir, false, false},
			"no base":        {reader, "", false, false},
			"no file":        {reader, w.TempDir(), false, true},
			"another estate": {reader, other, false, true},
		} {
			w.Setenv(vault.IdentityVariable, c.identity)
			v.Base = nil
			amend := withBase(w.Open().Session, c.path)
			w.Must(amend(v))

			if used := v.Base != nil; used != c.used {
				w.Errorf("%s: the base is used: %t, want %t", name, used, c.used)
			}
			w.WantIf(c.warns, "--base is left out", w.User.Heard())
		}
	})
}
