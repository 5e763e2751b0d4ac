package talos

import (
	"context"
	"errors"
	"fmt"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/talos/config"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
)

// upgrade brings one node to the file's Talos image.
type upgrade struct {
	c       *Cluster
	node    estate.Node
	image   string
	api     *kube.Client
	say     func(text string)
	before  kube.Node
	boot    string  // that the node runs
	runs    system  // in that boot
	attempt attempt // the last one
	isNew   bool    // it was seen with the new system
	old     string  // the system that it runs after the reboot, if that is not the new one
}

func (c *Cluster) applyImage(ctx context.Context, a plan.Action) (plan.Observed, error) {
	n, ok := c.Reach.Node(a.Step.Node)
	if !ok {
		return plan.Observed{}, fmt.Errorf("%s: the estate has no node %s", a.Step.ID, a.Step.Node)
	}
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return plan.Observed{}, err
	}
	defer api.Close()
	image, err := config.InstallerFor(c.estate, n, c.estate.Talos.Version)
	if err != nil {
		return plan.Observed{}, err
	}
	u := &upgrade{c: c, node: n, image: image, api: api, say: func(text string) { c.noteStep(a.Step.ID, text) }}
	defer c.Reach.BeginUpgradeStep()()
	return plan.Observed{Step: a.Step.ID, Status: "running", Settled: true, Spec: a.Step.Spec}, u.run(ctx)
}

// run pulls the image, empties the node, installs the image and reboots.
func (u *upgrade) run(ctx context.Context) error {
	s, err := u.c.Reach.Open(u.node)
	if err != nil {
		return err
	}
	defer s.Close()
	if outdated, err := u.look(ctx, s); err != nil || !outdated {
		return err
	}
	if err := u.afterCanaries(ctx); err != nil {
		return err
	}
	install := func() error { return nil }
	switch {
	case u.attempt.Boot != u.boot: // else an interrupted run began it, and the boot is missing
		if err = u.pull(ctx, s); err == nil {
			err = u.nameDisk(ctx, s)
		}
		install = func() error { return u.install(ctx, s) }
	case !u.attempt.Done:
		err = u.awaitInstaller(ctx, s)
	}
	if err != nil {
		return err
	}
	if err := (outage{c: u.c, node: u.node, mode: config.WithReboot, say: u.say, prepare: install,
		change:  func() error { return reboot(ctx, s, u.node.Name, u.say) },
		arrived: u.booted, lost: u.lost}).run(ctx); err != nil {
		return err
	}
	switch {
	case u.old == "":
		return u.annotate(ctx, nil)
	case u.attempt.Done && u.attempt.Image == u.image:
		return outcome.Fail(u.node.Name+" could not boot Talos "+u.c.estate.Talos.Version+" and "+outcome.WentBack, u.old,
			advice.Sayf("no other node was upgraded; %s", u.c.tryAgain(u.node.Name)))
	}
	return u.run(ctx) // what an earlier run installed was not complete, or another image
}

func (u *upgrade) look(ctx context.Context, s *reach.Session) (outdated bool, err error) {
	have, err := readRuns(ctx, s)
	if err == nil {
		u.before, _, err = kube.ReadNode(ctx, u.api, u.node.Name)
	}
	if err != nil {
		return false, outcome.CannotTell(u.node.Name+" was not upgraded", "",
			advice.Sayf("repair the node, then run `%s` again", advice.Bastide("upgrade", advice.Env))).Because(err)
	}
	u.boot = have.boot
	u.runs = have.system()
	u.attempt = attemptOn(u.before)
	return u.c.outdated(u.node, have), nil
}

// booted says why the node has not finished its boot yet. It notices if the node runs its old system for
// good.
func (u *upgrade) booted(ctx context.Context) (why string) {
	u.old = ""
	s, err := u.c.Reach.Open(u.node)
	if err != nil {
		return err.Error()
	}
	defer s.Close()
	have, failed := readRuns(ctx, s)
	g, err := health.ReadStage(ctx, s)
	switch err = errors.Join(err, failed); {
	case err != nil:
		return "not readable: " + err.Error()
	case have.boot == u.boot:
		return outcome.And("has not rebooted yet", health.Delays(ctx, s))
	case !u.c.outdated(u.node, have):
		u.isNew = true
		return ""
	case g.Name != "running":
		return outcome.And("it is "+g.String(), health.Delays(ctx, s)) // its extensions may not be listed yet
	}
	u.isNew = false
	u.old = fmt.Sprintf("it runs Talos %s, schematic %.8s", have.talos, schematicOf(have.schematic, ""))
	return ""
}

// lost says what to do about a node that does not work after its reboot. Talos returns to its old system only if its
// first process fails, or 70 minutes after a boot whose services never come up.
func (u *upgrade) lost(a health.Ailment) error {
	do := advice.Sayf("no other node was upgraded; look at this one with `%s`", u.c.throughDoor(u.node, "dmesg"))
	if u.isNew {
		do = advice.Sayf("%s, and boot its old system with `%s`: Talos does that by itself only after 70 minutes, or never",
			do, advice.Bastide("node", "rollback", advice.Env, u.node.Name))
	} else if u.old == "" {
		do = advice.Sayf("%s, or at its console if it does not answer: Talos does not return from a kernel that hangs", do)
	}
	return outcome.Fail(u.node.Name+" is not back after its upgrade to Talos "+u.c.estate.Talos.Version, a.String(),
		advice.Sayf("%s; then run `%s` again", do, advice.Bastide("upgrade", advice.Env)))
}
