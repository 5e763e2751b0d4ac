package destroy

import (
	"context"
	"errors"
	"slices"
	"strings"

	"bastide/internal/backup"
	"bastide/internal/estate"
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
	if err != nil {
		return err
	}
	nodes, err := talos.NodesWithLocalData(ctx, cluster, f.database, keys)
	// The nodes count even after an error.
	d.addLocal(nodes)
	return err
}

// addLocal leaves out the nodes that only Kubernetes still has.
func (d *Teardown) addLocal(nodes []string) {
	for _, name := range nodes {
		if _, exists := d.Before.Node(name); exists {
			d.local = append(d.local, name)
		}
	}
}

// askForLocalData takes the place of findLocalData if there is no last snapshot. A cluster that does not answer is no
// reason to stop, because --no-last-snapshot is the way to delete such a cluster.
func (s *Destroyer) askForLocalData(ctx context.Context, d *Teardown, silent bool) error {
	if slices.Contains(d.data, blueprint.DataLocal) {
		return nil
	}

	asking, cancel := context.WithCancel(ctx) // it also ends the wait for the door
	defer cancel()
	whole, cluster, err := s.reach(asking, d.Before, silent)
	// A session can be open even after an error.
	if whole != nil {
		defer func() { _ = whole.Close() }()
	}
	if err != nil {
		return ctx.Err()
	}

	again := *d
	again.command += " --no-last-snapshot"
	nodes, err := talos.AskForLocalData(asking, cluster, forCluster)
	// The user has asked to delete even a cluster that is down.
	if ctx.Err() != nil || errors.Is(err, talos.ErrNoKubernetes) {
		return ctx.Err()
	}
	if err != nil {
		return outcome.Refuse(outcome.NothingDeleted,
			"the cluster answers, but has not said which nodes have local data: "+reason(err),
			"run the command again, or, to lose any such data, run `"+again.deleteLocalCommand()+"`")
	}
	again.addLocal(nodes)
	return again.permitLocalVolumes()
}

func (d Teardown) deleteLocalCommand() string {
	return d.DeleteCommand(append(slices.Clone(d.data), blueprint.DataLocal)...)
}

// permitLocalVolumes refuses to delete local volumes unless the user has named their class. Unlike other data, they
// cannot be kept without their server.
func (d Teardown) permitLocalVolumes() error {
	if len(d.local) == 0 || slices.Contains(d.data, blueprint.DataLocal) {
		return nil
	}
	return outcome.Refuse(outcome.NothingDeleted,
		"the servers "+strings.Join(d.local, ", ")+" may have local volumes or hostPath data, which no backup includes",
		"copy the data that you need, and run `"+d.deleteLocalCommand()+"`")
}
