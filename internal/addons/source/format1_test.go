package source

import (
	"reflect"
	"testing"

	"bastide/internal/estate"
)

// The lock and the cache beside it are those that the first release wrote.
func TestStoredLockOpens(t *testing.T) {
	e := &estate.Estate{Dir: "../../../test/compat/testdata/format1/env"}
	got, err := readLock(e.Dir)
	if err != nil {
		t.Fatal(err)
	}
	want := &lock{
		Charts: []entry{{Repository: "https://charts.example.org", Chart: "hello", Version: "1.2.3", URL: "https://charts.example.org/hello-1.2.3.tgz",
			Digest: "sha256:8956aec3de57d36a3b5356c6a97676fc988ff54509bd499b2c59434840f4a8ec"}},
		Manifests: []entry{
			{URL: "https://manifests.example.org/team.yaml", Digest: "sha256:c008b92a5f765b2cedc39aa74725caab628574fac37f66cf573448eae45141ce"},
		},
	}
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("the lock is %+v, want %+v", got, want)
	}
	chart, err := Load(e, Chart{Repository: "https://charts.example.org", Name: "hello", Version: "1.2.3"})
	if err != nil || chart.Name() != "hello" || chart.Values["greeting"] != "hello" || len(chart.Templates) != 1 {
		t.Errorf("the cached chart is %+v: %v", chart, err)
	}
	if text, err := Read(e, want.Manifests[0].URL); err != nil || digestOf(text) != want.Manifests[0].Digest {
		t.Errorf("the cached manifest is %q: %v", text, err)
	}
}
