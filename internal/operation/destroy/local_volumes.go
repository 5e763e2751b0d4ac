package destroy

import (
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// withLocalVolumes names the Elastic Metal servers that have metal.volumes. Only the file knows that, so a server that
// the file does not describe counts too.
func (s *Destroyer) withLocalVolumes(inv *scaleway.Inventory) (servers []string) {
	for _, it := range inv.Items {
		if it.Kind == blueprint.KindMetalServer {
			servers = append(servers, it.Name)
		}
	}
	if len(servers) == 0 {
		return nil
	}
	e, err := s.wholeFile()
	if err != nil {
		return servers
	}
	return slices.DeleteFunc(servers, func(name string) bool {
		return slices.ContainsFunc(e.Nodes(), func(n estate.Node) bool {
			return n.Name == name && len(n.LocalVolumes()) == 0
		})
	})
}

// permitLocalVolumes refuses to delete local volumes unless the user has named their class. Unlike other data, they
// cannot be kept without their server.
func (d Teardown) permitLocalVolumes() error {
	if len(d.local) == 0 || slices.Contains(d.data, blueprint.DataLocal) {
		return nil
	}
	return outcome.Refuse(outcome.NothingDeleted,
		"the Elastic Metal servers "+strings.Join(d.local, ", ")+" may have local volumes, which no backup includes",
		"copy the data that you need, and run `"+d.DeleteCommand(append(slices.Clone(d.data), blueprint.DataLocal)...)+"`")
}
