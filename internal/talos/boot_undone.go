package talos

import (
	"context"
	"slices"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/reach"
)

// Talos keeps its choice between the two systems of a disk in the server's firmware. A new server that starts from
// that disk lacks the choice, and may boot the other one.
const lostChoice = "a new server from old disks does that, because the choice is in the firmware"

// noteRollback adds to the note in META that the older system is wanted. A rollback does not depend on that.
func noteRollback(ctx context.Context, s *reach.Session, boot string) error {
	e, _, err := readBootEntries(ctx, s)
	if err != nil || e.Boot == "" {
		return err
	}
	e.Rollback = boot
	return noteEntries(ctx, s, e)
}

// undoneChoices names the nodes that run another system than their last upgrade or rollback chose.
func undoneChoices(c *Cluster, seen Seen) (lines []string) {
	for _, s := range seen.sights {
		e := s.runs.entries
		now := s.runs.system()
		name := s.node.Name
		switch {
		case e.Boot == "" || e.Old.is(e.New) || e.Boot == s.runs.boot || e.Rollback == s.runs.boot:
		case e.Rollback != "" && now.is(e.New):
			lines = append(lines, advice.Sayf("%s runs the system with Talos %s from which it was rolled back; %s; "+
				"to go back again, run `%s`; to keep this system, name it in the file and run `%s`, "+
				"after which a rollback needs --to", name, now.Talos, lostChoice,
				advice.Bastide("node", "rollback", advice.Env, name), c.Reach.Talosctl(name, "meta", "delete", "0x0e")).Text)
		case e.Rollback == "" && now.is(e.Old) && c.outdated(s.node, s.runs):
			lines = append(lines, advice.Sayf("%s runs the system from before its upgrade again; %s; other causes are "+
				"an interrupted installer, a failed boot and a rollback by hand; to upgrade it again, run `%s`",
				name, lostChoice, UpgradeCommand(c.estate)).Text)
		}
	}
	return lines
}

// UndoneBy asks the nodes that a plan has given a new server with old disks. One that does not answer is left to
// status.
func UndoneBy(ctx context.Context, c *Cluster, p plan.Plan) []string {
	var seen Seen
	kept := p.Having(plan.Keep)
	for _, a := range p.Having(plan.Create) {
		oldDisk := func(b plan.Action) bool { return b.Step.Kind == blueprint.KindVolume && b.Step.Node == a.Step.Node }
		if a.Step.Kind != blueprint.KindServer || !slices.ContainsFunc(kept, oldDisk) {
			continue
		}
		if have, err := asked(ctx, c, a.Step.Node, readRuns); err == nil {
			n, _ := c.Reach.Node(a.Step.Node)
			seen.sights = append(seen.sights, sight{node: n, runs: have})
		}
	}
	return undoneChoices(c, seen)
}
