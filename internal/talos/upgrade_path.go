package talos

import (
	"fmt"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
)

// beforeNewEtcd is the first release of Talos whose etcd may go to the 3.7 of Talos 1.14. etcd wants 3.6.11
// on all members before that, and Talos 1.13.0 has 3.6.9.
const beforeNewEtcd = "v1.13.1"

// nextStop is the version that a node gets next on its way to the file's.
func (c *Cluster) nextStop(runs string) string {
	if config.Earlier(runs, beforeNewEtcd) && config.EarlierMinor(beforeNewEtcd, c.estate.Talos.Version) {
		stop, _ := estate.MinorOf(beforeNewEtcd)
		return stop.Newest
	}
	return c.estate.Talos.Version
}

// observeOldEtcd refuses a version whose etcd must not join the present members: an upgrade would bring it, and
// so would a new node. If one has it already, the way leads only forward.
func (c *Cluster) observeOldEtcd(live *plan.Live, seen Seen) {
	members := slices.DeleteFunc(slices.Clone(seen.sights), func(s sight) bool {
		return s.node.Role != estate.RoleControlPlane || s.runs.talos == ""
	})
	want := c.estate.Talos.Version
	if slices.ContainsFunc(members, func(s sight) bool { return config.EarlierMinor(beforeNewEtcd, s.runs.talos) }) {
		return
	}
	for _, s := range members {
		id := blueprint.ID(blueprint.KindMachine, s.node.Name)
		stop := c.nextStop(s.runs.talos)
		if o, observed := live.Steps[id]; observed && stop != want && config.Upgrades(s.runs.talos) {
			o.Broken = fmt.Sprintf("it runs Talos %s, whose etcd is too old for an upgrade to that of %s", s.runs.talos, want)
			o.Remedy = advice.Sayf("run `%s` first, and only then write %s into the file",
				advice.Bastide("upgrade", advice.Env, "--to", stop), want)
			live.Steps[id] = o
		}
	}
}

// upgradeFirst is the way to a version whose configuration a node cannot use yet.
func (c *Cluster) upgradeFirst(s sight) advice.Advice {
	if config.Upgrades(s.runs.talos) {
		return advice.Sayf("remove what needs Talos %s from the file and its patches, run `%s`, and add it again",
			config.Minor(c.estate.Talos.Version), advice.Bastide("upgrade", advice.Env))
	}
	stop := c.nextStop(s.runs.talos)
	way := advice.Sayf("write %s back into the file, %s, and only then write %s", s.runs.talos, c.byHand(s), stop)
	if want := c.estate.Talos.Version; stop != want {
		way = way.And(advice.Sayf("Talos changes one minor version at a time, so `%s` comes last",
			advice.Bastide("upgrade", advice.Env, "--to", want)))
	}
	return way
}

// byHand is how to upgrade a node whose Talos lacks the calls that bastide uses. up names a disk for the installer,
// and registers its schematic.
func (c *Cluster) byHand(s sight) advice.Advice {
	image, err := config.InstallerFor(c.estate, s.node, c.nextStop(s.runs.talos))
	if err != nil {
		return advice.Say(err.Error())
	}
	return advice.Sayf("run `%s`, upgrade the nodes one by one, this one with `%s`", advice.Up(),
		c.throughDoor(s.node, "upgrade", "--image", image))
}

// throughDoor is a command of talosctl for one node.
func (c *Cluster) throughDoor(n estate.Node, command string, flags ...string) advice.Command {
	return advice.Talosctl(command, "-n", c.Reach.At().Nodes[n.Name].String()).With(flags...)
}
