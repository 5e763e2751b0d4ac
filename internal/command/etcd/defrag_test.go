package etcd

import (
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/etcd"
)

func TestPropose(t *testing.T) {
	e := &estate.Estate{Name: "e"}
	d := etcd.Defragmentation{Alarm: true, Members: []etcd.Node{{Node: "b"}, {Node: "c"}, {Node: "a", Leader: true}}}
	p, err := propose(e, blueprint.Place{}, d)
	if err != nil {
		t.Fatal(err)
	}
	order := []string{"etcd-defrag/b", "etcd-defrag/c", "etcd-defrag/a", "etcd-alarm/e"}
	if len(p.Plan.Actions) != len(order) {
		t.Fatalf("%+v", p.Plan.Actions)
	}
	for i, a := range p.Plan.Actions {
		if a.Step.ID != order[i] || !slices.Equal(a.After, order[max(0, i-1):i]) {
			t.Errorf("step %d is %s, after %v", i, a.Step.ID, a.After)
		}
	}
	d.Alarm, d.Members = false, d.Members[2:]
	if p, err = propose(e, blueprint.Place{}, d); err != nil || len(p.Plan.Actions) != 1 || !strings.Contains(p.Question, "API pauses") {
		t.Errorf("with one member: %+v, %v", p, err)
	}
	e.Frozen = []string{"a"}
	if _, err = propose(e, blueprint.Place{}, d); outcome.CodeOf(err) != outcome.Refused {
		t.Errorf("with a frozen node: %v", err)
	}
}
