package plan

import (
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

// addConsequences marks the changes at Scaleway that disrupt nothing by themselves, and yet are not harmless.
func (p *Plan) addConsequences() {
	for i := range p.Actions {
		a := &p.Actions[i]
		if output := p.replacedAddress(*a); output != "" {
			a.Detail = slices.Concat(a.Detail, Lines{{Op: NewAddress, Related: output, Effects: Readdresses}})
			note := output + " changes in this run; afterwards, give the new address to everyone who relies on the old one"
			if !slices.Contains(p.Pending, note) {
				p.Pending = append(slices.Clip(p.Pending), note)
			}
		}
		if a.Op == Update && a.Step.Kind == blueprint.KindBucket && slices.ContainsFunc(a.Changes, addsLifecycleRule) {
			a.Detail = slices.Concat(a.Detail, Lines{{Op: NewExpiry, Effects: Unforeseen}})
		}
	}
}

// replacedAddress names the output that changes if an action buys an address for something that has had one.
func (p *Plan) replacedAddress(a Action) (output string) {
	exists := func(kind blueprint.Kind, name string) bool {
		return slices.ContainsFunc(p.Actions, func(other Action) bool {
			return other.Step.Kind == kind && other.Op != Create && (name == "" || other.Step.Name == name)
		})
	}
	switch {
	case a.Op != Create:
	case a.Step.Kind == blueprint.KindGatewayIP && exists(blueprint.KindPower, ""),
		a.Step.Kind == blueprint.KindPublicIP && exists(blueprint.KindVolume, a.Step.Node):
		return "network.outgoingAddresses"
	case a.Step.Kind == blueprint.KindEdgeIP && exists(blueprint.KindAddOn, estate.EdgeName):
		return "edge.addresses"
	}
	return ""
}

func addsLifecycleRule(c Change) bool {
	const between = "; "
	isNew := func(rule string) bool { return !slices.Contains(strings.Split(c.Have, between), rule) }
	return c.Attribute == "lifecycle" && c.Want != "" && slices.ContainsFunc(strings.Split(c.Want, between), isNew)
}
