package maintain

import (
	"net/netip"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func updateOf(have, want blueprint.Spec) plan.Action {
	a := plan.Action{Step: blueprint.Step{Kind: want.Kind(), Spec: want}, Op: plan.Update}
	for i, wanted := range want.Attributes() {
		if old := have.Attributes()[i]; old.Value != wanted.Value {
			a.Changes = append(a.Changes, plan.Change{Attribute: wanted.Name, Have: old.Value, Want: wanted.Value})
		}
	}
	return a
}

func TestOnlyWhatAnUpgradeLeftIsUndone(t *testing.T) {
	type nodes = blueprint.KubernetesNodes
	w := []string{"w"}
	record := func(values ...string) blueprint.DNSRecord { return blueprint.DNSRecord{Nodes: w, Values: values} }
	backend := func(addresses int) blueprint.LBBackend {
		return blueprint.LBBackend{Servers: make([]netip.Addr, addresses)}
	}
	for name, c := range map[string]struct {
		besidesCordon plan.Action
		steps         int
	}{
		"the rest of the upgrade":       {plan.Action{Step: blueprint.Step{Kind: blueprint.KindMachine}, Op: plan.Update}, 1},
		"out of DNS":                    {updateOf(record("a"), record("a", "b")), 2},
		"out of the edge's balancer":    {updateOf(nodes{Relabel: w}, nodes{}), 2},
		"out of the API's balancer":     {updateOf(backend(2), backend(3)), 2},
		"DNS has another address":       {updateOf(record("c"), record("a", "b")), 0},
		"labels of another node differ": {updateOf(nodes{Relabel: []string{"x"}}, nodes{}), 0},
		"a node is not Ready":           {updateOf(nodes{}, nodes{Ready: w}), 0},
		"the file has a new server":     {plan.Action{Step: blueprint.Step{Kind: blueprint.KindServer}, Op: plan.Create}, 0},
	} {
		p := plan.Plan{Actions: []plan.Action{updateOf(nodes{Cordoned: w}, nodes{}), c.besidesCordon}}
		if steps := readmission(p, w); len(steps) != c.steps {
			t.Errorf("%s: %d steps, want %d", name, len(steps), c.steps)
		}
	}
}
