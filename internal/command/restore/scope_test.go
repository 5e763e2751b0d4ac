package restore

import (
	"strings"
	"testing"

	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// deleting returns a survey whose plan deletes one of each kind that can leave the file, and some SSH keys.
func deleting(sshKeys ...string) *operation.Survey {
	v := &operation.Survey{Survey: &session.Survey{}}
	add := func(kind blueprint.Kind, name string, spec blueprint.Spec) {
		step := blueprint.Step{ID: blueprint.ID(kind, name), Kind: kind, Name: name, Spec: spec}
		v.Planned.Actions = append(v.Planned.Actions, plan.Action{Step: step, Op: plan.Delete})
	}

	for _, name := range []string{"queue", "edge", "people", "tenants"} {
		add(blueprint.KindAddOn, name, nil)
	}
	add(blueprint.KindDNSRecord, "shop", nil)
	add(blueprint.KindRemovedNode, "worker", blueprint.RemovedNode{Parts: []blueprint.RemovedPart{{Kind: blueprint.KindServer}}})
	add(blueprint.KindRemovedNode, "disk", blueprint.RemovedNode{Parts: []blueprint.RemovedPart{{Kind: blueprint.KindVolume}}})
	add(blueprint.KindRemovedNode, "only-in-snapshot", blueprint.RemovedNode{})
	for _, name := range sshKeys {
		add(blueprint.KindSSHKey, name, nil)
	}
	return v
}

func TestARestoreDeletesOnlyRightsAndWhatItHasShown(t *testing.T) {
	var s scope
	wantDeleted := func(v *operation.Survey, want string) {
		t.Helper()
		s.narrow(v)
		var names []string
		for _, a := range v.Planned.Having(plan.Delete) {
			names = append(names, a.Step.Name)
		}
		if have := strings.Join(names, " "); have != want {
			t.Errorf("it deletes %q, want %q", have, want)
		}
	}

	question := deleting("shown")
	wantDeleted(question, "people tenants only-in-snapshot shown")

	s.limitTo(question.Planned)
	wantDeleted(deleting("shown", "later"), "people tenants only-in-snapshot shown")

	s.moved = true
	wantDeleted(deleting(), "edge people tenants only-in-snapshot")
}
