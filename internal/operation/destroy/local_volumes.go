package destroy

import (
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// withLocalVolumes names the servers that have metal.volumes or user volumes. Only the file knows that, so an Elastic
// Metal server that the file does not describe counts too.
func (s *Destroyer) withLocalVolumes(inv *scaleway.Inventory) (servers []string) {
	e, err := s.wholeFile()
	for _, it := range inv.Items {
		onMetal := it.Kind == blueprint.KindMetalServer
		if !onMetal && it.Kind != blueprint.KindServer {
			continue
		}

		hasData := onMetal
		if err == nil {
			if i := slices.IndexFunc(e.Nodes(), func(n estate.Node) bool { return n.Name == it.Name }); i >= 0 {
				hasData = e.GivesUserVolumes(e.Nodes()[i].Pool)
			}
		}
		if hasData {
			servers = append(servers, it.Name)
		}
	}
	return servers
}

// permitLocalVolumes refuses to delete local volumes unless the user has named their class. Unlike other data, they
// cannot be kept without their server.
func (d Teardown) permitLocalVolumes() error {
	if len(d.local) == 0 || slices.Contains(d.data, blueprint.DataLocal) {
		return nil
	}
	return outcome.Refuse(outcome.NothingDeleted,
		"the servers "+strings.Join(d.local, ", ")+" may have local volumes, which no backup includes",
		"copy the data that you need, and run `"+d.DeleteCommand(append(slices.Clone(d.data), blueprint.DataLocal)...)+"`")
}
