package plan

import (
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

func TestFrozenNodesStayAsTheyAre(t *testing.T) {
	for _, c := range []struct {
		name string
		a    Action
		want Op
	}{
		{"another type", Action{Step: blueprint.Step{Kind: blueprint.KindServer}, Op: Update, Disruption: Reboot}, Keep},
		{"what up would refuse", Action{Step: blueprint.Step{Kind: blueprint.KindVolume}, Op: Refuse}, Keep},
		{"off", Action{Step: blueprint.Step{Kind: blueprint.KindPower}, Op: Update}, Keep},
		{"a setting", Action{Step: blueprint.Step{Kind: blueprint.KindMachine}, Op: Update, Disruption: Restart}, Keep},
		{"the firewall", Action{Step: blueprint.Step{Kind: blueprint.KindMachine}, Op: Update, Disruption: Brief}, Update},
		{"gone", Action{Step: blueprint.Step{Kind: blueprint.KindServer}, Op: Create}, Create},
		{"silent", Action{Step: blueprint.Step{Kind: blueprint.KindMachine}, Op: Unknown}, Keep},
	} {
		c.a.Step.Turns = blueprint.Turns{Role: estate.RoleWorker, Frozen: true}
		if got := leave(c.a).Op; got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
		c.a.Step.Turns.Frozen = false
		if got := leave(c.a).Op; got != c.a.Op {
			t.Errorf("%s, not frozen: %s", c.name, got)
		}
	}
	silent := Action{Step: blueprint.Step{Kind: blueprint.KindMachine, Turns: blueprint.Turns{Role: estate.RoleControlPlane, Frozen: true}}, Op: Unknown}
	if leave(silent).Op != Unknown {
		t.Error("a control plane node that does not answer may be a member of etcd")
	}
}
