package probe

import (
	"context"
	"slices"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/preflight"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/offers"
)

// checkQuotas refuses paid sets for which the account has no room together. whole is the session of all these sets.
// What an earlier probe left is deleted first, and so gives its place back.
func (l *lab) checkQuotas(ctx context.Context, whole *probeSession, left *scaleway.Inventory) error {
	if len(l.Paid) == 0 {
		return nil
	}
	in := preflight.Input{Estate: whole.Estate, Cloud: whole.Cloud, API: whole.API(), Inventory: left,
		Live: plan.Live{Steps: map[string]plan.Observed{}}}
	for _, it := range left.Items {
		in.Live.Steps[it.Step] = plan.Observed{Step: it.Step, CloudID: it.CloudID, Spec: it.Spec}
	}
	for _, set := range l.Paid {
		for _, step := range l.variantFor(set).paidSteps(set) {
			if !slices.ContainsFunc(in.Plan.Actions, func(a plan.Action) bool { return a.Step.ID == step.ID }) {
				in.Plan.Actions = append(in.Plan.Actions, plan.Action{Step: step, Op: plan.Create})
			}
		}
	}
	found := slices.DeleteFunc(preflight.Run(ctx, in), func(p preflight.Precondition) bool {
		return p.Cause != problem.QuotaTooSmall && p.Cause != problem.ChecksUnfinished
	})
	for i := range found {
		found[i].Advice = found[i].Advice.And(advice.Say("a probe needs less with fewer sets in --paid"))
	}
	l.userSession.Warn(found.Warnings(false))
	return found.Err()
}

func quotaNames(ctx context.Context, l *lab) (answer, error) {
	cloud := l.private.Cloud
	all, err := cloud.Offers().Quotas(ctx)
	if err != nil {
		return answer{}, err
	}
	var missing []string
	for _, names := range [][]string{offers.AddressQuota, offers.RuleQuota, offers.StorageQuota} {
		if _, found := all.Of(string(cloud.Zone), names...); !found {
			missing = append(missing, names[0])
		}
	}
	if len(missing) > 0 {
		return wrong("none of %d quotas has a name like %q", len(all), missing)
	}
	return holds("all three are among %d quotas", len(all))
}
