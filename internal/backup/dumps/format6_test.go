package dumps

import (
	"encoding/json"
	"os"
	"slices"
	"testing"
	"time"

	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/vault"
)

// format6 contains what the sixth release stored.
const format6 = "../../../test/compat/testdata/format6/"

func TestStoredCatalogNamesItsReferencedRoles(t *testing.T) {
	s, err := session.Open(session.Config{Path: format6 + "env", Notice: func(string) {},
		LookupEnv: func(string) (string, bool) { return "", false }})
	if err != nil {
		t.Fatal(err)
	}

	bundle, err := s.Vault().Load(vault.Keys{IdentityFile: format6 + "throwaway-identity.txt"}, time.Date(2027, 1, 2, 0, 0, 0, 0, time.UTC))
	if err != nil {
		t.Fatal(err)
	}
	s.Use(bundle)

	text, err := os.ReadFile(format6 + "bucket/points/2027-01-01T03_01_14Z.json")
	if err != nil {
		t.Fatal(err)
	}
	var point store.Point
	if err := json.Unmarshal(text, &point); err != nil {
		t.Fatal(err)
	}

	c, err := Databases{session: s}.contentsOf(point.Database("app"))

	if err != nil || !slices.Contains(c.Referenced, "app") {
		t.Errorf("the referenced roles are %q (%v), want app among them", c.Referenced, err)
	}
}
