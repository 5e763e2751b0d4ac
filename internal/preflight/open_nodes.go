package preflight

import (
	"context"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// checkOpenNodes refuses a new node that strangers could reach before it has a configuration. Only up does that: a
// repair or a restore must not depend on a change of the file.
func checkOpenNodes(_ context.Context, in Input) List {
	if !in.RefusesOpenNodes {
		return nil
	}

	var nodes []string
	for _, a := range in.Plan.Having(plan.Create) {
		bootDisk := a.Step.Kind == blueprint.KindVolume && a.Step.Name == a.Step.Node
		if a.Step.Kind == blueprint.KindMetalDisk || (bootDisk && in.Estate.Public()) {
			nodes = append(nodes, a.Step.Node)
		}
	}
	ranges := in.Estate.Admin.WorldRanges()
	if len(nodes) == 0 || len(ranges) == 0 {
		return nil
	}

	do := "list only the addresses that you use in admin.cidrs, and remove admin.openToTheWorld"
	if !in.Estate.HasMetal() {
		do += "; if you have no fixed address, replace both with admin.admitCaller and admin.talosApi: onDemand"
	}
	return refuse("strangers from "+strings.Join(ranges, " and ")+" could configure "+strings.Join(nodes, ", "),
		"a new node needs no login, so a stranger could take it over first, and then receive the cluster's keys", do)
}
