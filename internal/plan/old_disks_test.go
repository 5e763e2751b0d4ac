package plan

import (
	"testing"

	"bastide/internal/plan/blueprint"
)

// An interrupted first run also leaves a disk without a server.
func TestOnlyADiskThatAServerHadIsOld(t *testing.T) {
	server := blueprint.Step{ID: "server/a", Node: "a", Spec: blueprint.Server{Volumes: []string{"volume/a"}}}
	g := &blueprint.Graph{Steps: []blueprint.Step{{ID: "volume/a", Node: "a"}, server}}
	for _, used := range []bool{false, true} {
		live := Live{Steps: map[string]Observed{"volume/a": {Spec: blueprint.Volume{Used: used}}}}
		notes := rollbackNotes(live, []Action{{Step: server, Op: Create}})
		if old := live.StartsFromOldDisks(g, "a"); old != used || (len(notes) > 0) != used {
			t.Errorf("used: %t, old: %t, notes: %q", used, old, notes)
		}
		live.Steps[blueprint.ID(blueprint.KindPower, "a")] = Observed{}
		if live.StartsFromOldDisks(g, "a") || rollbackNotes(live, []Action{{Step: server, Op: Keep}}) != nil {
			t.Errorf("used: %t: a server that runs counts as new", used)
		}
	}
}
