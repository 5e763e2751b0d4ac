package destroy

import (
	"context"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/operation/backup"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/talos"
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

// findLocalData adds the nodes whose local data only the cluster knows of. It runs with the last snapshot, because a
// plan of destroy does not reach the cluster.
func (d *Teardown) findLocalData(ctx context.Context, cluster *talos.Cluster, f fetched) error {
	if slices.Contains(d.data, blueprint.DataLocal) {
		return nil
	}

	keys, err := backup.KeysOf(f.keys)
	if err == nil {
		d.local, err = talos.NodesWithLocalData(ctx, cluster, f.database, keys)
	}
	return err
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
