package addons

import (
	"slices"

	"bastide/internal/estate"
	"bastide/internal/estate/cilium"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// noteServiceOutage tells the summary if pods stop balancing Services in their sockets. A restarted agent switches that
// off at once, and only then loads the programs that do it for each pod.
func noteServiceOutage(out *plan.Live) {
	step := out.Steps[blueprint.ID(blueprint.KindAddOn, estate.CiliumName)]
	leavesSockets := func(l plan.Line) bool {
		return l.Field.Path == "data."+cilium.HostSocketsOnly && l.Field.To == `"true"`
	}
	if !slices.ContainsFunc(step.Detail.Of(plan.ObjectChanged), leavesSockets) {
		return
	}

	outage := plan.Outage("while Cilium restarts on their node, new connections of pods to", []string{"Services and DNS"})
	step.Losses = slices.Concat(step.Losses, outage.Losses)
	out.Steps[step.Step] = step
}
