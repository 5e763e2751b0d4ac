package repair

import (
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/talos/diagnosis"
)

func TestThePublicEndpointStopsNoRepair(t *testing.T) {
	v := &session.Survey{Estate: &estate.Estate{Name: "shop", Kubernetes: estate.Kubernetes{PublicAPI: &estate.PublicAPI{}}}}
	v.Etcd.Nodes = []diagnosis.Node{{Name: "shop-cp-1", Condition: diagnosis.Voting}}
	for name, stops := range map[string]bool{"shop-api": true, "shop-public-api": false, "shop-public-api-closed": false} {
		drift := plan.Action{Op: plan.Update, Step: blueprint.Step{Kind: blueprint.KindLBBackend, Name: name}}
		if got := otherFault(v, plan.Plan{Actions: []plan.Action{drift}}); (got != "") != stops {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
