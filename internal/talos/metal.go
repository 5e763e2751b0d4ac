package talos

import (
	"bastide/internal/blueprint"
	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/shell"
)

// outside says whether a node on Elastic Metal is out of the private network. Scaleway may have given it another
// VLAN when it joins again, and the node knows only the first one.
func (c *Cluster) outside(cloud plan.Live, n estate.Node) bool {
	runs, _ := metalRuns(cloud, n)
	return n.Metal != nil && !c.estate.Public() && runs && !joined(cloud, n)
}

// lostVLAN is what to do about such a node.
func (c *Cluster) lostVLAN(n estate.Node) string {
	return "write its disk again, which deletes all data on the node: `bastide up " + c.path + " --reinstall " + shell.Word(n.Name) + "`"
}

// metalRuns says whether a node on Elastic Metal has booted Talos. off says that the server is stopped.
func metalRuns(cloud plan.Live, n estate.Node) (runs, off bool) {
	server, ordered := cloud.Steps[blueprint.ID(blueprint.KindMetalServer, n.Name)]
	disk, written := cloud.Steps[blueprint.ID(blueprint.KindMetalDisk, n.Name)]
	return ordered && written && server.Settled && disk.Settled, ordered && written && !server.Settled
}
