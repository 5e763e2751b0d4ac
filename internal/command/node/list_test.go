package node

import (
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/reach"
	"bastide/internal/ui"
)

func TestListNeverCallsADeadNodeReady(t *testing.T) {
	nodes := []estate.Node{{Name: "web-1", Pool: "web", Zone: "fr-par-1"}}
	for want, read := range map[string]ui.NodeItem{
		"Ready":             {Name: "web-1", Power: "running", Stage: "running", Kube: "Ready"},
		"NotReady":          {Name: "web-1", Power: "running", Stage: string(reach.Unasked), Kube: "NotReady"},
		"stopped":           {Name: "web-1", Power: "stopped", Kube: "Ready"},
		"no server":         {Name: "web-1", Power: "absent", Kube: "Ready"},
		"booting":           {Name: "web-1", Power: "running", Stage: "booting", Kube: "Ready"},
		"not in Kubernetes": {Name: "web-1", Power: "running", Stage: "running", Kube: "absent"},
		"unknown":           {Name: "another", Power: "running", Stage: "running", Kube: "Ready"},
	} {
		got := List(nodes, []ui.NodeItem{read}, plan.Live{})
		if len(got) != 1 || got[0].State != want || got[0].Name != "web-1" || got[0].Zone != "fr-par-1" {
			t.Errorf("want web-1 in the state %q, got %+v", want, got)
		}
	}
}

func TestListShowsTheTypeOfTheServer(t *testing.T) {
	nodes := []estate.Node{{Name: "web-1", Type: "PLAY2-MICRO"}, {Name: "web-2", Type: "PLAY2-MICRO"}}
	live := plan.Live{Steps: map[string]plan.Observed{"server/web-1": {Spec: blueprint.Server{Type: "PLAY2-NANO"}}}}
	if got := List(nodes, nil, live); got[0].Type != "PLAY2-NANO" || got[1].Type != "PLAY2-MICRO" {
		t.Errorf("%+v", got)
	}
}
