package up

import (
	"net/http"
	"slices"
	"testing"

	"bastide/internal/command/destroy"
	"bastide/internal/command/status"
	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
)

// park leaves the endpoint on the empty instance: Scaleway refuses the upgrade, and also the way back.
func (w world) park() {
	w.Helper()
	w.Scaleway(http.MethodPost, "/sim/faults",
		`{disprove: [upgrade-detached], http: [{path: "~/migrate$", nth: 2, status: 400}]}`)
	w.WantError(w.upError(Options{}), outcome.Failed, "the upgrade of the database is unfinished")
	w.Faults()
}

func (w world) problems() []problem.Problem {
	w.Helper()
	found, err := status.Read(w.Context(), w.Open())
	w.Must(err)
	return status.Judge("staging", found).Causes
}

func TestStatusReportsAParkedDatabaseUntilUpHasRun(t *testing.T) {
	withRaisedEngine(t, func(w world) {
		isParked := func(p problem.Problem) bool { return p.Cause == problem.DatabaseParked }
		w.park()
		found := w.problems()
		if len(found) == 0 || !isParked(found[0]) {
			w.Fatalf("want database-parked first, got %+v", found)
		}
		for _, p := range found[1:] {
			w.WantNo("postgres-user/", p.What)
		}
		w.Want("it finishes the upgrade, or undoes it", found[0].Advice.Text)
		w.Want("scw rdb endpoint migrate", found[0].Advice.Text)

		w.up(Options{})
		if found := w.problems(); slices.ContainsFunc(found, isParked) {
			w.Errorf("after up, status reports %+v", found)
		}
	})
}

func TestDestroyTreatsAParkedEndpointAsPartOfTheDatabase(t *testing.T) {
	withRaisedEngine(t, func(w world) {
		raze := func(data ...string) {
			_, err := destroy.Run(w.Context(), w.Open(), destroy.Options{Data: data, Show: func(destroy.Teardown) {}})
			w.Must(err)
		}
		want := func(left bool) {
			instances := w.Scaleway(http.MethodGet, "/rdb/v1/regions/fr-par/instances", "")
			w.WantIf(left, "staging-postgres-holder-", instances)
			w.WantIf(left, `"staging-postgres"`, instances)
			w.WantIf(left, `"staging"`, w.Scaleway(http.MethodGet, "/vpc/v2/regions/fr-par/private-networks", ""))
		}
		w.park()
		raze()
		want(true)
		raze(blueprint.DataPostgres)
		want(false)
	})
}
