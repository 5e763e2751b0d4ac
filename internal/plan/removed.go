package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
)

// removals delete the nodes that left the file: after all else, so that there is capacity for
// their pods, and one at a time in each pool, the highest number first.
func removals(g *blueprint.Graph, live Live, others []string) []Action {
	var gone []blueprint.RemovedNode
	for _, o := range live.Steps {
		if n, ok := o.Spec.(blueprint.RemovedNode); ok {
			gone = append(gone, n)
		}
	}
	slices.SortFunc(gone, func(a, b blueprint.RemovedNode) int {
		if a.Pool != b.Pool {
			return strings.Compare(a.Pool, b.Pool)
		}
		return b.Index - a.Index
	})
	if len(gone) == 0 {
		return nil
	}
	last := g.Ends()
	var out []Action
	for i, n := range gone {
		id := blueprint.ID(blueprint.KindRemovedNode, n.Node)
		s := blueprint.Step{ID: id, Kind: blueprint.KindRemovedNode, Name: n.Node, Node: n.Node, Spec: n, Needs: slices.Clone(last)}
		for j := i - 1; j >= 0 && gone[j].Pool == n.Pool; j-- {
			s.Needs = append(s.Needs, out[j].Step.ID)
			if !live.Steps[out[j].Step.ID].Dead { // that one waits for those before it
				break
			}
		}
		a := removal(s, n, live.Steps[id])
		a.After = others
		if live.Steps[id].Dead { // it goes at once, because other steps may wait for the pods that it holds
			a.Step.Needs, a.After = nil, nil
		}
		if n.Votes() && n.Runs() && a.Op == Delete && g.Voters() < fewestVoters {
			a.Op, a.Disruption, a.Reason = Refuse, None, fmt.Sprintf("with fewer than %d control plane nodes, etcd could not lose any", fewestVoters)
			a.Remedy = advice.Sayf("write controlPlane.count: %d, or keep the present number", fewestVoters)
		}
		if why := live.Unreachable[id]; why != "" {
			a.Op, a.Disruption, a.Reason = Unknown, None, why
		}
		out = append(out, a)
	}
	refuseProtected(live, out)
	return out
}

// fewestVoters is to how few control plane nodes bastide reduces an estate: etcd can lose one of them.
const fewestVoters = 3

// removedAddOns deletes add-ons that left the file.
func removedAddOns(g *blueprint.Graph, live Live) []Action {
	var out []Action
	for _, id := range slices.Sorted(maps.Keys(live.Steps)) {
		o := live.Steps[id]
		if _, asked := g.Step(id); asked || o.Spec == nil || o.Spec.Kind() != blueprint.KindAddOn {
			continue
		}
		s := blueprint.Step{ID: id, Kind: blueprint.KindAddOn, Name: strings.TrimPrefix(id, blueprint.ID(blueprint.KindAddOn, "")), Spec: o.Spec,
			Needs: []string{blueprint.ID(blueprint.KindKubernetesNodes, g.Estate)}}
		a := Action{Step: s, Op: Delete, Disruption: cmp.Or(o.Cost, None), Reason: "it is not in the file any more",
			Detail: o.Detail}
		if o.Broken != "" {
			a.Op, a.Disruption, a.Reason, a.Remedy = Refuse, None, o.Broken, o.Remedy
		}
		out = append(out, a)
	}
	return out
}

func removal(s blueprint.Step, n blueprint.RemovedNode, o Observed) Action {
	a := Action{Step: s, Op: Delete, Disruption: None, Detail: slices.Clone(o.Detail),
		Reason: cmp.Or(o.Why, "it is not in the file any more; up deletes the rest of it")}
	if o.Broken != "" {
		a.Op, a.Reason, a.Remedy = Refuse, o.Broken, o.Remedy
		return a
	}
	if n.Runs() {
		a.Disruption, a.Reason = Drain, cmp.Or(o.Why, "it is not in the file any more")
	}
	var disks []string
	for _, p := range n.Parts {
		switch v := p.Spec.(type) {
		case blueprint.Volume:
			disks = append(disks, fmt.Sprintf("%s (%s)", p.Name, v.Size))
		case blueprint.MetalServer:
			disks = append(disks, "all disks of "+p.Name)
			switch v.Billing {
			case blueprint.Monthly:
				a.Detail.Note(
					"it is billed by the month: the current month is due in full, and its fee is not refunded")
			case "": // Scaleway has retired its offer
				a.Detail.Note(
					"its billing is unknown: if it is monthly, the current month is due in full")
			}
		}
	}
	if len(disks) > 0 {
		slices.Sort(disks)
		a.Detail = append(Notes("deleted with all its data: "+strings.Join(disks, ", ")), a.Detail...)
	}
	return a
}

// Losing names the nodes whose disks a plan deletes or writes again.
func (p Plan) Losing() []string {
	var out []string
	for _, a := range p.Actions {
		n, gone := a.Step.Spec.(blueprint.RemovedNode)
		renewed := a.Op == Create && a.Step.Kind == blueprint.KindMetalDisk && a.Disruption != None
		if gone && a.Op == Delete && (n.Has(blueprint.KindVolume) || n.Has(blueprint.KindMetalServer)) || renewed {
			out = append(out, a.Step.Node)
		}
	}
	return out
}

// LostDisks says which of its disks a node of Losing loses.
func (p Plan) LostDisks(node string) string {
	if slices.ContainsFunc(p.Actions, func(a Action) bool { return a.Step.Node == node && a.KeepsOtherDisks }) {
		return "the system disk"
	}
	return "the disks"
}
