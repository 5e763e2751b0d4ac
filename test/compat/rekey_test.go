package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/estate"
	"bastide/internal/secrets"
	"bastide/internal/session"
	"bastide/internal/vault"
)

// A bundle of the first release does not say who opens it, so one key may have taken the place of another.
func TestRekeyOfAStoredBundleWarnsOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(first.at)) // a session checks the bundle's certificates against the clock, which is a fake one here
		rekeyTwice(t)
	})
}

func rekeyTwice(t *testing.T) {
	env := filepath.Join(t.TempDir(), "env")
	check(t, os.CopyFS(env, os.DirFS(first.stored+"env")))
	e, err := estate.Load(env)
	check(t, err)
	for _, warns := range []bool{true, false} {
		var said string
		s := session.New(e, session.Config{Path: env, Notice: func(text string) { said += text },
			LookupEnv: func(name string) (string, bool) {
				value, is := map[string]string{vault.IdentityVariable: first.stored + identity}[name]
				return value, is
			}})
		_, err := secrets.Rekey(s)
		check(t, err)
		if strings.Contains(said, "bastide secrets rotate ") != warns {
			t.Errorf("it should warn: %v, and says %q", warns, said)
		}
	}
}
