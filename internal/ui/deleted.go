package ui

import (
	"cmp"
	"slices"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// nouns are the plain words for kinds. Any other kind reads well with spaces for its dashes.
var nouns = map[blueprint.Kind]string{
	blueprint.KindVPC:             "VPC",
	blueprint.KindSSHKey:          "SSH key",
	blueprint.KindAddress:         "private address",
	blueprint.KindGatewayIP:       "public address",
	blueprint.KindPublicIP:        "public address",
	blueprint.KindEdgeIP:          "public address",
	blueprint.KindSnapshot:        "Talos image",
	blueprint.KindClusterBalancer: "load balancer",
	blueprint.KindDNSRecord:       "DNS record",
}

func nounOf(kind blueprint.Kind) string {
	return cmp.Or(nouns[kind], strings.ReplaceAll(string(kind), "-", " "))
}

// deletedResources describes resources without data, which are among all that a plan deletes. A few get their names,
// and so does each DNS record, because people reach a host by it. The rest is counted.
func deletedResources(resources, all []plan.Action) (texts []string) {
	resources = slices.DeleteFunc(slices.Clone(resources), func(a plan.Action) bool { return goesWithAnother(a, all) })
	slices.SortStableFunc(resources, func(a, b plan.Action) int { return strings.Compare(a.Step.ID, b.Step.ID) })
	var counted []string
	for _, a := range resources {
		if len(resources) <= mostNamed || a.Step.Kind == blueprint.KindDNSRecord {
			texts = append(texts, nounOf(a.Step.Kind)+" "+a.Step.Name)
		} else {
			counted = append(counted, nounOf(a.Step.Kind))
		}
	}
	if len(counted) > 0 {
		texts = append(texts, tally(counted))
	}
	return texts
}

// goesWithAnother reports whether a step is a mere part of something else that the plan deletes.
func goesWithAnother(a plan.Action, all []plan.Action) bool {
	if a.Step.Kind == blueprint.KindCleanup { // the plan also lists what the cluster deletes in this step
		return len(all) > 1
	}
	whole := cmp.Or(a.Step.Kind.Facts().PartOf, partOf[a.Step.Kind])
	if a.Step.Kind == blueprint.KindAddress && deletesKind(all, blueprint.KindServer) {
		return true
	}
	return whole != "" && deletesKind(all, whole)
}

func deletesKind(all []plan.Action, kind blueprint.Kind) bool {
	return slices.ContainsFunc(all, func(a plan.Action) bool { return a.Step.Kind == kind })
}
