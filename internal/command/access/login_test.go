package access

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/session"
	"bastide/internal/vault"
)

func TestALoginIsReadFromTheExportedFile(t *testing.T) {
	now := time.Date(2027, time.January, 1, 12, 0, 0, 0, time.UTC)
	member, err := checkout(t, now, "https://172.16.0.3:6443", true).Credentials()
	must(t, err)
	admin, err := vault.StandIn("v1.13.5", now)
	must(t, err)

	for want, client := range map[string]vault.Client{
		"it logs in as ada until 2027-04-01 12:00:00 UTC":                                           member,
		"it logs in as admin until 2027-01-01 13:00:00 UTC, has full access, and cannot be revoked": admin,
	} {
		kubeconfig, err := client.Kubeconfig("prod", "", now, time.Hour)
		must(t, err)
		talosconfig, err := client.Talosconfig("prod", nil, nil, now, time.Hour)
		must(t, err)

		for _, file := range [][]byte{kubeconfig, talosconfig} {
			if got, _ := LoginOf(file); got.String() != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
	}
}

func TestAnUnknownAgeKeyGetsNoAdminCertificate(t *testing.T) {
	newKey := func() *age.X25519Identity {
		key, err := age.GenerateX25519Identity()
		must(t, err)
		return key
	}
	dir := t.TempDir()
	admin := newKey()
	file := fmt.Sprintf(teamFile, true, newKey().Recipient())
	file = strings.Replace(file, "recipients: [", "recipients: ["+admin.Recipient().String()+", ", 1)
	must(t, os.WriteFile(filepath.Join(dir, estate.FileName), []byte(file), 0o600))
	must(t, os.WriteFile(filepath.Join(dir, vault.IdentityName), []byte(admin.String()), 0o600))

	open := func(identity string) *session.Session {
		vars := map[string]string{vault.IdentityVariable: identity}
		s, err := session.Open(session.Config{Path: dir, Need: estate.Door, Quiet: true, Notice: func(string) {},
			LookupEnv: func(name string) (string, bool) { return vars[name], vars[name] != "" }})
		must(t, err)
		return s
	}
	_, err := open("").Vault().New("v1.13.5", time.Now())
	must(t, err)
	must(t, refuseFallback(open("")))
	must(t, refuseFallback(open(admin.String())))

	s := open(newKey().String())
	_, noKubeconfig := Kubeconfig(t.Context(), s, CredentialLife)
	_, noTalosconfig := Talosconfig(t.Context(), s, CredentialLife)
	for _, err := range []error{noKubeconfig, noTalosconfig} {
		if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), "has no access to this estate") {
			t.Errorf("got %v", err)
		}
	}
}
