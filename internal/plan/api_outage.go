package plan

import (
	"slices"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

// addOnsAfterOutage makes add-ons wait for the reboot of the only control plane node, during which the Kubernetes API
// is down. The add-ons that a node needs to become ready do not wait, because the reboot might wait for them. Neither
// does the one that revokes access, because a failed reboot must not prevent that.
func (p Plan) addOnsAfterOutage() {
	reboots := p.rebootsOfOnlyControlPlaneNode()
	if len(reboots) == 0 {
		return
	}

	nodes := blueprint.ID(blueprint.KindKubernetesNodes, p.Estate)
	for i, a := range p.Actions {
		needsReadyNodes := a.Step.Kind == blueprint.KindAddOn && slices.Contains(a.Step.Needs, nodes)
		if needsReadyNodes && a.Op != Keep && a.Step.Name != estate.PeopleName {
			p.Actions[i].After = slices.Concat(a.After, reboots)
		}
	}
}

// nameAPIOutage tells the summary that the Kubernetes API stops with the only control plane node.
func (p Plan) nameAPIOutage(g *blueprint.Graph) {
	if g.Voters() != 1 {
		return
	}

	for i, a := range p.Actions {
		if a.Step.Turns.Role == estate.RoleControlPlane && a.Drains() {
			p.Actions[i].Losses = slices.Concat(a.Losses, Outage("the Kubernetes API of", []string{p.Estate}).Losses)
		}
	}
}

// rebootsOfOnlyControlPlaneNode returns the steps that reboot a control plane of one node. It omits Talos upgrades,
// which come after the add-ons.
func (p Plan) rebootsOfOnlyControlPlaneNode() (reboots []string) {
	nodes := 0
	for _, a := range p.Actions {
		if a.Step.Turns.Role != estate.RoleControlPlane {
			continue
		}

		isMachine := a.Step.Kind == blueprint.KindMachine
		if isMachine {
			nodes++
		}
		if a.Drains() && (isMachine || a.Stops()) {
			reboots = append(reboots, a.Step.ID)
		}
	}

	if nodes != 1 {
		return nil
	}
	return reboots
}
