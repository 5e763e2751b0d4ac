package live

import (
	"context"
	"reflect"
	"strings"

	"bastide/internal/addons"
	"bastide/internal/command/restore"
	"bastide/internal/command/restore/namespace"
	"bastide/internal/operation"
	"bastide/internal/plan/blueprint"
)

// Namespace creates the missing objects of one namespace. It contacts only the ready nodes of local volumes, so a dead
// worker does not delay it.
func Namespace(ctx context.Context, e operation.Env, o Options) (none namespace.Restored, err error) {
	source := namespaceSource{o, restore.Snapshots{Env: e}}
	if err := source.check(); err != nil {
		return none, err
	}
	given := source.Options // before the search for the data changes them

	record, err := source.openRecord(ctx)
	if err != nil {
		return none, err
	}

	v, err := e.LocateAndConnect(ctx)
	if err != nil {
		return none, err
	}

	volumes := restore.NewClaimVolumes(v.Cloud, e.Warn)
	r := namespace.Restore{Estate: e.Estate.Name, Volumes: volumes, Partial: source.Partial, FromPoint: source.Point != "",
		Named: source.Named(), DiskGone: restore.DiskGone(v)}
	r.Lost = func(ctx context.Context, handle string) (bool, error) {
		return v.Cloud.Deleted(ctx, v.Inventory, blueprint.KindClusterVolume, handle)
	}
	if r.API, err = v.Cluster.Reach.Kubernetes(); err != nil {
		return none, err
	}
	defer r.API.Close()

	if r.Content, err = source.contentFor(ctx, r.API, record.Namespace(o.Namespace)); err != nil {
		return none, err
	}

	tenant, err := addons.ConfinementOf(ctx, e.Estate, r.API, r.Content.Namespace())
	if err != nil {
		return none, err
	}
	if tenant != nil {
		r.Tenant = tenant
	}

	r.Newest = source.wantsNewest(record.Namespace(o.Namespace))
	if err := source.claims(ctx, v, &r, volumes); err != nil {
		return none, err
	}

	run := &namespaceRun{partRestore: partRestore{env: e, api: r.API, entry: source.entry(r)}, place: v.Graph.Place}
	run.recorded = restore.IsRecorded(record.Namespace(o.Namespace), run.entry)
	if err := operation.Run(ctx, e, e.User, whileUnfinished(e, given, r.Look), run.ask); err != nil {
		return run.done, err
	}

	run.done.GitOps = run.git.ReadBack(ctx, r.API)
	return run.done, nil
}

// namespaceRun asks for the restore of a namespace, and carries it out.
type namespaceRun struct {
	partRestore
	place blueprint.Place
	done  namespace.Restored
}

// ask returns the proposal for the restore, with its confirmation prompt.
func (r *namespaceRun) ask(ctx context.Context, s *namespace.Survey) (_ *operation.Proposal, err error) {
	p := s.Plan(r.place)
	r.done = s.Result()
	if p.Empty() {
		r.env.Warn(p.Notes)
		return r.proposeClosing(ctx), s.Check(ctx)
	}

	if r.git, err = s.Git(ctx); err != nil {
		return nil, err
	}

	r.apply = s.Apply
	r.skipped = s.Skipped()
	r.outdated = func(ctx context.Context) (bool, error) {
		now, err := s.Look(ctx)
		if err != nil {
			return false, err
		}
		return !reflect.DeepEqual(now.Plan(r.place).Actions, p.Actions), nil
	}
	r.readBack = func(ctx context.Context) ([]string, error) {
		r.done = s.ReadBack(ctx)
		if !s.FromPoint {
			return nil, nil
		}
		return s.ClaimsFromPoint(), nil
	}

	proposal := r.propose(p)
	proposal.Check = s.Check
	proposal.Show = func() { r.env.User.ShowPlan(r.env.Estate, p, nil) }
	proposal.Preface = strings.Join(r.git.Question(nil), ".\n")
	proposal.Question = "Restore the namespace " + r.done.Namespace + "?"
	return proposal, nil
}

// NamespaceYAML reads the objects of one namespace from an etcd snapshot. It needs no cluster.
func NamespaceYAML(ctx context.Context, e operation.Env, o Options, showSecrets bool) (string, error) {
	source := namespaceSource{o, restore.Snapshots{Env: e}}
	if err := source.check(); err != nil {
		return "", err
	}

	content, err := source.content(ctx)
	if err != nil {
		return "", err
	}

	e.Notice("these are the objects of " + o.Namespace + " in the snapshot " + content.Snapshot)
	e.Warn(content.Notes())
	return content.YAML(showSecrets)
}
