package maintain

import (
	"context"
	"slices"
	"strings"
	"time"

	"bastide/internal/command/maintain/round"
	"bastide/internal/command/upgrade"
	"bastide/internal/kube"
	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// forReadmission is how long after an attempt at an upgrade the nodes that are out of service count as left by it.
const forReadmission = 24 * time.Hour

// readmit gives pods and traffic back to the nodes that an interrupted upgrade has left without them. Otherwise the
// estate is not healthy, and no later window can finish the upgrade.
func readmit(ctx context.Context, r *round.Round) error {
	if r.May.Window == nil || r.Busy || len(readmissionOf(r.Status.Survey)) == 0 {
		return nil
	}
	if !lag(r).Any() || !r.May.Window.Open(r.Now) {
		history, _, err := readHistory(ctx, r)
		if err != nil || r.Now.Sub(history.Tried) > forReadmission {
			return err
		}
	}
	const what = "return nodes to service after an interrupted run"
	propose := func(_ context.Context, v *session.Survey) (*operation.Proposal, error) {
		steps := readmissionOf(v)
		if len(steps) == 0 {
			return nil, round.ErrNothing
		}
		p := v.Plan().Only(func(a plan.Action) bool { return slices.Contains(steps, a.Step.ID) })
		return &operation.Proposal{Title: what, Plan: p, Apply: func(ctx context.Context, report operation.Report) error {
			return r.Apply(ctx, &operation.Survey{Survey: v}, p, report)
		}}, nil
	}
	_, err := r.Act(ctx, round.ChangeNodes, what, func(ctx context.Context) error {
		return operation.Run(ctx, r.Env, r.User, r.Look, propose)
	})
	return err
}

func readmissionOf(v *session.Survey) []string {
	if v.Cluster == nil || v.NoAccess != nil || v.WrongCluster != nil || len(v.Cluster.Lag().Others) > 0 {
		return nil
	}
	var stranded []string
	for _, n := range v.Estate.Nodes() {
		seen := v.Cluster.Vitals(n.Name)
		if !seen.Answers || seen.Node == nil {
			return nil
		}
		if v.Cluster.Edge.Stranded(kube.NodeOf(*seen.Node)) {
			stranded = append(stranded, n.Name)
		}
	}
	return readmission(v.PlanBesideBrokenApplications(), stranded)
}

// readmission returns the steps that put nodes back into service. It returns none if the plan has more than those and
// the upgrade, because they may then follow from a change of the file. stranded are the nodes that bastide has taken
// out of the edge's load balancer.
func readmission(p plan.Plan, stranded []string) (steps []string) {
	for _, a := range p.Actions {
		other := func(c plan.Change) bool { return !readmits(a.Step, c, stranded) }
		switch {
		case a.Op == plan.Keep || a.Op == plan.Wait || upgrade.OfVersions(a):
		case a.Op == plan.Update && len(a.Changes) > 0 && !a.Drains() && !slices.ContainsFunc(a.Changes, other):
			steps = append(steps, a.Step.ID)
		default:
			return nil
		}
	}
	return steps
}

func readmits(step blueprint.Step, c plan.Change, stranded []string) bool {
	hasOnly := func(allowed []string) bool {
		return !slices.ContainsFunc(strings.Fields(c.Have), func(s string) bool { return !slices.Contains(allowed, s) })
	}
	switch {
	case step.Kind == blueprint.KindKubernetesNodes:
		return c.Attribute == "cordoned" || (c.Attribute == blueprint.RelabelAttribute && hasOnly(stranded))
	case step.Kind == blueprint.KindLBBackend && c.Attribute == "servers",
		len(step.EdgeNodes()) > 0 && c.Attribute == "values":
		return hasOnly(strings.Fields(c.Want))
	}
	return false
}
