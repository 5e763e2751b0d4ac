//go:build cluster || soak

package scaleway_test

import (
	"bastide/internal/tier"
	"slices"
	"strings"
	"testing"
)

// Everything about a database that bastide sets and somebody changes is in the
// plan with both values, and is set back.
func TestPostgresDrift(t *testing.T) {
	t.Parallel()
	for _, d := range postgresDrift {
		t.Run(d.attribute+", "+d.says, func(t *testing.T) {
			t.Parallel()
			w := newPostgresWorld(t, postgresEstate())
			w.mustUp()
			if err := d.change(w, w.instanceID()); err != nil {
				t.Fatal(err)
			}
			w.instance()
			if got := w.change(d.step, d.attribute); got != d.says {
				t.Errorf("the plan says %q, want %q", got, d.says)
			}
			w.mustUp()
			w.wantConverged()
			w.wantHalvesEqual()
		})
	}
}

// Every change that sets a database right fails once, in every way, and is made
// all the same.
func TestEveryPostgresCorrectionFailsOnce(t *testing.T) {
	t.Parallel()
	for name, rule := range tier.Rows(6, 3, once) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newPostgresWorld(t, postgresEstate())
			w.mustUp()
			w.rotate("app", 2)
			w.mustUp()
			id := w.instanceID()
			for _, d := range postgresDrift {
				if err := d.change(w, id); err != nil {
					t.Fatalf("%s: %v", d.attribute, err)
				}
				w.instance()
			}
			p := w.estate.Services.Postgres
			p.HighAvailability, p.Volume.Size = true, 20e9
			w.rotate("app", 3)
			w.afflict(rule)
			mark := len(w.region.Requests(0))
			w.mustUp()
			w.attempt = 5e9
			w.region.Faults().Clear()
			w.wantConverged()
			w.wantHalvesEqual()
			_, calls := w.writes(mark)
			for _, want := range []string{"DELETE /rdb/v1/regions/fr-par/endpoints/", "POST /rdb/v1/regions/fr-par/instances/" + id + "/endpoints",
				"POST /rdb/v1/regions/fr-par/instances/" + id + "/upgrade",
				"POST /rdb/v1/regions/fr-par/instances/" + id + "/settings", "PATCH /rdb/v1/regions/fr-par/instances/" + id + " ",
				"PATCH /rdb/v1/regions/fr-par/instances/" + id + "/users/app",
				"PUT /rdb/v1/regions/fr-par/instances/" + id + "/privileges", "PATCH /secret-manager/", "DELETE /secret-manager/"} {
				if !slices.ContainsFunc(calls, func(c string) bool { return strings.HasPrefix(c, want) }) {
					t.Errorf("nothing was corrected with %s: %s", want, strings.Join(calls, "; "))
				}
			}
		})
	}
}
