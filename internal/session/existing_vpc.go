package session

import (
	"context"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// checkVPC refuses a changed network.vpc. If the run may create the private network, it also checks that VPC.
func (s *Session) checkVPC(ctx context.Context, v *Survey) error {
	if v.Estate.Network.VPC == "" && v.Request.Purpose == ForChange {
		return v.Inventory.RefuseDroppedVPC()
	}
	if v.Estate.Network.VPC == "" {
		return nil
	}
	if err := v.Inventory.RefuseOtherVPC(); err != nil {
		return err
	}

	_, exists := v.Live.Get(blueprint.ID(blueprint.KindPrivateNetwork, v.Estate.Name))
	mayCreate := v.Request.Purpose == ForChange || v.Request.Purpose.restores()
	if exists || !mayCreate {
		return nil
	}

	warnings, err := scaleway.CheckVPC(ctx, v.Cloud, v.Inventory)
	if err != nil {
		return err
	}

	s.Warn(warnings)
	return nil
}

// neighbourNotes says what the estate could do to the rest of an existing VPC, in the plan that joins it.
func neighbourNotes(p plan.Plan, e *estate.Estate) []string {
	joins := func(a plan.Action) bool { return a.Op == plan.Create && a.Step.Kind == blueprint.KindPrivateNetwork }
	if e.Network.VPC == "" || !slices.ContainsFunc(p.Actions, joins) {
		return nil
	}

	return []string{
		"the estate joins the VPC " + e.Network.VPC + ", and API keys apply to its whole project: if you give the " +
			"cluster these keys, storage and maintain can delete the neighbours' servers and volumes, cloud-controller " +
			"their load balancers and private networks, and backup can overwrite objects in their buckets",
		"every SSH key of the project opens the estate's bastion, which may lead to the whole VPC, and the " +
			"neighbours can reach the estate's private load balancers and its database",
	}
}
