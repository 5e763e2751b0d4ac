package talos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/talos/config"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
	"bastide/internal/workload"
)

// Rollback is the way of one node back to the system that it ran before its last upgrade.
type Rollback struct {
	From, To string      // versions of Talos
	Detail   []string    // what else changes, and how many votes etcd has
	Losses   []plan.Loss // what Detail names as lost
	Booted   bool        // the node runs that system already
	Works    bool        // it also works and takes pods, so nothing is left to do

	node  estate.Node
	old   system
	boot  string
	noted string // the boot of an earlier rollback, from the note in META
}

// PlanRollback finds all that stands in the way of a rollback. It only reads. to is the version that the node ran
// before, for a node that bastide did not upgrade; it may be empty.
func (c *Cluster) PlanRollback(ctx context.Context, name, to string) (Rollback, error) {
	n, err := c.find(name)
	if err != nil {
		return Rollback{}, err
	}
	s, err := c.Reach.Open(n)
	if err != nil {
		return Rollback{}, err
	}
	defer s.Close()
	have, err := readRuns(ctx, s)
	if err != nil {
		return Rollback{}, outcome.CannotTell(name+" is not rolled back: its Talos API does not answer", "",
			advice.Sayf("if it is rebooting, run the command again; otherwise boot the older entry at its console, and "+
				"make it the default (the key d in systemd-boot), or run `%s`",
				advice.Bastide("node", "replace", advice.Env, name))).Because(err)
	}
	entries, _, entriesErr := readBootEntries(ctx, s)
	texts, textsErr := s.Configurations(ctx)
	g, stageErr := health.ReadStage(ctx, s)
	if err := errors.Join(entriesErr, textsErr, stageErr); err != nil {
		return Rollback{},
			outcome.CannotTell(name+" is not rolled back: it could not be read", "", "run the command again").Because(err)
	}
	if g.Name != "running" && g.Name != "booting" { // a second call would choose the newer system again
		return Rollback{}, outcome.CannotTell(name+" is not rolled back: it is "+g.Name, "an earlier run may have begun that",
			"run the command again when it has booted")
	}
	old, err := c.olderSystem(name, entries, have, to)
	if err != nil {
		return Rollback{}, err
	}
	r := Rollback{From: have.talos, To: old.Talos, Booted: have.system().is(old), node: n, old: old, boot: have.boot,
		noted: entries.Rollback}
	if r.Booted {
		k, _, err := c.kubernetesNode(ctx, name)
		r.Works = err == nil && !k.CordonedHere() && c.examined(ctx, n).Well()
		return r, nil
	}
	r.Detail = have.system().changesTo(old)
	err = errors.Join(c.checkRollback(ctx, &r, texts), c.checkPods(ctx, &r))
	return r, err
}

// checkPods adds what the drain takes away. Health checks do not count: the rollback may be their repair.
func (c *Cluster) checkPods(ctx context.Context, r *Rollback) error {
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	h := c.stakesOf(ctx, api, c.observed, r.node.Name, workload.Drained)
	if alone, remedy := h.Abandoned(); alone != "" && h.Evicts {
		return outcome.Refuse(r.node.Name+" is not rolled back", alone, remedy)
	}
	lost := plan.Join(h.Losses(), c.Edge.Forecast(ctx, api).Without(r.node.Name, h.StoppingPods()))
	r.Losses = lost.Losses
	r.Detail = slices.Concat(r.Detail, lost.Detail.Texts())
	return nil
}

// olderSystem is what the node ran before its last upgrade.
func (c *Cluster) olderSystem(name string, e bootEntries, have runs, to string) (system, error) {
	what := name + " is not rolled back"
	now := have.system()
	noted := now.is(e.Old) || now.is(e.New) // else another tool has upgraded it since
	switch {
	case e.Boot == have.boot:
		return system{}, outcome.Refuse(what+": its upgrade is not finished",
			"it still runs Talos "+have.talos+", and the installer has deleted any older system",
			advice.Sayf("run `%s` first", advice.Bastide("upgrade", advice.Env)))
	case noted && to != "" && to != e.Old.Talos:
		return system{}, outcome.Refuse(what+": its older system is Talos "+e.Old.Talos+", not "+to, "Talos keeps only one",
			"run the command without --to")
	case noted:
		return e.Old, nil
	case to == "":
		return system{}, outcome.Refuse(what+": bastide knows of no older system on it",
			"a node has one only after an upgrade, and bastide has not upgraded this one to "+have.talos,
			"if another tool did, add --to with the version that it ran before")
	}
	return system{Talos: to}, nil
}

// checkRollback refuses with all that the older system could not start with, and asks etcd.
func (c *Cluster) checkRollback(ctx context.Context, r *Rollback, have reach.Texts) error {
	name := r.node.Name
	old, known := estate.MinorOf(r.To)
	if !known && !old.Assumed {
		return outcome.Refuse(name+" is not rolled back: bastide does not know Talos "+r.To,
			"", "write the version that it ran before, such as "+estate.TalosMinors[1].Newest)
	}
	why, err := config.Unbootable(have.Persisted, old)
	if err != nil {
		return outcome.CannotTell(name+" is not rolled back: its configuration could not be read", "",
			"run the command again").Because(c.Reach.Clean(err))
	}
	obstacles := []string{why}
	now, _ := estate.MinorOf(r.From)
	if kinds := have.UnknownPersisted.Kinds; len(kinds) > 0 && now.Minor != old.Minor {
		obstacles = append(obstacles, "its configuration has "+strings.Join(kinds, ", ")+" of a later Talos")
	}
	if r.node.Role == estate.RoleControlPlane && etcdOf(now) != etcdOf(old) {
		switch version := c.etcdVersion(ctx, r.node, old); version {
		case etcdOf(old):
		case "":
			r.Detail = append(r.Detail,
				fmt.Sprintf("no member of etcd answers; if all have run etcd %s, that of the older Talos will not start",
					etcdOf(now)))
		default:
			obstacles = append(obstacles,
				fmt.Sprintf("all members have run etcd %s, so etcd %s cannot read their data", version, etcdOf(old)))
		}
	}
	if obstacles = slices.DeleteFunc(obstacles, func(why string) bool { return why == "" }); len(obstacles) > 0 {
		return outcome.Refuse(name+" is not rolled back: Talos "+r.To+" would not work there", strings.Join(obstacles, "\n"),
			advice.Sayf("nothing was changed; write a later release or other extensions into the file, and run `%s`",
				advice.Bastide("upgrade", advice.Env)))
	}
	if err := c.mayRollBack(ctx, r.node); err != nil || r.node.Role != estate.RoleControlPlane {
		return err
	}
	if h := c.Etcd().Health(ctx); len(h.Members) > 0 {
		r.Detail = append(r.Detail, strings.Split(strings.TrimSpace(h.Picture()), "\n")...)
	}
	return nil
}

// etcdVersion is the minor version of etcd's cluster; empty if no member answers. It rises, for good, when the last
// member runs a later one.
func (c *Cluster) etcdVersion(ctx context.Context, of estate.Node, old estate.TalosMinor) (version string) {
	for _, n := range c.Reach.ControlPlaneNodes() {
		s, err := c.Reach.Open(n)
		if err != nil {
			continue
		}
		talos, _ := s.Version(ctx) // without it, only the version of the storage counts
		status, err := reach.Ask(ctx, s, s.Machine.EtcdStatus)
		s.Close()
		if err != nil || len(status.GetMessages()) == 0 {
			continue
		}
		runs, _ := estate.MinorOf(talos)
		if (etcdOf(runs) == etcdOf(old) && n.Name != of.Name) ||
			strings.HasPrefix(status.GetMessages()[0].GetMemberStatus().GetStorageVersion(), etcdOf(old)+".") {
			return etcdOf(old)
		}
		version = cmp.Or(etcdOf(runs), version)
	}
	return version
}

// mayRollBack refuses a rollback whose reboot would cost etcd its quorum.
// A rollback is a repair, so a worker does not wait for other nodes to be well, and
// neither does a node whose etcd does not work: the quorum does not count on it.
func (c *Cluster) mayRollBack(ctx context.Context, n estate.Node) error {
	if n.Role != estate.RoleControlPlane {
		return nil
	}
	s, err := c.Reach.Open(n)
	if err != nil {
		return err
	}
	defer s.Close()
	if v, err := etcd.ReadState(ctx, s); err == nil && !v.Healthy && c.Etcd().Health(ctx).Of(n.Name).MemberID == 0 {
		return nil
	}
	_, err = c.checkQuorum(ctx, n, config.WithReboot)
	return err
}

func (c *Cluster) kubernetesNode(ctx context.Context, name string) (kube.Node, bool, error) {
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return kube.Node{}, false, err
	}
	defer api.Close()
	return kube.ReadNode(ctx, api, name)
}

// AfterRollback says what the file and later commands do with a node that runs its older system.
func (c *Cluster) AfterRollback(ctx context.Context, r Rollback) []string {
	name := r.node.Name
	file := c.estate.Talos
	if r.old.Talos == file.Version &&
		(r.old.Schematic == "" || r.old.Schematic == c.wantedSchematic(r.node, r.old.Schematic)) {
		return []string{fmt.Sprintf("the file names that system, so `%s` leaves %s as it is",
			advice.Bastide("upgrade", advice.Env), name)}
	}
	next := "upgrades " + name + " again"
	image, _ := config.InstallerFor(c.estate, r.node, file.Version)
	if k, _, err := c.kubernetesNode(ctx, name); err != nil {
		next += ", unless this image has failed there"
	} else if attemptOn(k).wentBack(image, "") {
		next = "refuses this image, because it has failed on " + name
	}
	stay := "to stay on the older system, write its talos.version (" + r.old.Talos +
		"), extensions and kernelArgs into the file"
	var later []string
	for _, s := range c.observed.sights {
		if s.node.Name != name && config.EarlierMinor(r.old.Talos, s.runs.talos) {
			later = append(later, s.node.Name)
		}
	}
	if len(later) > 0 {
		stay += ", after a rollback of " + some(later)
	}
	return []string{fmt.Sprintf("the file still names another system (Talos %s): up leaves that to `%s`, which %s",
		file.Version, advice.Bastide("upgrade", advice.Env), next), stay}
}
