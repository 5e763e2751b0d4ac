package restore

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"time"

	"bastide/internal/addons"
	"bastide/internal/kube"
	"bastide/internal/operation"
	"bastide/internal/operation/backup/loss"
	"bastide/internal/operation/restore/namespace"
	"bastide/internal/operation/restore/syncpause"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/store"
)

// NamespaceRestored is the result of Namespace.
type NamespaceRestored = namespace.Restored

// Namespace creates what the cluster lacks of one namespace. It asks no node, so a dead worker does not hold it up.
func Namespace(ctx context.Context, e operation.Env, o Options) (none NamespaceRestored, err error) {
	source := namespaceSource{o, cluster{e}}
	if err := source.check(); err != nil {
		return none, err
	}
	v, _, err := e.Locate(ctx)
	if err == nil {
		err = e.Connect(ctx, v)
	}
	if err != nil {
		return none, err
	}
	volumes := newClaimVolumes(blockStorage{cloud: v.Cloud, warn: e.Warn})
	r := namespace.Restore{Estate: e.Estate.Name, Volumes: volumes, Partial: o.Partial, FromPoint: o.Point != "",
		Named: o.named()}
	if r.API, err = v.Cluster.Reach.Kubernetes(); err != nil {
		return none, err
	}
	defer r.API.Close()
	tenant, err := addons.ConfinementOf(e.Estate, r.API, o.Namespace)
	if err != nil {
		return none, err
	}
	if tenant != nil {
		r.Tenant = tenant
	}
	if record, _ := e.Restores(ctx); record.Claims(o.Namespace).Stage != "" { // a claim that is missing may be reserved
		return none, outcome.Refuse("nothing was restored", "the restore of some claims of "+o.Namespace+" is unfinished",
			advice.Sayf("first finish it with `%s`; if the namespace was deleted, `%s` ends it",
				record.Claims(o.Namespace).Command(), advice.Up()))
	}
	unfinished, err := namespace.Unfinished(ctx, r.API, o.Namespace)
	if err != nil {
		return none, err
	}
	if unfinished != "" && !o.named() { // a newer snapshot may have half of the namespace
		if file, _, is := strings.Cut(unfinished, "@"); is {
			return none, outcome.Refuse("the restore of "+o.Namespace+" from the file "+file+" is not finished", "",
				"name that file with --file again")
		}
		e.Notice("continuing the restore of " + o.Namespace + " from the snapshot " + unfinished)
		source.ID = unfinished
		source.keepPlace(ctx)
	}
	if r.Content, err = source.content(ctx); err != nil {
		return none, err
	}
	if r.Data, err = source.claims(ctx, r.Content, volumes, volumeZones(v.Estate)); err != nil {
		return none, err
	}
	run := &namespaceRun{env: e, place: v.Graph.Place, entry: source.entry(r)}
	if err = operation.Run(ctx, e, e.User, r.Look, run.propose); err == nil {
		run.done.GitOps = run.git.ReadBack(ctx, r.API)
	}
	return run.done, err
}

// namespaceRun asks for the restore of a namespace, and carries it out.
type namespaceRun struct {
	env   operation.Env
	place blueprint.Place
	entry store.PartRestore
	git   syncpause.Plan
	done  NamespaceRestored
}

func (r *namespaceRun) propose(ctx context.Context, s *namespace.Survey) (_ *operation.Proposal, err error) {
	e := r.env
	p := s.Plan(r.place)
	r.done = s.Result()
	if p.Empty() {
		e.Warn(p.Notes)
		return closeNamespace(ctx, e, r.entry), s.Check(ctx)
	}
	if r.git, err = s.Git(ctx); err != nil {
		return nil, err
	}
	proposal := &operation.Proposal{Title: "restore the namespace " + r.done.Namespace, Plan: p, Check: s.Check,
		Resume: resumePart(e, r.entry), Question: "Restore the namespace " + r.done.Namespace + "?",
		Preface: strings.Join(r.git.Question(nil), ".\n"), Show: func() { e.User.ShowPlan(e.Estate, p, nil) }}
	proposal.Apply = func(ctx context.Context, report operation.Report) (err error) {
		e.MarkChanged()
		recordPart(ctx, e, (*store.Store).SetPart, r.entry)
		if proposal.More, err = r.pause(ctx, s); err != nil || proposal.More {
			return err
		}
		if err := e.Each(ctx, p, report, continuable(s.Apply)); err != nil {
			return err
		}
		r.done = s.ReadBack(ctx)
		if s.FromPoint {
			noteSource(ctx, e, s.API, r.entry, s.ClaimsFromPoint())
		}
		recordPart(ctx, e, (*store.Store).RemovePart, r.entry)
		return nil
	}
	return proposal, nil
}

// pause says whether the survey is outdated, because a last sync has created some of the objects.
func (r *namespaceRun) pause(ctx context.Context, s *namespace.Survey) (outdated bool, err error) {
	if err := r.git.Pause(ctx, s.API); err != nil || !r.git.Pauses() {
		return false, err
	}
	now, err := s.Look(ctx)
	return err == nil && !reflect.DeepEqual(now.Plan(r.place).Actions, s.Plan(r.place).Actions), err
}

// continuable gives the bare errors of a step their advice.
func continuable(apply func(context.Context, plan.Action) error) func(context.Context, plan.Action) error {
	return func(ctx context.Context, a plan.Action) error {
		err := apply(ctx, a)
		if _, told := errors.AsType[*outcome.Error](err); err == nil || told {
			return err
		}
		return outcome.Fail("the restore is not finished", "", "run the command again: it continues").Because(err)
	}
}

// closeNamespace removes the entry of a run that was stopped after its last step.
func closeNamespace(ctx context.Context, e operation.Env, entry store.PartRestore) *operation.Proposal {
	record, _ := e.Restores(ctx) // status goes on naming the entry
	if !slices.ContainsFunc(record.Parts, func(p store.PartRestore) bool { return p.Name() == entry.Name() }) {
		return nil
	}
	return &operation.Proposal{Title: "finish the restore of " + entry.Name(), OtherWork: true,
		Apply: func(ctx context.Context, _ operation.Report) error {
			recordPart(ctx, e, (*store.Store).RemovePart, entry)
			return nil
		}}
}

// noteSource tells status where some claims have got their data, so that it never advises a point that the user has
// gone back over.
func noteSource(ctx context.Context, e operation.Env, api *kube.Client, entry store.PartRestore, claims []string) {
	source := loss.LastRestore{Point: entry.Point, At: time.Now()}
	if err := loss.NoteRestore(ctx, api, entry.Namespace, claims, source); err != nil {
		e.Notice("until the next restore point, status may advise a point from before this restore: " + err.Error())
	}
}

// recordPart only warns, because such a restore replaces nothing, and the namespace has its own note of the progress.
func recordPart(
	ctx context.Context, e operation.Env, change func(*store.Store, context.Context, store.PartRestore) error,
	entry store.PartRestore,
) {
	bucket, err := e.Store()
	if err == nil {
		err = change(bucket, ctx, entry)
	}
	if err != nil {
		e.Notice("status may be wrong about this restore: " + err.Error())
	}
}

// NamespaceYAML reads the objects of one namespace out of a snapshot. It needs no cluster.
func NamespaceYAML(ctx context.Context, e operation.Env, o Options, showSecrets bool) (string, error) {
	source := namespaceSource{o, cluster{e}}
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
