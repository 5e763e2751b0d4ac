package addons

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/sets"

	"bastide/internal/addons/applied"
	"bastide/internal/addons/argo"
	"bastide/internal/addons/object"
	"bastide/internal/addons/tenants"
	"bastide/internal/edge"
	"bastide/internal/estate"
	"bastide/internal/estate/cilium"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// Observe compares the objects in the cluster with those of the file.
func (l *Layer) Observe(ctx context.Context, g *blueprint.Graph, live plan.Live) (plan.Live, error) {
	nodes := blueprint.ID(blueprint.KindKubernetesNodes, l.Estate.Name)
	cluster, exists := live.Steps[nodes]
	unread := live.Unreachable[nodes]
	if exists && !cluster.Settled { // the Kubernetes API did not answer
		unread = cluster.Status
	}
	l.unobserved.Store(exists && !cluster.Settled)
	r := l.reading(ctx, live, exists && unread == "")
	l.Wanted = wantedOf(r.all, r.out, r.mistake)
	if r.mistake != nil {
		return spoilt(g, r.mistake), ctx.Err()
	}
	all := r.all
	out := r.out
	out.Stakes = withStale(live.Stakes, out.Stakes)
	unread = cmp.Or(unread, r.unread)
	complete(g, all)
	defer l.Wanted.markLeftOut(out)
	if !exists && unread == "" {
		tenants.AddGrants(l.Estate, tenants.Bound{}, out.Stakes)
		out.Warnings = append(out.Warnings, claimWarnings(l.Estate, all)...)
		out.Warnings = append(out.Warnings, unmetWarnings(l.Estate, supplyOf(l.Estate, all), all...)...)
		for _, a := range all {
			if a.application {
				out.Warnings = append(out.Warnings, prerequisites{estate: l.Estate, all: all}.warnings(ctx, a)...)
			}
		}
		err := l.addContents(all, false, &out)
		return out, err
	}
	for _, a := range all {
		id := blueprint.ID(blueprint.KindAddOn, a.name)
		switch why := cmp.Or(unread, out.Unreachable[id]); {
		case why == "":
		case exists && !cluster.Settled: // up looks again
			delete(out.Unreachable, id)
			out.Steps[id] = notYetRead(a, cluster.Status)
		case unread == "" && l.mayRevive(cluster):
			delete(out.Unreachable, id)
			out.Steps[id] = notYetRead(a, "unknown, and applied when it can be read: "+why)
		default:
			out.Unreachable[id] = why
		}
	}
	err := l.addContents(all, true, &out)
	return out, cmp.Or(ctx.Err(), err)
}

// notYetRead is the step of an add-on that the run compares when Kubernetes answers.
func notYetRead(a addOn, status string) plan.Observed {
	return plan.Observed{Step: blueprint.ID(blueprint.KindAddOn, a.name), Status: status,
		Spec: blueprint.AddOn{Objects: len(a.objects)}, Detail: plan.Lines{{Op: plan.NotYetRead, Effects: plan.Unforeseen}}}
}

// mayRevive reports whether this run may bring back the pods of an API that does not answer. An add-on that needs such
// an API must not block the run.
func (l *Layer) mayRevive(cluster plan.Observed) bool {
	nodes, _ := cluster.Spec.(blueprint.KubernetesNodes)
	return l.restores() || len(nodes.Ready) < len(l.Estate.Nodes())
}

// observe adds what is in the cluster. An error is about all add-ons; what concerns one is in out.
func (l *Layer) observe(ctx context.Context, all []addOn, live plan.Live, out *plan.Live) error {
	api, err := l.patient()
	if err != nil {
		return err
	}
	defer api.Close()
	known, err := readInventories(ctx, api)
	if err == nil {
		l.observeWith(ctx, api, known, readSurroundings(ctx, api, l.Estate), all, live, out)
	}
	return err
}

// surroundings are the objects of others on which the add-ons' own objects depend.
type surroundings struct {
	routing routingReading
	tenants []core.Namespace
}

// readSurroundings asks for all of them at the same time.
func readSurroundings(ctx context.Context, api *kube.Client, e *estate.Estate) (s surroundings) {
	var asking sync.WaitGroup
	asking.Go(func() { s.routing = readRouting(ctx, api, e) })
	s.tenants, _ = tenants.Namespaces(ctx, api, e) // the plan may then drop a tenant's label, but up asks again
	asking.Wait()
	return s
}

// observeWith reads all add-ons at the same time.
func (l *Layer) observeWith(
	ctx context.Context, api *kube.Client, known inventories, around surroundings,
	all []addOn, live plan.Live, out *plan.Live,
) {
	all = l.inCluster(ctx, api, all, known, around.tenants)
	if kept, err := keepReplicas(ctx, api, all); err == nil { // otherwise the comparison meets the error too
		all = kept
	}
	all, unrouted := around.routing.closePaths(all, known)
	ctx, awaitClasses := expectObjects(ctx, api, all, known)
	defer awaitClasses()
	shared := checked{l, api, slices.Clone(all), known, supplyOf(l.Estate, all)}
	sights := make([][]seen, len(all))
	errs := make([]error, len(all))
	var group sync.WaitGroup
	for i, a := range all {
		group.Go(func() {
			if all[i], errs[i] = shared.complete(ctx, a); errs[i] == nil {
				sights[i], errs[i] = lookAll(ctx, api, all[i], known[a.name])
			}
		})
	}
	ofCluster := make([][]string, len(clusterChecks))
	for i, check := range clusterChecks {
		group.Go(func() { ofCluster[i] = check(ctx, shared) })
	}
	var ingresses []edge.Ingress
	var unlisted error
	group.Go(func() { ingresses, unlisted = mislabelled(ctx, api, l.Estate) })
	var customers customersReading
	group.Go(func() { customers = readCustomers(ctx, api, l.Estate, around.tenants, shared.all) })
	group.Wait()
	ofArgo := l.argoObserver(ctx, api, all, known, out)
	ofArgo.reviseAll(ctx, sights, errs)
	excuseBeforeMigrations(all, sights)
	excuseBeforeNewHosts(sights)
	excuseBeforeNewDefinitions(all, sights)
	guard := &volumeGuard{api: api}
	for i, a := range all {
		seen, err := sights[i], errs[i]
		if err != nil {
			out.Unreachable[blueprint.ID(blueprint.KindAddOn, a.name)] = err.Error()
			continue
		}
		for _, check := range addOnChecks {
			out.Warnings = append(out.Warnings, check(ctx, shared, a, seen)...)
		}
		o, exists := describe(a, seen)
		if (prerequisites{l.Estate, api, all}).refuses(ctx, a, seen, known[a.name], o, out) {
			continue
		}
		if !exists && (len(a.hooks) == 0 || len(known[a.name].objects) == 0) {
			continue
		}
		if known[a.name].withArgoCD() {
			ofArgo.describe(a, seen, &o)
		} else if a.name == estate.CiliumName {
			l.judgeVersion(&o, seen)
			closing, err := l.closing(ctx, api, a, live)
			if err != nil {
				out.Unreachable[o.Step] = err.Error()
				continue
			}
			o.Detail.Note(closing...)
		}
		guard.planConsequences(ctx, &o, a, seen, all, known[a.name], out)
		o.Unmask = l.unmasker(a, seen)
		out.Steps[o.Step] = o
	}
	out.Stakes = l.observeStale(ctx, api, all, sights, live)
	tenants.ObserveGrants(ctx, api, l.Estate, out.Stakes)
	customers.addTo(out)
	l.Refusal = customers.refusal
	l.observeClosedPaths(all, out)
	observeIngresses(ingresses, cmp.Or(unlisted, unrouted), out)
	l.observeLeaving(ctx, guard, known, all, out)
	out.Pending = append(out.Pending, l.afterUnfinishedDestroy(ctx, api, known, all)...)
	l.review(ctx, api, all, known, out)
	observeHolds(known, all, sights, out)
	l.observeHeldWorkloads(ctx, api, known, out)
	unread := guard.planTerminating(ctx, out.Steps, known)
	dropUnread(out)
	out.Warnings = slices.Concat(out.Warnings, unreadClaimWarnings("the pods that this plan ends", unread),
		slices.Concat(ofCluster...))
}

// expectObjects lets the client list the objects of the file, and those that have left it.
func expectObjects(
	ctx context.Context, api *kube.Client, all []addOn, known inventories,
) (_ context.Context, awaitClasses func()) {
	wanted := objectsOf(all)
	var leaving []*kube.Object
	for name := range known {
		for _, r := range known.left(name, all) {
			leaving = append(leaving, r.Object())
		}
	}
	api.Expect(ctx, slices.Concat(wanted, leaving))
	return expectClasses(ctx, api, wanted)
}

// planConsequences adds to the step of an add-on what its changes do to claims and to pods.
func (g *volumeGuard) planConsequences(
	ctx context.Context, step *plan.Observed, a addOn, sights []seen, all []addOn, has inventory, out *plan.Live,
) {
	unread := g.planChanges(ctx, step, a, sights, has.footprints)
	out.Warnings = append(out.Warnings, unreadClaimWarnings("the change of the add-on "+a.name, unread)...)
	if !has.withArgoCD() {
		planStuckPods(ctx, g.api, step, a, sights)
	}
	planPrunedFields(ctx, g.api, step, a, sights)
	if err := planSeparatedByChanges(ctx, g.api, step, a, sights, all); err != nil {
		out.Unreachable[step.Step] = err.Error()
	}
}

// dropUnread removes the steps of unread add-ons, so that a part of a comparison does not pass for the whole.
func dropUnread(out *plan.Live) {
	for id := range out.Unreachable {
		delete(out.Steps, id)
	}
}

// observeLeaving adds to the steps what the cluster still has although it has left the file.
func (l *Layer) observeLeaving(
	ctx context.Context, guard *volumeGuard, known inventories, all []addOn, out *plan.Live,
) {
	for name, has := range known {
		inFile := slices.ContainsFunc(all, func(a addOn) bool { return a.name == name })
		if has.given && !inFile {
			continue // Argo CD keeps it, and may need its Secrets
		}
		if err := l.leaving(ctx, guard, out, name, all, known); err != nil {
			id := blueprint.ID(blueprint.KindAddOn, name)
			out.Steps[id] = plan.Observed{Step: id, Spec: blueprint.AddOn{Old: len(known.left(name, all))},
				Broken: "it could not be read: " + err.Error(), Remedy: advice.Say("run the command again")}
		}
	}
}

func lookAll(ctx context.Context, api *kube.Client, a addOn, has inventory) ([]seen, error) {
	all := make([]seen, len(a.objects))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(kube.AtOnce)
	listed := sets.New(has.objects...)
	for i, o := range a.objects {
		group.Go(func() (err error) {
			if api.Reader() {
				all[i], err = a.lookAsReader(ctx, api, o, listed.Has(object.RefOf(o)), has)
				return err
			}
			if has.withArgoCD() && !a.private(o) {
				all[i], err = watch(ctx, api, o)
				return err
			}
			all[i], err = a.look(ctx, api, o, has)
			all[i].listed = listed.Has(object.RefOf(o))
			if err == nil && has.heldAt != "" && len(all[i].changes) > 0 {
				all[i].passesHold, err = a.changesOnlyPasswords(ctx, api, o)
			}
			return err
		})
	}
	return all, group.Wait()
}

// look compares an object of an add-on with the cluster.
func (a addOn) look(ctx context.Context, api *kube.Client, o *kube.Object, has inventory) (seen, error) {
	if _, isDefinition := object.Defines(o); a.application && !isDefinition {
		return a.lookAtOwn(ctx, api, o, has)
	}
	if api.Reader() {
		return look(ctx, api, o)
	}
	if a.foreign.cilium != nil {
		return lookAtInherited(ctx, api, o)
	}
	return lookCached(ctx, api, a.cache, o)
}

// seen is an object of an add-on in the cluster.
type seen struct {
	exists  bool
	image   string   // of its first container
	backTo  string   // an older version that the user allows
	listed  bool     // the inventory has it
	changes []change // what applying it would change
	left    []string // fields that are left to controllers
	refused error    // by the API server, if it was applied
	waits   string   // what it lacks to be ready

	adopted   bool        // it joins the add-on, and becomes deletable
	unclaimed []kube.Kept // fields that a person has given the file's values

	uncompared bool // a reader cannot tell whether applying it would change it
	passesHold bool // it is applied although its add-on is held

	byArgoCD bool         // an Application may have applied it
	watched  *kube.Object // the object itself, if it is left to Argo CD
}

// mayChange says that applying the object may change it.
func (s seen) mayChange() bool {
	return !s.exists || len(s.changes) > 0 || s.refused != nil || s.uncompared
}

func look(ctx context.Context, api *kube.Client, o *kube.Object) (seen, error) {
	have, err := api.Find(ctx, o)
	if object.NoWebhook(err) { // that converts it
		return afterFailedDryRun(o, nil, err)
	}
	if err != nil || have == nil {
		return seen{}, err
	}
	return judge(ctx, api, o, have)
}

// judge compares an object with the one in the cluster.
func judge(ctx context.Context, api *kube.Client, o, have *kube.Object) (seen, error) {
	offered, left, err := toApply(ctx, api, o, have)
	if err != nil {
		return seen{}, err
	}
	s := seen{exists: true, image: imageOf(have), backTo: have.GetAnnotations()[cilium.BackTo],
		waits: waitsFor(ctx, api, have), left: left, byArgoCD: argo.MayHaveApplied(have)}
	if applied.Already(have, offered) && !guardDiffers(offered, have) {
		return s, nil
	}
	if api.Reader() && isGuard(o) {
		return judgeGuardAsReader(ctx, api, s, offered, have)
	}
	if api.Reader() && appliedWithoutNulls(ctx, api, offered, have) {
		return s, nil
	}
	if api.Reader() {
		return withPredictedChanges(s, have, offered).unlessRewritten(ctx, api, o)
	}
	want, err := applyWhole(ctx, api, offered, kube.Applying{Try: true, Force: overrides(have)})
	if err != nil {
		failed, err := afterFailedDryRun(o, have, withClashRemedy(ctx, api, offered, err))
		failed.refused = withUnboundRemedy(ctx, api, o, have, failed.refused)
		failed.byArgoCD = s.byArgoCD
		return failed, err
	}
	s.changes = compare(have, want)
	return s, nil
}

// watch looks at an object that Argo CD manages: only at its health.
func watch(ctx context.Context, api *kube.Client, o *kube.Object) (seen, error) {
	have, err := api.Find(ctx, o)
	if err != nil || have == nil {
		return seen{exists: true, listed: true, waits: "it does not exist"}, err
	}
	return seen{exists: true, listed: true, waits: waitsFor(ctx, api, have), watched: have}, nil
}

func imageOf(o *kube.Object) string {
	containers, _, _ := unstructured.NestedSlice(o.Object, "spec", "template", "spec", "containers")
	if len(containers) == 0 {
		return ""
	}
	first, _ := containers[0].(map[string]any)
	image, _ := first["image"].(string)
	return image
}
