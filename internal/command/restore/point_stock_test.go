package restore

import (
	"testing"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/store/restores"
	"bastide/internal/talos/diagnosis"
)

func TestTheStockBlocksOnlyARestoreOfAClusterThatWorks(t *testing.T) {
	t.Parallel()
	s, _ := openStored(t, format1)
	const soldOut = "COMPUTE3-X32C-64G" // in the simulated region
	s.Estate.Pools[0].Type = soldOut
	resources, err := s.Resources(t.Context(), session.Request{})
	must(t, err)
	v := &operation.Survey{Survey: resources}
	stores := &pointStores{env: operation.Env{Session: s}, entry: &restores.Entry{}, writers: scaleway.Writers{Cloud: v.Cloud}}

	check := func(workers string) {
		for condition, want := range map[diagnosis.Condition]outcome.Code{diagnosis.Voting: outcome.Refused, diagnosis.Gone: outcome.Done} {
			v.Etcd.Nodes = []diagnosis.Node{{Condition: condition}}
			if err := stores.checkStock(t.Context(), v); outcome.CodeOf(err) != want {
				t.Errorf("the workers are %s, and etcd is %s: %v, want the exit code %d", workers, condition, err, want)
			}
		}
	}
	check("missing")
	for _, step := range v.Graph.Steps {
		if server, is := step.Spec.(blueprint.Server); is && server.Type == soldOut {
			v.Inventory.Items = append(v.Inventory.Items,
				scaleway.Item{Kind: step.Kind, Step: step.ID, Name: step.Name, Zone: server.Zone, Spec: server, Status: "stopped"})
		}
	}
	check("off")
}
