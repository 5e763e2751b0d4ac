package session

import (
	"fmt"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestAPlanSaysThatItUndoesARevoke(t *testing.T) {
	user := func(permission string) blueprint.PostgresUser {
		return blueprint.PostgresUser{Privileges: map[string]string{"app": permission}}
	}
	e := &estate.Estate{Services: estate.Services{Postgres: &estate.Postgres{}}}
	for change, warns := range map[[2]string]bool{{"custom", "readonly"}: true, {"all", "readonly"}: false, {"custom", "custom"}: false} {
		live := plan.Live{Steps: map[string]plan.Observed{"user": {Spec: user(change[0])}}}
		p := plan.Plan{Actions: []plan.Action{{Step: blueprint.Step{ID: "user", Name: "report", Spec: user(change[1])}}}}
		if notes := fmt.Sprint(customRightsNotes(e, p, live)); strings.Contains(notes, "report has custom rights in app") != warns {
			t.Errorf("%v: %s", change, notes)
		}
	}
}

func TestAPlanSaysWhatTheNodesOfALostZoneCanStillDo(t *testing.T) {
	e := &estate.Estate{Services: estate.Services{Postgres: &estate.Postgres{}}}
	want := func(op plan.Op, writes, oldFile bool) {
		t.Helper()
		notes := fmt.Sprint(lostZoneNotes(plan.Plan{Actions: []plan.Action{{Op: op, Step: blueprint.Step{Kind: blueprint.KindServer}}}}, e))
		if strings.Contains(notes, "write to the managed database") != writes || strings.Contains(notes, "commit this file") != oldFile {
			t.Error(notes)
		}
	}
	want(plan.Create, false, false)
	e.Scaleway.LostZones = []string{"fr-par-2"}
	want(plan.Create, true, false)
	e.Network.Mode = "public"
	want(plan.Create, true, true)
	want(plan.Keep, false, false)
}
