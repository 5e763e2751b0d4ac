package up

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/poll/once"
	"bastide/internal/preflight"
	"bastide/internal/secrets"
	"bastide/internal/session"
	"bastide/internal/session/member"
)

// Plan shows what up would do, and returns the error with which up would exit. base is the optional path of an earlier
// version of the environment, for a reader. Plan uses only the options that decide what up refuses or deletes.
func Plan(ctx context.Context, e operation.Env, base string, o Options) (plan.Plan, error) {
	if err := e.Estate.RefuseUnmentioned(); err != nil {
		return plan.Plan{}, err
	}
	outdated := once.Go(ctx, func(ctx context.Context) error { return secrets.RefuseBehind(ctx, e.Session) })
	defer outdated.Stop()
	e.AllowsNewBucket = deletesBuckets(o.DeleteData)
	warnings := deferWarnings(&e)
	defer warnings.release()

	planning := planner{Options: o, session: e.Session, look: e.Look, onlyPlans: true}
	v, _, err := planning.survey(ctx, session.Request{Amend: withBase(e.Session, base), Warn: warnings.add})
	if err != nil {
		return plan.Plan{}, err
	}

	v.SkipChecks = o.SkipChecks
	found := e.Obstacles(ctx, v, v.Planned)
	v.Planned.Problems = found.Printed()
	refusal := found.PlanErr()
	if len(o.AddOns) == 0 {
		v.Planned.Upgrade = planUpgrade(ctx, e, v)
	}
	for _, w := range e.Estate.Warnings() {
		v.Planned.Warnings = append(v.Planned.Warnings, "warning: "+w.Error())
	}

	ofWhole := errors.Join(v.RefuseToApply(), refuseToBegin(ctx, e, v, o))
	if v.Reader == nil {
		ofWhole = errors.Join(ofWhole, outdated.Wait())
	}
	if told, refused := errors.AsType[*outcome.Error](errors.Join(refusal, ofWhole)); refused {
		v.Planned.Refusal = told.What
	}
	if isInterrupted(ctx) { // the interrupted checks would look like obstacles
		return plan.Plan{}, ctx.Err()
	}
	e.Show(v)
	e.Warn(found.Warnings(refusal == nil))

	refusal = errors.Join(refusal, ofWhole)
	return v.Planned, planError(v, refusal)
}

func isInterrupted(ctx context.Context) bool { return errors.Is(ctx.Err(), context.Canceled) }

// planError chooses the error of a plan from the refusal of its checks, which can be nil, and what blocks its steps.
func planError(v *operation.Survey, refusal error) error {
	p := v.Planned
	if v.UsesPublicAPI() && v.Inventory.HasServers() && v.Cluster.View().Err != nil {
		return cmp.Or(refusal, v.WrongCluster, operation.ControlPlaneBlocks(v), member.NoAnswer(v.Cluster.View().Err))
	}
	if len(p.Having(plan.Unknown)) == 0 {
		return errors.Join(refusal, cmp.Or(operation.ControlPlaneBlocks(v), run.Blocked(p)))
	}

	// If access needs a repair by hand, say that before what depends on it.
	repairErr := run.Blocked(operation.AccessRepair(p))
	return cmp.Or(refusal, repairErr, v.NoAccess, operation.ControlPlaneBlocks(v), run.Blocked(p))
}

// refuseToBegin returns the refusals that come before the checks of a plan.
func refuseToBegin(ctx context.Context, e operation.Env, v *operation.Survey, o Options) error {
	c := &operation.Converger{Target: e, NewCluster: o.NewCluster}
	err := c.RefuseEmptyCluster(ctx, v)
	if err != nil && !errors.Is(err, operation.ErrEmptyCluster) && !isInterrupted(ctx) {
		e.Warn(preflight.From(err).Warnings(true))
		err = nil // the API key for plans needs no access to the bucket
	}
	return cmp.Or(operation.RefuseExpired(v), err)
}

// planUpgrade returns what upgrade would do after up, or nil if the file asks for no upgrade. A failure is only a
// warning, because up does not depend on it.
func planUpgrade(ctx context.Context, e operation.Env, before *operation.Survey) *plan.Plan {
	if before.Cluster == nil || before.NoAccess != nil {
		return nil
	}
	if !before.UpgradeWaits() && !before.Cluster.NeedsUpgrade() {
		return nil
	}

	v, err := e.Look(ctx, session.Request{Upgrade: true, Amend: before.Request.Amend,
		Warn: before.Request.Warn, Broken: &session.BrokenApplications{}})
	if err != nil {
		e.Warn([]string{"warning: the upgrade is not shown: " + strings.Join(strings.Fields(err.Error()), " ")})
		return nil
	}

	p := v.Planned.After(before.Planned)
	if p.Empty() {
		return nil
	}

	if v.Reader != nil {
		p.Notes = []string{"only an admin's plan makes the checks before an upgrade"}
		return &p
	}

	err = v.Cluster.Upgradable(ctx, p, before.SkipChecks)
	if refusal, ok := errors.AsType[*outcome.Error](err); ok {
		p.Notes = []string{"upgrade refuses until this is corrected, or its check is skipped: " + refusal.Why}
	}
	return &p
}
