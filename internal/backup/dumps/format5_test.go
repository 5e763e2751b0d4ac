package dumps

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/vault"
)

// format5 has what the fifth release stored.
const format5 = "../../../test/compat/testdata/format5/"

func TestStoredCatalogsOpen(t *testing.T) {
	d := Databases{session: openFormat5(t)}
	want := strings.Split(strings.TrimSpace(string(readFormat5(t, "opened/catalog.txt"))), "\n")

	for place, db := range map[string]store.PointDatabase{
		"point":   format5JSON[store.Point](t, "bucket/points/2026-12-30T12_02_58Z.json").Database("app"),
		"copy":    format5JSON[store.Point](t, "replica/copies/2026-12-30T12_02_58Z/record.json").Database("app"),
		"restore": restores.FromStored(format5JSON[store.Restores](t, "restores/database.json")).Database("app").Database,
	} {
		t.Run(place, func(t *testing.T) {
			c, err := d.contentsOf(db)
			if err != nil {
				t.Fatal(err)
			}

			if got := linesOfCatalog(c); !slices.Equal(got, want) {
				t.Errorf("today's code reads\n%s\nand the release read\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		})
	}
}

func linesOfCatalog(c contents) []string {
	lines := []string{
		fmt.Sprintf("size %d, extensions %q, settings %q", c.Size, c.Extensions, c.Settings),
		fmt.Sprintf("roles %q", c.Roles),
		fmt.Sprintf("permissions %q", c.Permissions),
	}
	for _, o := range c.Objects {
		lines = append(lines, fmt.Sprintf("%s %q: owner %q, rows %q", o.Kind, o.Name, o.Owner, o.Rows))
		for _, g := range o.Grants {
			lines = append(lines, fmt.Sprintf("  %s to %q, column %q, grantable: %t", g.Privilege, g.Role, g.Column, g.Grantable))
		}
	}
	return lines
}

func openFormat5(t *testing.T) *session.Session {
	s, err := session.Open(session.Config{Path: format5 + "env", Notice: func(string) {},
		LookupEnv: func(string) (string, bool) { return "", false }})
	if err != nil {
		t.Fatal(err)
	}

	bundle, err := s.Vault().Load(vault.Keys{IdentityFile: format5 + "throwaway-identity.txt"}, time.Date(2026, 12, 31, 0, 0, 0, 0, time.UTC))
	if err != nil {
		t.Fatal(err)
	}
	s.Use(bundle)
	return s
}

func readFormat5(t *testing.T, name string) []byte {
	t.Helper()
	text, err := os.ReadFile(format5 + name)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func format5JSON[T store.Point | store.Restores](t *testing.T, name string) (value T) {
	t.Helper()
	if err := json.Unmarshal(readFormat5(t, name), &value); err != nil {
		t.Fatal(err)
	}
	return value
}
