package talos

import (
	"slices"
	"strconv"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// metalIsSlower multiplies the time for a boot. Firmware takes 5 minutes on most servers, and 20 on some.
const metalIsSlower = 2

// oldRanges explains a silence that a correct admin.cidrs does not end. The first firewall is part of the image.
const oldRanges = "without a configuration, it admits only the admin.cidrs of the day when its disk was written, " +
	"so work from such an address, or write the disk again with --reinstall"

// diskOf is what the tags say of a node's disk.
func diskOf(known plan.Known, n estate.Node) blueprint.DiskNote {
	seen, _ := known.Get(blueprint.ID(blueprint.KindMetalDisk, n.Name))
	spec, _ := seen.Spec.(blueprint.MetalDisk)
	return spec.Note
}

// silentMetal is what to do about a server of Elastic Metal whose Talos does not answer. No API says which disk
// its firmware boots.
func (m *machineStep) silentMetal() advice.Advice {
	reach := advice.Sayf("make sure that admin.cidrs has your public address, then run `%s` again", advice.Up())
	reach = reach.And(advice.Say(oldRanges))
	if m.disk.Of == 1 {
		return reach.And(advice.Sayf("if its disk has something else than Talos, %s", m.writeAgain()))
	}
	next := m.disk.Position%max(m.disk.Of, 1) + 1 // the first, if the tags have no position
	return reach.And(advice.Sayf("if Talos has never answered, the firmware may boot another disk, so %s",
		m.writeAgain("--disk-position", strconv.Itoa(next))))
}

// Joined says whether Kubernetes has a node of that name. sure is false if Kubernetes did not answer.
func (c *Cluster) Joined(node string) (joined, sure bool) {
	known := c.observed.known
	return slices.ContainsFunc(known, func(k kube.Node) bool { return k.Name == node }), len(known) > 0
}

// outside says whether a node on Elastic Metal is out of the private network. Scaleway may have given it another
// VLAN when it joins again, and the node knows only the first one.
func (c *Cluster) outside(cloud plan.Live, n estate.Node) bool {
	runs, _ := metalRuns(cloud, n)
	return n.Metal != nil && !c.estate.Public() && runs && !joined(cloud, n)
}

// lostVLAN is what to do about such a node.
func (c *Cluster) lostVLAN(n estate.Node) advice.Advice {
	return advice.Sayf("write its disk again, which deletes all data on the node: `%s`",
		advice.Up("--reinstall", n.Name))
}

// metalRuns says whether a node on Elastic Metal has booted Talos. off says that the server is stopped.
func metalRuns(cloud plan.Live, n estate.Node) (runs, off bool) {
	server, ordered := cloud.Steps[blueprint.ID(blueprint.KindMetalServer, n.Name)]
	disk, written := cloud.Steps[blueprint.ID(blueprint.KindMetalDisk, n.Name)]
	return ordered && written && server.Settled && disk.Settled, ordered && written && !server.Settled
}
