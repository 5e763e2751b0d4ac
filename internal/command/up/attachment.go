package up

import (
	"context"
	"slices"
	"time"

	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// reattach proposes to recreate a gateway attachment that an earlier run has left dead. It does so once.
func (u *up) reattach(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	blocked := v.Cluster != nil && len(v.Planned.Having(plan.Unknown)) > 0
	// The user confirms before the lock is taken. If this is first proposed under the lock, the user has confirmed
	// something else, and that answer must not count.
	unconfirmed := v.Locked && !u.reattaches
	if !blocked || unconfirmed || !recentlyAttached(v) {
		return nil, nil
	}
	if !balancerListens(v.Planned) || !v.Cluster.Attachment.SeemsDead(ctx) {
		return nil, nil
	}

	u.reattaches = true
	p := u.Propose("attach the gateway of "+v.Estate.Name+" again", v, plan.Plan{})
	p.Check = nil // the preflight checks cover the whole plan, which is not applied yet
	p.OtherWork = true
	p.Preface = "the bastion reaches neither a node nor the load balancer, so up first attaches the gateway to the " +
		"private network again; meanwhile the nodes cannot reach the internet"
	p.Question = "Attach the gateway again?"
	p.Apply = func(ctx context.Context, _ operation.Report) error {
		u.reattaches = false
		return v.Reattach(ctx)
	}
	return p, nil
}

// recentlyAttached reports whether the attachment is less than a week old. An older one has most likely worked.
func recentlyAttached(v *operation.Survey) bool {
	return slices.ContainsFunc(v.Inventory.Items, func(it scaleway.Item) bool {
		return it.Kind == blueprint.KindGatewayNetwork && time.Since(it.Created) < 7*24*time.Hour
	})
}

// balancerListens reports whether the API's load balancer is complete. Otherwise its silence proves nothing.
func balancerListens(p plan.Plan) bool {
	parts := []blueprint.Kind{blueprint.KindLoadBalancer, blueprint.KindLBAttachment, blueprint.KindLBFrontend}
	return !slices.ContainsFunc(p.Actions, func(a plan.Action) bool {
		return a.Op != plan.Keep && slices.Contains(parts, a.Step.Kind)
	})
}
