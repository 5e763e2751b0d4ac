package node

import (
	"strings"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/talos/config"
)

func TestNoReplacementDuringAnUpgrade(t *testing.T) {
	waits := func(remedy advice.Advice) plan.Plan {
		return plan.Plan{Actions: []plan.Action{{Op: plan.Refuse, Remedy: remedy, Step: blueprint.Step{ID: "machine/a-cp-1", Node: "a-cp-1"}}}}
	}
	err := refuseDuringUpgrade(waits(config.UpgradeFirst()), []string{"a-web-1"})
	if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), "a-web-1 is not replaced: an upgrade of Kubernetes is not finished") ||
		!strings.Contains(err.Error(), "`bastide upgrade ENV`") {
		t.Errorf("got %v", err)
	}
	if err := refuseDuringUpgrade(waits(advice.Say("write 1.36.3 back into the file")), []string{"a-web-1"}); err != nil {
		t.Errorf("another reason: %v", err)
	}
}

// A node is often replaced because it does not answer.
func TestASilentNodeCanBeReplaced(t *testing.T) {
	g := &blueprint.Graph{}
	live := plan.Live{Unreachable: map[string]string{}}
	for _, node := range []string{"a-web-1", "a-web-2"} {
		id := blueprint.ID(blueprint.KindMachine, node)
		g.Steps = append(g.Steps, blueprint.Step{ID: id, Kind: blueprint.KindMachine, Node: node, Spec: blueprint.Machine{}})
		live.Unreachable[id] = "no answer"
	}
	p := (&replace{nodes: []string{"a-web-1"}}).replaced(&session.Survey{Graph: g, Live: live})
	if p.Actions[0].Op != plan.Create || p.Actions[1].Op != plan.Unknown || len(live.Unreachable) != 2 {
		t.Errorf("got %+v", p.Actions)
	}
}
