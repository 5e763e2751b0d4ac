package plan

import (
	"slices"
	"testing"

	"bastide/internal/plan/blueprint"
)

// A node that is off starts before the alarm's step, even if that will refuse. All else waits for it.
func TestAnAlarmComesFirst(t *testing.T) {
	const id = "etcd-alarm/e"
	action := func(kind blueprint.Kind, node string, op Op, needs ...string) Action {
		return Action{Step: blueprint.Step{ID: blueprint.ID(kind, node), Kind: kind, Node: node, Needs: needs}, Op: op}
	}
	for _, away := range [][]string{nil, {"cp-3"}} {
		p := Plan{Estate: "e", Actions: []Action{action(blueprint.KindVolume, "cp-3", Update), action(blueprint.KindPower, "cp-3", Update, "volume/cp-3"),
			action(blueprint.KindMachine, "cp-3", Wait), action(blueprint.KindPower, "web-1", Create)}}
		p.alarmFirst(Live{Steps: map[string]Observed{id: {Broken: "it is full", Spec: blueprint.EtcdAlarm{Raised: "NOSPACE", Away: away}}}})
		op := Refuse
		earlier := []string(nil)
		if away != nil {
			op, earlier = Update, []string{"volume/cp-3", "power/cp-3"}
		}
		if a := p.Actions[0]; a.Step.ID != id || a.Op != op || !slices.Equal(a.After, earlier) {
			t.Errorf("with %v away: %+v", away, a)
		}
		for _, a := range p.Actions[1:] {
			if slices.Contains(a.After, id) == slices.Contains(earlier, a.Step.ID) {
				t.Errorf("with %v away, %s comes after %v", away, a.Step.ID, a.After)
			}
		}
	}
}
