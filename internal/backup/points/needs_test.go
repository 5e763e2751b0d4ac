package points

import (
	"maps"
	"slices"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/store"
)

func TestNeedsNamesOnlyWhatWasRemovedFromTheFile(t *testing.T) {
	e := &estate.Estate{Services: estate.Services{Postgres: &estate.Postgres{Databases: []string{"app"}}}}
	app := store.PointDatabase{Name: "app", Privileges: map[string]string{"app": "all"}}
	report := store.PointDatabase{Name: "report", Privileges: map[string]string{"report": "all"}}
	all := List{
		{Point: store.Point{ID: "older", Databases: []store.PointDatabase{app, report}}},
		{Point: store.Point{ID: "newer", Databases: []store.PointDatabase{app}}},
	}

	older := map[string][]string{"report": {"older"}}
	for leftover, want := range map[blueprint.Kind]Needs{
		blueprint.KindClusterVolume:    {},
		blueprint.KindPostgres:         {Databases: older},
		blueprint.KindPostgresDatabase: {Databases: older},
		blueprint.KindPostgresUser:     {Databases: older, Users: older},
	} {
		got := all.Needs(t.Context(), session.New(e, session.Config{}), []plan.Stray{{Kind: leftover, Name: "report"}})
		if !maps.EqualFunc(got.Databases, want.Databases, slices.Equal) || !maps.EqualFunc(got.Users, want.Users, slices.Equal) {
			t.Errorf("with a leftover %s, the points need %+v, want %+v", leftover, got, want)
		}
	}
}
