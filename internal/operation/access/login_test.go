package access

import (
	"testing"
	"time"

	"bastide/internal/vault"
)

func TestALoginIsReadFromTheExportedFile(t *testing.T) {
	now := time.Date(2027, time.January, 1, 12, 0, 0, 0, time.UTC)
	member, err := checkout(t, now, "https://172.16.0.3:6443", true).Credentials()
	must(t, err)
	admin, err := vault.StandIn("v1.13.5", now)
	must(t, err)

	for want, client := range map[string]vault.Client{
		"it logs in as ada until 2027-04-01 12:00 UTC":                                           member,
		"it logs in as admin until 2027-01-01 13:00 UTC, has full access, and cannot be revoked": admin,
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
