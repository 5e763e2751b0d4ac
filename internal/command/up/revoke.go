package up

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"bastide/internal/addons"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/team"
)

// revocation is the phase that takes rights away before all else. SSH keys need only Scaleway, and bindings only the
// Kubernetes API, so neither waits for a node or for the rest of the plan.
type revocation struct {
	converger *operation.Converger
	session   *session.Session

	tried       bool // the phase has run; the ordinary steps do what it could not
	hurried     bool // the last survey did not wait for silent nodes
	bindings    addons.StaleBindings
	bindingsErr error     // why the bindings are not known
	steps       plan.Plan // that take rights away
	people      []string  // who lose rights, and may still have them
}

// survey reads the estate. If a person loses rights, it asks each node only once.
func (r *revocation) survey(ctx context.Context, request session.Request) (*operation.Survey, error) {
	if r.session == nil || r.tried {
		return r.converger.Look(ctx, request)
	}

	quick := request
	quick.Amend = func(v *session.Survey) error {
		file := r.session.Vault()
		r.people = slices.Concat(team.Leaving(v.Estate, file), r.session.Memory.RemovedSSHKeys(file, v.Graph, v.Live))
		r.hurried = len(r.people) > 0
		if r.hurried {
			v.Request.Limits.Patience = time.Nanosecond
		}
		return request.Amend(v)
	}

	v, err := r.converger.Look(ctx, quick)
	if err != nil {
		return nil, err
	}

	r.find(ctx, v)
	if r.hurried && !r.due() && !v.Planned.Empty() { // for example, the user's last SSH key is kept
		return r.converger.Look(ctx, request)
	}
	return v, nil
}

// find collects the steps that revoke rights, and the RBAC bindings that the file no longer grants.
func (r *revocation) find(ctx context.Context, v *operation.Survey) {
	r.steps = v.Team.Revocations(v.Planned)
	r.bindings = addons.StaleBindings{}
	r.bindingsErr = nil

	mayDiffer := r.hurried || slices.ContainsFunc(v.Planned.Actions, func(a plan.Action) bool {
		binds := a.Step.Name == estate.PeopleName || a.Step.Name == estate.TenantsName
		return binds && a.Step.Kind == blueprint.KindAddOn && a.Op != plan.Keep
	})
	if !mayDiffer {
		return
	}

	hasCluster := v.Cluster != nil && v.Inventory.HasServers() && !operation.Begins(v.Planned)
	if !hasCluster {
		return
	}

	r.bindings, r.bindingsErr = readStaleBindings(ctx, v)
	r.people = append(r.people, r.bindings.People...)
}

// readStaleBindings asks Kubernetes for the bindings to revoke. A lack of access is reported before any other error.
func readStaleBindings(ctx context.Context, v *operation.Survey) (addons.StaleBindings, error) {
	accessErr := cmp.Or(v.NoAccess, v.Shut)
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return addons.StaleBindings{}, cmp.Or(accessErr, err)
	}
	defer api.Close()

	if accessErr != nil {
		return addons.StaleBindings{}, accessErr
	}
	return addons.FindStaleBindings(ctx, api, v.Estate)
}

// due reports whether there are rights to revoke, and the phase has not run yet.
func (r *revocation) due() bool {
	hasWork := !r.steps.Empty() || len(r.bindings.People) > 0
	return !r.tried && hasWork
}

func (r *revocation) names() string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(r.people))), ", ")
}

func (r *revocation) propose(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	if !r.due() {
		return nil, nil
	}
	if v.NoAccess != nil || v.Shut != nil { // the bindings are behind the door
		if p, err := r.converger.RepairAccess(ctx, v); p != nil || err != nil {
			return p, err
		}
	}

	p := r.converger.Propose("take rights away from "+r.names(), v, r.steps)
	p.Check = nil // the preflight checks cover the whole plan, which is not applied yet
	p.OtherWork = true
	p.Question = "Take rights away from " + r.names() + " first?"
	p.Apply = func(ctx context.Context, report operation.Report) error { return r.apply(ctx, v, report) }
	return p, nil
}

func (r *revocation) apply(ctx context.Context, v *operation.Survey, report operation.Report) error {
	r.tried = true
	if err := r.session.BeforeChange(ctx); err != nil {
		return err
	}
	if err := v.Team.Record(ctx, r.steps, team.OnlyKeys); err != nil {
		return err
	}

	steps := r.steps
	revokeErr := cmp.Or(r.revokeBindings(ctx, v), r.bindingsErr)
	if revokeErr != nil { // the rest of the plan may be what brings Kubernetes back
		r.session.Notice("could not take away rights in Kubernetes yet: " + revokeErr.Error())
		// A person's file is kept until their bindings are deleted, so that the next run begins here again.
		steps = steps.Only(func(a plan.Action) bool { return a.Step.Kind != blueprint.KindCredentials })
	}

	if err := r.converger.Apply(ctx, v, steps, report); err != nil {
		return err
	}
	if revokeErr == nil {
		r.people = v.Team.Unremoved()
	}

	if !team.Rekeys(steps) {
		return nil
	}

	copies, err := r.converger.Target.Copies(ctx) // now, because a dead node may block the rest of the run
	if err != nil {
		return err
	}
	return copies.Keep(ctx)
}

func (r *revocation) revokeBindings(ctx context.Context, v *operation.Survey) error {
	if len(r.bindings.People) == 0 {
		return nil
	}

	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()

	return r.bindings.Revoke(ctx, api)
}

// warn names who still has access after a run that failed.
func (r *revocation) warn() {
	if r.session == nil {
		return
	}

	if r.converger.Last == nil { // the run could not even read the estate
		r.people = append(r.people, team.Leaving(r.session.Estate, r.session.Vault())...)
	}
	if len(r.people) > 0 {
		r.session.Notice(advice.Sayf("these might still have access that the file revokes: %s; fix the error, "+
			"and run `%s` again", r.names(), advice.Up()).Text)
	}
}
