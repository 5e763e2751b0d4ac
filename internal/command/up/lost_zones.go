package up

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"bastide/internal/operation"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// clearLostZones proposes to delete the old nodes of lost zones that answer again, once their successors work. No plan
// shows this beforehand, so a run with an approved plan leaves it out.
func (u *up) clearLostZones(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	zones := strings.Join(v.Estate.Scaleway.LostZones, ", ")
	if zones == "" || u.session == nil || u.Approved != "" {
		return nil, nil
	}

	unconfirmed := v.Locked && !u.clearing
	if !v.Planned.Empty() || unconfirmed {
		return nil, nil
	}

	lost := scaleway.LostZones{Cloud: v.Cloud, Inventory: v.Inventory}
	remains, err := lost.Remains(ctx)
	if err != nil {
		u.User.Notice(zones + " still does not answer")
		return nil, ctx.Err()
	}

	remains = u.keepAddresses(remains)
	if len(remains) == 0 {
		if len(v.Estate.Fenced) == 0 {
			u.User.Notice(zones + " answers again, and has no old nodes; take it out of scaleway.lostZones")
		}
		return nil, nil
	}

	mayHaveData := v.Estate.HasLocalVolumes() && slices.ContainsFunc(remains, func(it scaleway.Item) bool {
		return it.Kind == blueprint.KindMetalServer
	})
	if mayHaveData && !slices.Contains(u.DeleteData, blueprint.DataLocal) {
		u.User.Notice(advice.Sayf("the old nodes in %s are kept, because they may have local volumes; `%s` deletes them",
			zones, advice.Up("--delete-data", blueprint.DataLocal)).Text)
		return nil, nil
	}

	u.clearing = true
	p := plan.Plan{Estate: v.Estate.Name}
	for _, it := range remains {
		name := it.Name + "_" + cmp.Or(it.Zone, "old")
		p.Actions = append(p.Actions, plan.Action{
			Op:         plan.Delete,
			Disruption: plan.None,
			Reason:     "its zone was lost",
			Step:       blueprint.Step{ID: blueprint.ID(it.Kind, name), Kind: it.Kind, Name: name, Spec: it.Spec},
		})
	}

	proposal := &operation.Proposal{
		Title:    "delete the old nodes in " + zones,
		Plan:     p,
		More:     true,
		Covers:   true,
		Question: "Delete the old nodes in " + zones + "? All data on their own disks is lost for good.",
		Show:     func() { u.User.ShowPlan(v.Estate, p, nil) },
		Check:    func(context.Context) error { return scaleway.RefuseDeleting("the old nodes stay", remains) },
		Apply:    func(ctx context.Context, _ operation.Report) error { return lost.Remove(ctx, remains) },
	}
	if mayHaveData {
		proposal.Loss = "This deletes the old nodes in " + zones + ", with their local volumes"
	}
	return proposal, nil
}

// keepAddresses leaves out the public addresses, unless the user has named their class.
func (u *up) keepAddresses(remains []scaleway.Item) []scaleway.Item {
	return slices.DeleteFunc(remains, func(it scaleway.Item) bool {
		if it.Kind != blueprint.KindPublicIP || slices.Contains(u.DeleteData, blueprint.DataAddresses) {
			return false
		}

		u.session.Warn([]string{advice.Sayf("the public address %s stays in %s; while that zone is in lostZones, `%s` "+
			"releases it", it.Name, it.Zone, advice.Up("--delete-data", blueprint.DataAddresses)).Text})
		return true
	})
}
