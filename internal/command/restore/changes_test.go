package restore

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bastide/internal/outcome/advice"
	"bastide/internal/store"
)

func TestTheTableSaysWhatBecomesOfEachClaimAndDatabase(t *testing.T) {
	noon := time.Date(2026, 12, 24, 12, 0, 0, 0, time.UTC)
	facts := comparison{taken: noon, databases: []string{"app"}, rest: advice.Command{"bastide", "restore", "--point", "P"},
		then:    map[string]string{"shop/same": "z/1", "shop/swapped": "z/2", "shop/deleted": "z/3"},
		now:     map[string]string{"shop/same": "z/1", "shop/swapped": "z/4", "shop/new": "z/5"},
		deleted: map[string]bool{"shop/deleted": true}}
	want := func(rows ...string) {
		t.Helper()
		var table strings.Builder
		for _, c := range facts.rows() {
			fmt.Fprintf(&table, "%s|%s|%s|%t|%s\n", c.What, c.Afterwards, c.Meanwhile, c.replaced, c.Note)
		}
		for _, row := range rows {
			if !strings.Contains(table.String(), row) {
				t.Errorf("no %q in:\n%s", row, &table)
			}
		}
	}
	want("objects|as of 2026-12-24 12:00:00 UTC|the API is down|false|only these are restored; `bastide restore --point P`",
		"shop/same|stays as it is now|in use|false", "shop/swapped|contents of an earlier volume|in use|true|it loses its current volume 4",
		"shop/deleted|none", "shop/new|removed, because it is newer|in use|true", "database app|stays as it is now|in use|false")

	facts.point = store.Point{ID: "P", Taken: noon, Volumes: []store.PointVolume{{Namespace: "shop", Claim: "deleted"}},
		Databases: []store.PointDatabase{{Name: "app"}}}
	want("shop/deleted|as of 2026-12-24 12:00:00 UTC|applications are down|true", "shop/same|stays as it is now|applications are down",
		"database app|as of 2026-12-24 12:00:00 UTC|closed to its users|true")

	facts.now = nil // without a quorum, nothing says that a claim keeps its volume
	want("shop/same|current contents of the volume it used then")

	// A rescue names the older restore point only if that alone can bring a database back.
	facts.point = store.Point{}
	want("only these are restored; afterwards, restore names the command for each claim")
	facts.deleted = nil
	want("only these are restored; volumes and databases keep their current data\n")
	facts.created = []string{"app"}
	want("`bastide restore --point P` would also roll volumes and databases back")

	facts.noServers = true // after destroy
	want("shop/same|current contents of the volume it used then|applications are down")
}
