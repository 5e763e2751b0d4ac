package guard

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/scaleway/identity"
	"bastide/internal/store"
)

// A file or folder that the policy forgets would fail a reader's plan.
func TestReadersGetAllOfTheStoreButStagedVolumes(t *testing.T) {
	files, err := filepath.Glob("../../store/*.go")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	declared := regexp.MustCompile(`\w(?:Key|Prefix) += "([a-z-]+(?:/|\.\w+))"`)
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range declared.FindAllStringSubmatch(string(text), -1) {
			name := match[1]
			readable := slices.Contains(store.Readable(), name) || slices.Contains(store.Readable(), name+"*")
			if readable == (name == store.StagingPrefix) {
				t.Errorf("store.Readable has %s: %t", name, readable)
			}
		}
	}
}

func TestOnlyCopiesLimitReaders(t *testing.T) {
	copied := &estate.Estate{Store: estate.Store{Replica: &estate.Replica{}}, Backup: &estate.Backup{Volumes: true, Copies: &estate.Copies{}}}
	for _, c := range []struct {
		who  identity.Principal
		want string
	}{
		{identity.Principal{Grants: identity.Grants{"AllProductsReadOnly", "InstancesFullAccess"}}, noStaging},
		{identity.Principal{Grants: identity.Grants{"ObjectStorageReadOnly"}, Caller: true}, noStaging},
		{identity.Principal{Grants: identity.Grants{"ObjectStorageReadOnly"}, Owner: true}, wholeBucket},
		{identity.Principal{Grants: identity.Grants{"ObjectStorageReadOnly", "ObjectStorageFullAccess"}}, wholeBucket},
		{identity.Principal{Caller: true}, wholeBucket},
	} {
		if have := statementFor(copied, c.who); have != c.want {
			t.Errorf("%+v gets %s", c.who, have)
		}
		if have := statementFor(&estate.Estate{}, c.who); have != wholeBucket {
			t.Errorf("without copies, %+v gets %s", c.who, have)
		}
	}
}

func TestThePlainNameExcludesTheApplicationWithTheProjectsSuffix(t *testing.T) {
	e := &estate.Estate{Scaleway: estate.Scaleway{Project: "0a1b2c3d-1111-4111-8111-111111111111"}}
	e.Store.Exclude = []string{"staging-objects"}
	deletes := identity.Grants{"ObjectStorageObjectsDelete"}
	own := identity.Principal{Name: "staging-objects-0a1b2c3d", Application: true, Grants: deletes}
	other := identity.Principal{Name: "staging-objects-22222222", Application: true, Grants: deletes}
	namesake := identity.Principal{Name: "staging-objects", Application: true}
	for _, all := range [][]identity.Principal{{namesake, own, other}, {own, other}} {
		if left, err := withoutExcluded(e, all); err != nil || len(left) != 1 || left[0].Name != other.Name {
			t.Errorf("the policy lets in %+v: %v", left, err)
		}
	}
}

func TestThePolicyKeepsOtherEstatesApplicationKeysOut(t *testing.T) {
	e := &estate.Estate{Name: "prod", Store: estate.Store{Policy: new(true)}}
	e.Scaleway.Project = "12345678-1111-4111-8111-111111111111"

	for name, want := range map[string]int{"staging-objects": 0, "test-objects-12345678": 0, "staging-cluster": 1} {
		other := identity.Principal{Name: name, Application: true, Grants: identity.Grants{"ObjectStorageObjectsDelete"}}
		if left, err := withoutExcluded(e, []identity.Principal{other}); err != nil || len(left) != want {
			t.Errorf("with %s, the policy lets in %+v: %v", name, left, err)
		}
	}
}
