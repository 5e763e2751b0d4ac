package estate

import (
	"os"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"
)

// exampleWith parses a valid file after changes, which are pairs of a path and a value.
func exampleWith(t *testing.T, name string, changes ...string) *Estate {
	t.Helper()
	text, err := os.ReadFile("testdata/valid/" + name + ".yaml")
	if err != nil {
		t.Fatal(err)
	}
	for change := range slices.Chunk(changes, 2) {
		text = mutate(t, text, change[0], change[1])
	}
	e, err := Parse("estate.yaml", text)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// listOfPeople gives each person an age key.
func listOfPeople(t *testing.T, people ...string) string {
	t.Helper()
	for i, fields := range people {
		key, err := age.GenerateX25519Identity()
		if err != nil {
			t.Fatal(err)
		}
		people[i] = "{" + fields + ", ageKey: " + key.Recipient().String() + "}"
	}
	return "[" + strings.Join(people, ", ") + "]"
}

func offeredEntries(e *Estate) string {
	return strings.TrimPrefix(e.Acknowledgement(), "acknowledged: ")
}

func TestTheOfferedLineCoversOnlyItsSubjects(t *testing.T) {
	const ada, bob = "name: ada, role: reader, talos: true", "name: bob, role: reader, talos: true"
	for _, c := range []struct{ at, accepted, later, want string }{
		{"people", listOfPeople(t, ada), listOfPeople(t, bob, ada), "lets bob"},
		{"admin.cidrs", "[51.15.0.0/23]", "[51.15.0.0/16]", "51.15.0.0/16"},
		{"admin.cidrs", "[51.15.0.0/23]", "[51.16.0.0/16, 51.15.0.0/23]", "51.16.0.0/16"},
		{"admin.cidrs", "[51.15.0.1]", "[51.0.0.0/8]", "51.0.0.0/8"},
		{"admin.cidrs", "[51.0.0.0/8]", "[0.0.0.0/0]", "0.0.0.0/0"},
		{"talos.version", "v1.13.1", "v1.13.2", "v1.13.2"},
		{"talos.version", "v1.16.0", "v1.16.1", "v1.16.1"},
		{"scaleway.zones", "[nl-ams-4]", "[nl-ams-5]", "nl-ams-5"},
		{"controlPlane.type", "NEW9-S", "NEW9-M", "NEW9-M"},
	} {
		with := func(value, entries string) *Estate {
			return exampleWith(t, "minimal", "admin.openToTheWorld", "true", c.at, value, "acknowledged", entries)
		}
		entries := offeredEntries(with(c.accepted, "[]"))
		if e := with(c.accepted, entries); len(e.Warnings()) > 0 {
			t.Errorf("%s leaves %v", entries, e.Warnings())
		}
		if got := with(c.later, entries).Warnings(); len(got) != 1 || !strings.Contains(got.Error(), c.want) {
			t.Errorf("with %s, want one warning of %s, got: %v", entries, c.want, got)
		}
	}
}

func TestAnEntryWithoutASubjectAcceptsNoSubject(t *testing.T) {
	for _, entry := range []string{`"admin.cidrs[0]"`, "admin.cidrs"} {
		e := exampleWith(t, "minimal", "admin.cidrs", "[51.15.0.0/23]", "acknowledged", "[edge.pools, "+entry+"]")
		if !strings.Contains(e.Warnings().Error(), "admits") {
			t.Errorf("%s leaves only %v", entry, e.Warnings())
		}

		e = exampleWith(t, "minimal", "admin.cidrs", "[51.15.0.0/23]", "acknowledged", offeredEntries(e))
		if len(e.Warnings()) > 0 || e.Acknowledged[0] != "edge.pools" {
			t.Errorf("%v leaves %v", e.Acknowledged, e.Warnings())
		}
	}
}

func TestTheOfferedLineCoversNoOtherTenant(t *testing.T) {
	const quota = "quota: {cpu: 2, memory: 4Gi, ephemeralStorage: 4Gi, pods: 5, storage: {" + RetainClass + ": 1Gi}}"
	for _, fields := range []string{"namespaces: [{name: acme}]", "namespaces: [{name: acme}], " + quota, "namespaces: [{name: acme, " + quota + "}]"} {
		first := validTenants(t, fields)
		entries := offeredEntries(first)
		if left := validTenants(t, fields, "acknowledged", entries).Warnings(); len(left) > 0 {
			t.Errorf("%s leaves %v", entries, left)
		}
		next := validTenants(t, strings.Replace(fields, "acme", "next", 1), "acknowledged", entries)
		for _, w := range first.Warnings() {
			if strings.Contains(w.Path, "quota") && hintOfWarning(next, w.Path) == "" {
				t.Errorf("%s silences %s for another tenant", entries, w.Path)
			}
		}
	}
	e := validTenants(t, "namespaces: [{name: acme}, {name: next}]", "acknowledged", "[tenants.quota=acme]")
	if hintOfWarning(e, "tenants.quota") == "" {
		t.Error("a second tenant without a quota gets no warning")
	}
}
