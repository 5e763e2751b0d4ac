package plan

import (
	"net/netip"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

// The load balancer gets a new control plane node when that one is a voter of etcd and Ready. A node
// that is removed leaves it before it leaves etcd. So the lists of servers change last, and this is
// only for a cluster that answers: otherwise the list may be what is wrong.

// changesOfServers are the steps that change only which control plane nodes the load balancer uses.
func (p Plan) changesOfServers(g *blueprint.Graph, live Live) []string {
	known, _ := live.Steps[blueprint.ID(blueprint.KindKubernetesNodes, g.Estate)].Spec.(blueprint.KubernetesNodes)
	if len(known.Ready) == 0 {
		return nil
	}
	var out []string
	for _, a := range p.Actions {
		if a.Step.Kind == blueprint.KindLBFrontend && a.Op != Keep {
			frontend, _ := a.Step.Spec.(blueprint.LBFrontend)
			if frontend.Closed == "" {
				return nil // it waits for its servers, and other steps for it
			}
			// That of the public endpoint waits only for its own.
			out = slices.DeleteFunc(out, func(id string) bool { return id == frontend.Backend })
		}
		want, ok := a.Step.Spec.(blueprint.LBBackend)
		have, there := live.Steps[a.Step.ID].Spec.(blueprint.LBBackend)
		stays := func(server netip.Addr) bool { return slices.Contains(want.Servers, server) }
		if ok && there && a.Op == Update && len(a.Changes) == 1 && a.Changes[0].Attribute == "servers" && slices.ContainsFunc(have.Servers, stays) {
			out = append(out, a.Step.ID)
		}
	}
	return out
}

// serveLast puts these steps after all changes of the control plane.
func (p Plan) serveLast(steps []string) {
	var first []string
	for _, a := range p.Actions {
		machine, _ := a.Step.Spec.(blueprint.Machine)
		removed, _ := a.Step.Spec.(blueprint.RemovedNode)
		if a.Op != Keep && (machine.Role == estate.RoleControlPlane || removed.Votes() || a.Step.Kind == blueprint.KindEtcdMembers ||
			a.Step.Kind == blueprint.KindKubernetesNodes) {
			first = append(first, a.Step.ID)
		}
	}
	for i, a := range p.Actions {
		if slices.Contains(steps, a.Step.ID) {
			p.Actions[i].After = first
		}
	}
}
