package session

import (
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// action returns an action whose step and node have the same name.
func action(op plan.Op, kind blueprint.Kind, name string) plan.Action {
	return plan.Action{Op: op, Step: blueprint.Step{ID: blueprint.ID(kind, name), Kind: kind, Name: name, Node: name}}
}

func TestOnlyTheFirstServerOutsideTheHomeZoneGetsANote(t *testing.T) {
	for name, c := range map[string]struct {
		mode, zone    string
		first, second plan.Op
		notes         int
	}{
		"the first":   {estate.ModePrivate, "fr-par-2", plan.Create, plan.Create, 1},
		"a later one": {estate.ModePrivate, "fr-par-2", plan.Keep, plan.Create, 0},
		"at home":     {estate.ModePrivate, "fr-par-1", plan.Create, plan.Create, 0},
		"public":      {estate.ModePublic, "fr-par-2", plan.Create, plan.Create, 0},
	} {
		e := behindGateway("VPC-GW-S", 3)
		e.Network.Mode = c.mode
		e.Pools[0].Zones = []string{c.zone}
		servers := []plan.Action{action(c.first, blueprint.KindServer, "staging-web-1"), action(c.second, blueprint.KindServer, "staging-web-2")}
		if got := zoneNotes(plan.Plan{Actions: servers}, e); len(got) != c.notes {
			t.Errorf("%s: got %q, want %d notes", name, got, c.notes)
		}
	}
}

func TestNewDataWithoutABackupGetsANote(t *testing.T) {
	e := &estate.Estate{Services: estate.Services{Buckets: []estate.Bucket{{Name: "uploads"}}}}
	for _, c := range []struct {
		action plan.Action
		notes  int
	}{
		{action(plan.Create, blueprint.KindBucket, "uploads"), 1},
		{action(plan.Keep, blueprint.KindBucket, "uploads"), 0},
		{action(plan.Create, blueprint.KindBucket, "backups"), 0},
		{action(plan.Create, blueprint.KindAddOn, estate.LocalVolumesName), 1},
		{action(plan.Create, blueprint.KindAddOn, "uploads"), 0},
	} {
		if got := unsavedDataNotes(plan.Plan{Actions: []plan.Action{c.action}}, e); len(got) != c.notes {
			t.Errorf("%s %s: got %q, want %d notes", c.action.Op, c.action.Step.ID, got, c.notes)
		}
	}
}
