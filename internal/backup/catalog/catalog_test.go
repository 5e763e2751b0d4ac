package catalog

import (
	"strings"
	"testing"
)

func table(rows Rows, firstRow string, grants ...Grant) Catalog {
	return Catalog{Roles: []string{"app", "report"},
		Objects: []Object{{Kind: kindTable, Name: "public.t", Owner: "app", Rows: rows, firstRow: firstRow, Grants: grants}}}
}

func TestOnlyRowsThatTheDumpMustHaveCountAsLost(t *testing.T) {
	for name, c := range map[string]struct {
		before, after Catalog
		loaded        Rows
		lost, unsure  int
	}{
		"they came back":      {table(someRows, "a"), table(someRows, "a"), someRows, 0, 0},
		"they are gone":       {table(someRows, "a"), table(someRows, "a"), noRows, 1, 0},
		"they cannot be read": {table(someRows, "a"), table(someRows, "a"), "", 0, 1},
		"a queue":             {table(someRows, "a"), table(someRows, "b"), noRows, 0, 1},
		"row-level security":  {table(likelyRows, ""), table(likelyRows, ""), noRows, 0, 1},
		"filled meanwhile":    {table(noRows, ""), table(someRows, "a"), noRows, 0, 0},
		"created meanwhile":   {Catalog{}, table(someRows, "a"), noRows, 0, 0},
	} {
		if lost, unsure := table(c.loaded, "").MissingRows(Common(c.before, c.after)); len(lost) != c.lost || len(unsure) != c.unsure {
			t.Errorf("%s: lost %q, unsure %q", name, lost, unsure)
		}
	}
}

func TestAStoredCatalogStaysText(t *testing.T) {
	stored := table("", "", Grant{Role: "report", Privilege: "SELECT", Column: `a"); --`}, Grant{Role: "report", Privilege: "ALL; --"},
		Grant{Role: "deleted", Privilege: "SELECT"})
	stored.Objects = append(stored.Objects, Object{Kind: kindTable, Name: "t; --", Grants: stored.Objects[0].Grants})
	now := table("", "", Grant{Role: "report", Privilege: "SELECT"})
	const want = `REVOKE ALL ON TABLE public.t FROM "report" CASCADE;
GRANT SELECT ("a""); --") ON TABLE public.t TO "report";`
	if all := now.Corrections(stored, nil); len(all) != 1 || !all[0].Gained || strings.TrimSpace(all[0].Statements) != want {
		t.Errorf("%#v", all)
	}
	if all := now.Corrections(stored, []string{"report"}); len(all) > 0 {
		t.Errorf("a user whose permission has changed gets %v", all)
	}
}
