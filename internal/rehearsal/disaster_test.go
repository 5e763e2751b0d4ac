package rehearsal

import (
	"os"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/sim/fault"
)

func TestDisasters(t *testing.T) {
	docs, err := os.ReadFile("../../docs/simulator.md")
	if err != nil {
		t.Fatal(err)
	}
	one := &estate.Estate{Name: "one", ControlPlane: estate.ControlPlane{Count: 1}}
	for _, d := range Disasters {
		if !strings.Contains(string(docs), "| `"+d.Name+"` |") {
			t.Errorf("docs/simulator.md lacks %s", d.Name)
		}
		if _, err := DisasterNamed(d.Name, one); (outcome.CodeOf(err) == outcome.Refused) != (d.Nodes > 1 || d.Refuse != nil) {
			t.Errorf("%s with one control plane node: %v", d.Name, err)
		}
		for _, a := range slices.Concat(d.Acts, d.Guarded) {
			script := strings.NewReplacer("$1", "a", "$2", "b", "$3", "c").Replace(a.Faults)
			if _, err := fault.Parse([]byte(script)); err != nil {
				t.Errorf("%s: %v", d.Name, err)
			}
		}
	}
	if _, err := DisasterNamed("fire", one); outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), "lose-quorum") {
		t.Errorf("an unknown name: %v", err)
	}
}

func TestLoseEdgeNeedsTwoNodesWithTheProxy(t *testing.T) {
	for says, change := range map[string]func(*estate.Estate){
		"":                     func(*estate.Estate) {},
		"it has no edge.hosts": func(e *estate.Estate) { e.Edge.Hosts = nil },
		"every request fails":  func(e *estate.Estate) { e.Pools[0].Count = 1 },
		"Envoy does not run":   func(e *estate.Estate) { e.Edge.Proxy = estate.ProxyCilium },
	} {
		for _, name := range []string{"failover", "failover-private"} {
			e, err := estate.Load("../../test/e2e/testdata/estates/" + name)
			if err != nil {
				t.Fatal(err)
			}
			change(e)
			if _, err = DisasterNamed(LoseEdge, e); (err == nil) != (says == "") || err != nil && !strings.Contains(err.Error(), says) {
				t.Errorf("%s: %v, want %q", name, err, says)
			}
		}
	}
}
