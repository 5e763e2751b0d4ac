package ui

import (
	"slices"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// tenantsAddOn is the name of the step that has the namespaces of all tenants.
const tenantsAddOn = "tenants"

// withTenants returns the details of an action. Where tenants come or go, it says so, in place of the hidden changes of
// the policies that list them.
func withTenants(a plan.Action) plan.Lines {
	if a.Step.Kind != blueprint.KindAddOn || a.Step.Name != tenantsAddOn {
		return a.Detail
	}

	var said, rest plan.Lines
	for _, l := range a.Detail {
		switch {
		case l.Object.Kind == "Namespace" && l.Op == plan.ObjectMissing:
			said.Note("tenant " + l.Object.Name + " is added")
		case l.Object.Kind == "Namespace" && l.Op == plan.ObjectStays:
			said.Note("tenant " + l.Object.Name + " is removed; its namespace stays, with its pods and its data")
		default:
			rest.Add(l)
		}
	}
	if len(said) == 0 {
		return a.Detail
	}
	return append(said, slices.DeleteFunc(rest, func(l plan.Line) bool {
		isPolicy := strings.HasSuffix(l.Object.Kind, "AdmissionPolicy")
		return isPolicy && l.Op == plan.ObjectChanged && l.Field.From == l.Field.To
	})...)
}
