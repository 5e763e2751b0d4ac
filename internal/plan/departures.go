package plan

import (
	"maps"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

// departures delete the SSH keys and credentials that left the file. A key goes when its successors open the
// bastion. Credentials go last: while their file is there, the next plan says again what the person may still know.
func departures(g *blueprint.Graph, live Live, before []Action) []Action {
	var door, rights []string
	for _, a := range before {
		if a.Step.Kind == blueprint.KindSSHKey || a.Step.Kind == blueprint.KindGateway {
			door = append(door, a.Step.ID)
		} else if a.Step.ID == blueprint.ID(blueprint.KindAddOn, estate.PeopleName) && a.Op != Keep {
			rights = append(rights, a.Step.ID)
		}
	}
	var out []Action
	for _, kind := range []blueprint.Kind{blueprint.KindSSHKey, blueprint.KindCredentials} {
		for _, id := range slices.Sorted(maps.Keys(live.Steps)) {
			o := live.Steps[id]
			if _, asked := g.Step(id); asked || o.Spec == nil || o.Spec.Kind() != kind {
				continue
			}
			a := Action{Step: blueprint.Step{ID: id, Kind: kind, Name: strings.TrimPrefix(id, blueprint.ID(kind, "")),
				Spec: o.Spec, Needs: door},
				Op: Delete, Disruption: None, Reason: "it is not in the file any more", Detail: o.Detail}
			if kind == blueprint.KindSSHKey {
				rights = append(rights, id)
			} else {
				a.After = rights
			}
			out = append(out, a)
		}
	}
	return out
}
