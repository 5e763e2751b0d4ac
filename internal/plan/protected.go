package plan

import (
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
)

// Unprotect returns the command that lifts Scaleway's protection of a server, or nil if it has none. A protected
// Instance cannot be rebooted, stopped or deleted. A protected server of Elastic Metal only cannot be deleted.
func Unprotect(server blueprint.Spec, id string) advice.Command {
	lift := func(product, zone string) advice.Command {
		return advice.Command{"scw", product, "server", "update", id, "protected=false", "zone=" + zone}
	}
	if s, is := server.(blueprint.Server); is && s.Protected {
		return lift("instance", s.Zone)
	}
	if s, is := server.(blueprint.MetalServer); is && s.Protected {
		return lift("baremetal", s.Zone)
	}
	return nil
}

// refuseProtected refuses the actions that would stop or delete a protected server. Scaleway itself would refuse only
// after the node has been drained.
func refuseProtected(live Live, actions []Action) {
	for i, a := range actions {
		if lift, verb := protectionAgainst(live, a); lift != nil {
			a.Op = Refuse
			a.Disruption = None
			a.Detail = nil
			a.Reason = "the server of " + a.Step.Node + " is protected at Scaleway, so it cannot be " + verb
			a.Remedy = advice.Sayf("if it may be %s, lift the protection with `%s`", verb, lift)
			actions[i] = a
		}
	}
}

func protectionAgainst(live Live, a Action) (lift advice.Command, verb string) {
	if a.Stops() {
		server := live.Steps[a.Step.ID]
		power, _ := live.Steps[blueprint.ID(blueprint.KindPower, a.Step.Node)].Spec.(blueprint.Power)
		if power.State != "stopped" { // one in standby has to be powered off too
			return Unprotect(server.Spec, server.CloudID), "stopped"
		}
	}
	if node, removed := a.Step.Spec.(blueprint.RemovedNode); removed && a.Op == Delete {
		for _, part := range node.Parts {
			if lift := Unprotect(part.Spec, part.CloudID); lift != nil {
				return lift, "deleted"
			}
		}
	}
	return nil, ""
}
