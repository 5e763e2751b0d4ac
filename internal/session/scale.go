package session

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"bastide/internal/blueprint"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway"
	"bastide/internal/talos/config"
)

// Scale is what the cluster autoscaler asks for. If it asks for nothing, a killed run is finished.
type Scale struct {
	Pool   string
	Add    int
	Remove []string // provider IDs: a name may belong to another server by now
}

// extras are the autoscaler's nodes that the estate has after this run: those with a server, and those that the
// run adds or replaces. Nothing else stores them.
func (s *Session) extras(inv *scaleway.Inventory) []string {
	var out []string
	want := s.config.Scale
	for _, n := range s.Estate.ExtraNodes() {
		server, parts := inv.Node(n.Name)
		switch {
		case slices.Contains(want.Remove, config.ProviderID(n, server)) && inv.Autoscaled(n.Name):
		case server != "", parts && slices.Contains(s.replacing, n.Name):
			out = append(out, n.Name)
		case !parts && n.Pool == want.Pool && want.Add > 0: // a new server cannot read the encrypted disk of an old one
			out = append(out, n.Name)
			want.Add--
		}
	}
	return out
}

// ProviderIDs are those of the servers that the autoscaler may delete, by the name of the node.
func (s *Session) ProviderIDs(ctx context.Context) (map[string]string, error) {
	inv, g, err := s.read(ctx)
	if err != nil {
		return nil, err
	}
	ids := config.InstancesOf(s.Estate, inv.Live(g))
	maps.DeleteFunc(ids, func(node, _ string) bool { return !inv.Autoscaled(node) })
	return ids, nil
}

// PlanScale plans what the autoscaler asked for. It also deletes what is left of its nodes without a server.
func (s *Session) PlanScale(v *Survey) (plan.Plan, error) {
	if err := s.Reachable(v); err != nil {
		return plan.Plan{}, err
	}
	whole, want := v.Plan(), s.config.Scale
	var join, remove []string
	for _, n := range s.Estate.ExtraNodes() {
		switch server, _ := v.Inventory.Node(n.Name); {
		case !slices.Contains(s.Estate.Extras, n.Name):
			remove = append(remove, n.Name)
		case slices.Contains(want.Remove, config.ProviderID(n, server)):
			return plan.Plan{}, outcome.Refuse(n.Name+" was not removed", "an up with a higher count took it from the autoscaler", "get the newest version of the file")
		case server == "", want.Pool == "" && whole.Unfinished(n.Name):
			join = append(join, n.Name)
		}
	}
	p := whole.Scaling(join, remove)
	if want.Add > 0 && p.Empty() {
		return p, outcome.Refuse("no node was added", "the pool "+want.Pool+" is full", "raise its maxCount")
	}
	if len(join) == 0 && p.Empty() {
		return p, nil
	}
	if nodes := v.Live.Steps[blueprint.ID(blueprint.KindKubernetesNodes, s.Estate.Name)]; !nodes.Settled {
		return p, outcome.CannotTell("no node was added or removed", "the Kubernetes API does not answer", "see bastide status "+s.config.Path)
	}
	if len(join) > 0 {
		return p, s.applied(whole)
	}
	return p, nil
}

// applied refuses a file that the running nodes do not have: it may be outdated, or nobody has approved it yet.
func (s *Session) applied(p plan.Plan) error {
	for _, a := range slices.Concat(p.Having(plan.Update), p.Having(plan.Refuse)) {
		if a.Step.Kind == blueprint.KindMachine || a.Step.Kind == blueprint.KindServer {
			return outcome.Refuse("no node was added: "+a.Step.Node+" differs from the file", "a new node would get settings that nobody has applied yet",
				"get the newest version of the file, or apply this one with bastide up "+s.config.Path)
		}
	}
	return nil
}

// Scale carries such a plan out.
func (s *Session) Scale(ctx context.Context, v *Survey, p plan.Plan, report func(run.Event)) error {
	if err := s.Begin(ctx, v, p, report); err != nil {
		return err
	}
	return s.announce(ctx, v)
}

// Unstarted are the provider IDs of the servers that a failed run created and could not start.
func (s *Session) Unstarted(v *Survey) (ids []string) {
	for node, id := range config.InstancesOf(s.Estate, v.now()) {
		_, old := v.Live.Get(blueprint.ID(blueprint.KindServer, node))
		if _, runs := v.now().Get(blueprint.ID(blueprint.KindPower, node)); !old && !runs {
			ids = append(ids, id)
		}
	}
	return ids
}

// explainExtras corrects the reason why the rest of a node is deleted, if the autoscaler owned it.
func (s *Session) explainExtras(v *Survey) {
	for _, n := range s.Estate.ExtraNodes() {
		if o, left := v.Live.Get(blueprint.ID(blueprint.KindRemovedNode, n.Name)); left {
			o.Why = "this node of the autoscaler has no server; up deletes the rest of it"
			v.Live.Steps[o.Step] = o
		}
	}
}

// autoscaled says by how much each pool can still grow, because prices count only the nodes that exist.
func autoscaled(e *estate.Estate) []string {
	var out []string
	for _, p := range e.Pools {
		if p.Autoscaled() {
			out = append(out, fmt.Sprintf("bastide autoscale may grow the pool %s to %d nodes; the price is for the present number", p.Name, p.MaxCount))
		}
	}
	return out
}
