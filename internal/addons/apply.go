package addons

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons/chart"
	"bastide/internal/addons/hooks"
	"bastide/internal/addons/object"
	"bastide/internal/addons/tenants"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// How long an object may take to be accepted, and to be ready.
const (
	forAnswer = 2 * time.Minute
	forReady  = 10 * time.Minute
)

// forStart returns how long a program may take to pull its images and become ready.
func (r *rollout) forStart() time.Duration { return forReady + r.ExtraPullTime }

// Apply makes an add-on what the file says. One that left the file has no objects.
func (l *Layer) Apply(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
	all, err := l.read(ctx, known)
	if err != nil {
		return plan.Observed{}, err
	}
	on := findAddOn(all, a.Step.Name)
	if on.missing != nil {
		return plan.Observed{}, LeftOutError{on.missing}
	}
	api, err := l.API()
	if err != nil {
		return plan.Observed{}, err
	}
	defer api.Close()
	api.Within(forAnswer / 4) // a slow answer counts, and a broken connection leaves time for others
	r := rollout{Layer: l, api: api, step: a.Step.ID, addOn: on, all: all, steps: known}
	l.failed.Delete(on.name)
	if err := r.run(ctx); err != nil {
		l.failed.Store(on.name, true)
		return plan.Observed{}, err
	}
	on = findAddOn(r.all, on.name) // without the objects that the cluster cannot have yet, as other rollouts count them
	return plan.Observed{Step: a.Step.ID, Status: "applied", Settled: true, Spec: blueprint.AddOn{Objects: len(on.objects)}}, nil
}

// rollout is one add-on on its way to what the file says.
type rollout struct {
	*Layer
	addOn
	api   *kube.Client
	step  string
	all   []addOn    // of the file
	steps plan.Known // of the run; nil without one

	known        inventories
	has          inventory // as save writes it
	dependencies dependencies
	labelled     []core.Namespace // those of tenants
	stored       sync.Map         // the objects that were ready as soon as they were applied
	replaced     sync.Map         // the stuck pods that it has deleted
}

// run can be stopped anywhere: the inventory names an object before it is created, and
// until it is deleted. It names the hooks that are due before the first change.
func (r *rollout) run(ctx context.Context) error {
	if err := r.refuseUnreadSecrets(); err != nil {
		return err
	}
	if err := r.begin(ctx); err != nil {
		return err
	}
	if held, err := r.obeyHold(ctx); held || err != nil {
		return err
	}
	old := r.known.left(r.name, r.all)
	now := object.RefsOf(r.everything())
	if !r.prunes(r.name) {
		now = slices.Concat(now, old)
		old = nil
	}
	if r.has.withArgoCD() {
		if err := r.rollProxy(ctx, r.objects...); err != nil { // Argo CD cannot take a node out of DNS
			return err
		}
		r.objects = slices.Concat(r.secrets(r.objects), r.hookSecrets())
		r.hooks = nil
	}
	r.objects = slices.DeleteFunc(slices.Clone(r.objects), r.has.overlap.Leaves)
	withheld, err := r.withholdListedHosts(ctx)
	if err != nil {
		return err
	}
	var secret, others, custom, quotas, rights, last, ingresses []*kube.Object
	for _, o := range r.objects {
		switch {
		case object.IsFoundation(o):
		case r.awaitsEdge(o):
			ingresses = append(ingresses, o)
		case r.forTenants().ComesLast(o):
			last = append(last, o)
		case r.forTenants().IsQuota(o):
			quotas = append(quotas, o)
		case r.forTenants().IsRight(o):
			rights = append(rights, o)
		case o.GetKind() == "Secret": // some programs create theirs if it is missing
			secret = append(secret, o)
		case object.RefOf(o).Custom(): // it may wait for one of the others
			custom = append(custom, o)
		default:
			others = append(others, o)
		}
	}
	r.has.objects = slices.Concat(now, old)
	r.has.footprints = r.footprints().union(r.has.footprints)
	r.recordGenerated()
	for _, step := range []func() error{
		func() error { return r.forTenants().LimitProvisioners(ctx, r.labelled) },
		func() error { return r.foreign.takeOver(ctx, r) },
		func() error { return r.adopt(ctx) },
		func() error { return r.retainTerminating(ctx) },
		func() error { return r.secureWaiting(ctx, now, reclaim.Waiting.Mark) },
		func() error { return r.prepareFor(ctx) },
		func() error { return r.limitRightsFirst(ctx) },
		func() error { return r.guardIngresses(ctx) },
		func() error { return r.forTenants().RefuseOverreachingRoutes(ctx) },
		func() error { return r.awaitClosedPaths(ctx) },
		func() error { return r.apply(ctx, secret) },
		func() error { return r.putInOrder(ctx, slices.Concat(others, custom)) },
		func() error { return r.putAfterEdge(ctx, ingresses) },
		func() error { return r.finishHooks(ctx) },
		func() error { return r.await(ctx, slices.Concat(others, custom)) },
		func() error { return r.awaitOldProxies(ctx, withheld) },
		func() error { return r.apply(ctx, withheld) },
		func() error { return r.labelIngresses(ctx, true) },
		func() error { return r.forTenants().RefuseLateRoutes(ctx) },
		func() error { return r.forTenants().AwaitAdmission(ctx) },
		func() error { return r.forTenants().LimitThenGrant(ctx, quotas, rights) },
		func() error { return r.forTenants().AdmitCustomers(ctx, last) },
		func() error { return r.secureWaiting(ctx, old, reclaim.Waiting.RetainForever) },
		func() error {
			held, err := r.pruneUnused(ctx, old)
			if err != nil {
				return err
			}
			now = append(now, held...)
			return nil
		},
		func() error { return object.Each(ctx, quotas, r.put) }, // in place of the interim quotas
	} {
		if err := step(); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(old, func(o object.Ref) bool { return o.Kind == "HorizontalPodAutoscaler" }) {
		// the file's replicas count again
		if err := r.apply(ctx, others); err != nil {
			return err
		}
	}
	r.has.objects = now
	r.has.footprints = r.footprints()
	r.recordGenerated()
	return r.save(ctx)
}

// begin reads what the cluster has of the add-on, and decides which hooks are due.
func (r *rollout) begin(ctx context.Context) error {
	return r.Insist(ctx, inventoryOf(r.name), "was not read", r.forStart(), func(ctx context.Context) (err error) {
		if r.known, err = readInventories(ctx, r.api); err != nil { // the API server of a new cluster may still be starting
			return err
		}
		if r.labelled, err = tenants.Namespaces(ctx, r.api, r.Estate); err != nil {
			return err
		}
		all, err := keepReplicas(ctx, r.api, r.inCluster(ctx, r.api, r.all, r.known, r.labelled))
		if err != nil {
			return err
		}
		r.all = all
		if r.name == estate.EdgeName {
			if r.all, err = closePathsOfCluster(ctx, r.api, r.all, r.known); err != nil {
				return err
			}
		}
		r.has = r.known[r.name]
		r.dependencies = dependenciesOf(r.Estate, r.all)
		i := slices.IndexFunc(r.all, func(a addOn) bool { return a.name == r.name })
		if i < 0 { // if it comes back, parts of it may be gone
			if r.has.hooks.Release != "" {
				r.has.hooks = hooks.Progress{Due: hooks.Install, AtRemoval: r.has.hooks.AtRemoval}
			}
			return nil
		}
		if r.addOn, err = r.all[i].withRandomValues(ctx, r.api); err != nil {
			return err
		}
		if r.foreign, err = findForeign(ctx, r.api, r.Estate, r.addOn, r.all, r.known); err != nil {
			return err
		}
		if err := r.readOverlap(ctx); err != nil {
			return err
		}
		r.has.hooks, err = r.due(ctx, r.api, r.addOn, r.has)
		return err
	})
}

func (r *rollout) save(ctx context.Context) error {
	return r.ApplyWithRetries(ctx, inventoryOf(r.name), "was not written", func(ctx context.Context) error {
		return r.known.write(ctx, r.api, r.name, r.has)
	})
}

// prepareFor does what comes before the other objects: the inventory, namespaces and kinds, and hooks.
// A program that runs before an upgrade may forbid it, so the old definitions stay until it has succeeded.
func (r *rollout) prepareFor(ctx context.Context) error {
	due := r.has.hooks.Due
	guarded := due == hooks.Upgrade && slices.ContainsFunc(chart.ObjectsOf(r.has.hooks.Pending(r.chart(), due.Before())),
		hooks.RunsOnce)
	var own, later []*kube.Object
	for _, o := range r.objects {
		if _, is := object.Defines(o); is && guarded {
			later = append(later, o)
		} else if object.IsFoundation(o) {
			own = append(own, o)
		}
	}
	theirs, err := r.foundationsToCreate(ctx)
	if err != nil {
		return err
	}
	if err := r.save(ctx); err != nil {
		return err
	}
	if err := r.CreateMissing(ctx, slices.Concat(theirs, later)); err != nil {
		return err
	}
	if err := object.Each(ctx, own, r.put); err != nil {
		return err
	}
	if err := r.await(ctx, slices.Concat(theirs, own, later)); err != nil || len(r.hooks) == 0 {
		return err
	}
	if err := r.runHooks(ctx, due.Before()); err != nil {
		return err
	}
	return r.apply(ctx, later)
}

// apply applies a wave, and waits until all of it is ready.
func (r *rollout) apply(ctx context.Context, wave []*kube.Object) error {
	if err := object.Each(ctx, wave, r.put); err != nil {
		return err
	}
	return r.await(ctx, wave)
}

func (r *rollout) put(ctx context.Context, o *kube.Object) error {
	return r.ApplyWithRetries(ctx, o, "was not applied", func(ctx context.Context) error { return r.PutOnce(ctx, o) })
}

func (r *rollout) PutOnce(ctx context.Context, o *kube.Object) error {
	have, err := r.api.Find(ctx, o)
	if err != nil {
		return err
	}
	if apply, err := r.prepareScaleDown(ctx, o, have); err != nil || !apply {
		return withoutSecrets(err, o, have)
	}
	offered, _, err := toApply(ctx, r.api, o, have)
	if err != nil {
		return err
	}
	if err := r.takeFromHandTools(ctx, o, have); err != nil {
		return withoutSecrets(err, o, have)
	}

	force := overrides(have) || (hooks.Is(o) && hooks.Is(have))
	now, err := applyWhole(ctx, r.api, offered, kube.Applying{Force: force})
	if _, is := object.Defines(o); is && err == nil && have != nil && now.GetGeneration() != have.GetGeneration() {
		r.defined.Store(o.GetName(), time.Now())
	}
	if err == nil && isReadyAtOnce(now) {
		r.stored.Store(o, true)
	}
	if kind, has := r.dependencies.kinds[object.RefOf(o).GroupKind()]; has && kube.Refused(err) && r.redefined(ctx, kind) {
		return errors.New(why(o, withoutSecrets(err, o, have))) // not final
	}
	if outdated(have, err) {
		err = r.clear(ctx, have)
	} else {
		err = withRemedy(o, have, err)
	}
	return withoutSecrets(err, o, have)
}

// isReadyAtOnce reports whether no controller has to act before an object is ready.
func isReadyAtOnce(o *kube.Object) bool {
	kinds := []string{"ConfigMap", "Secret", "ServiceAccount", "Role", "RoleBinding", "NetworkPolicy"}
	return slices.Contains(kinds, o.GetKind()) && !object.RefOf(o).Custom() && o.GetDeletionTimestamp() == nil
}

// await waits until objects are ready.
func (r *rollout) await(ctx context.Context, wave []*kube.Object) error {
	r.starting.Add(1)
	defer r.starting.Add(-1)
	return object.Each(ctx, wave, func(ctx context.Context, o *kube.Object) error {
		if _, ready := r.stored.Load(o); ready {
			return nil
		}
		if err := r.rollProxy(ctx, o); err != nil {
			return err
		}
		return r.awaitObject(ctx, o)
	})
}

// ready says why an object is not ready.
func (r *rollout) ready(ctx context.Context, o *kube.Object) error {
	have, err := r.api.Find(ctx, o)
	if err != nil {
		return err
	}
	if have == nil {
		return errors.New("it was deleted again")
	}
	text := lacksBesidesANode(ctx, r.api, have)
	if text == "" || r.awaitsFencedDatabase(ctx, have) || awaitsLostLocalVolume(ctx, r.api, have) {
		return nil
	}
	if r.Lost.InNamespaceOf(ctx, r.api, have) || r.Lost.Blocks(ctx, r.api, have) || r.awaitsLeftOutStorage(ctx, have) {
		return nil
	}
	if done, err := r.readyWithoutDead(ctx, have); done || err != nil {
		return err
	}
	if err := r.replaceStuckPod(ctx, have); err != nil {
		return err
	}
	if cause := causeOfWait(ctx, r.api, have); cause != "" {
		text += "; " + r.hidden(o, have).From(cause) + r.podSecurityAdvice(o, cause)
	}
	if silent := silentNodeOf(ctx, r.api, have); silent != "" {
		text += "; " + silent
	}
	return r.waiting(ctx, text)
}
