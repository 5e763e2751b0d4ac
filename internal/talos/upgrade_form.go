package talos

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// Talos 1.14 reads a configuration in the form of 1.13 too, and bastide gives both forms the same digest. But Talos
// starts the programs of Kubernetes with other arguments for the newer form, so upgrade changes the form in a step of
// its own.

// upgrading says whether a graph is that of upgrade.
func upgrading(g *blueprint.Graph) bool {
	return slices.ContainsFunc(g.Steps, func(s blueprint.Step) bool { return s.Kind == blueprint.KindTalos })
}

// inOlderForm are the nodes that have to change their form, now or after their upgrade.
func (c *Cluster) inOlderForm(seen Seen) []sight {
	return slices.DeleteFunc(slices.Clone(seen.sights), func(s sight) bool {
		return c.reader != nil || !c.estate.Talos.Documents() || s.node.Frozen || s.contact.State != reach.Ours ||
			s.err != nil ||
			!config.OlderForm(s.texts.Active)
	})
}

// observeForm adds the step that changes the form to the plan of upgrade. Other commands only advise an upgrade.
func (c *Cluster) observeForm(live *plan.Live, g *blueprint.Graph, seen Seen) {
	var names []string
	for _, s := range c.inOlderForm(seen) {
		id := blueprint.ID(blueprint.KindMachine, s.node.Name)
		runs, _ := estate.MinorOf(s.runs.talos)
		switch {
		case runs.Documents && changes(*live, g, id):
			o := live.Steps[id]
			o.Detail.Note("it also gets the form of Talos 1.14, which restarts its programs of Kubernetes")
			live.Steps[id] = o
		case runs.Documents || upgrading(g):
			names = append(names, s.node.Name)
		}
	}
	switch {
	case len(names) == 0:
	case upgrading(g):
		id := g.Finish(blueprint.Form{Of: "Talos 1.14"})
		live.Steps[id] = plan.Observed{Step: id, Status: "running", Settled: true, Spec: blueprint.Form{Of: "Talos 1.13"},
			Why:    "the same settings in new documents; the programs of Kubernetes restart, on the control plane first",
			Detail: plan.Notes(some(names))}
	default:
		live.Pending = append(live.Pending,
			fmt.Sprintf("the configuration of %s has the form of Talos 1.13, so any change restarts the programs of "+
				"Kubernetes there; to change the form now, run: %s", some(names), advice.Bastide("upgrade", advice.Env)))
	}
}

// changes says whether a plan will update a step.
func changes(live plan.Live, g *blueprint.Graph, id string) bool {
	step, planned := g.Step(id)
	o, seen := live.Steps[id]
	return planned && seen && o.Broken == "" && !slices.Equal(step.Spec.Attributes(), o.Spec.Attributes())
}

// applyForm changes the control plane nodes and the first worker one at a time, and then the others.
func (c *Cluster) applyForm(ctx context.Context, a plan.Action) (plan.Observed, error) {
	defer c.notesTo(a.Step.ID)()
	var control, workers []estate.Node
	for _, s := range c.inOlderForm(c.observed) {
		if s.node.Role == estate.RoleControlPlane {
			control = append(control, s.node)
		} else {
			workers = append(workers, s.node)
		}
	}
	slices.SortStableFunc(workers, func(a, b estate.Node) int { return canaryRank(a) - canaryRank(b) })
	first := min(1, len(workers)) // a mistake costs one worker
	for _, n := range slices.Concat(control, workers[:first]) {
		if err := c.changeForm(ctx, n); err != nil {
			return plan.Observed{}, err
		}
	}
	failed := make([]error, len(workers)-first)
	reach.Each(len(failed), reach.AtOnce, func(i int) { failed[i] = c.changeForm(ctx, workers[first+i]) })
	return plan.Observed{Step: a.Step.ID, Status: "running", Settled: true, Spec: a.Step.Spec}, errors.Join(failed...)
}

// changeForm sends a node its configuration in the newer form, if it still has the older one.
func (c *Cluster) changeForm(ctx context.Context, n estate.Node) error {
	wanted, err := c.renderer.Node(n, c.Reach.At())
	if err != nil {
		return err
	}
	defer c.Reach.BeginUpgradeStep()()
	return c.changeNow(ctx, n, wanted, func(m *machineStep) bool { return config.OlderForm(m.runs) })
}

// notesTo shows what nodes do under a step of the whole cluster, until undo is called. No other step runs then.
func (c *Cluster) notesTo(step string) (undo func()) {
	note := c.Reach.Note
	c.Reach.Note = func(node, text string) { c.noteStep(step, node+": "+text) }
	return func() { c.Reach.Note = note }
}
