package session

import (
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/talostest"
)

func TestOnlyUpReplacesRightsThatSQLHasChanged(t *testing.T) {
	user := func(permission string) blueprint.PostgresUser {
		return blueprint.PostgresUser{Privileges: map[string]string{"app": permission}}
	}

	for _, c := range []struct {
		inFile, reported string
		isUp             bool
		want, pendingEnd string
	}{
		{"all", "readonly", false, "all", ""},
		{"all", "custom", true, "all", ""},
		{"all", "custom", false, "custom", "gives it all for every table"},
		{"readonly", "custom", false, "custom", "write custom in its privileges"},
		{"readwrite", "", true, "readwrite", ""},
		{"custom", "custom", false, "custom", ""},
		{"custom", "all", true, "all", ""},
		{"custom", "", true, "readonly", ""},
		{"custom", "", false, "", "repeat your REVOKE afterwards"},
	} {
		e := talostest.Estate(t)
		e.Services.Postgres = &estate.Postgres{Databases: []string{"app"},
			Users: []estate.DatabaseUser{{Name: "report", Privileges: user(c.inFile).Privileges}}}
		graph, err := Draft(e)
		if err != nil {
			t.Fatal(err)
		}

		id := blueprint.ID(blueprint.KindPostgresUser, "report")
		v := &Survey{Graph: graph, Request: Request{SetsPermissions: c.isUp}}
		v.Live.Steps = map[string]plan.Observed{id: {Spec: user(c.reported)}}
		v.keepCustomRights()

		step, _ := graph.Step(id)
		if got := step.Spec.(blueprint.PostgresUser).Privileges["app"]; got != c.want {
			t.Errorf("%+v: got the permission %q", c, got)
		}
		if got := strings.Join(v.Live.Pending, "\n"); !strings.HasSuffix(got, c.pendingEnd) || (got == "") != (c.pendingEnd == "") {
			t.Errorf("%+v: got the pending work %q", c, got)
		}
	}
}
