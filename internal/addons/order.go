package addons

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	admission "k8s.io/api/admissionregistration/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// It is single objects that wait for another add-on, and not whole add-ons, because one manifest often has both a
// resource of an operator and the Secret without which that operator does not start. Every wait has a limit,
// because the files do not show all that a program needs.

// forOthers is how long an object waits for an add-on before it is tried anyway.
const forOthers = 2 * time.Minute

var (
	// webhookPrerequisites are the kinds that the program behind a webhook may itself need, so they never wait for a
	// webhook.
	webhookPrerequisites = []string{"Namespace", "CustomResourceDefinition", "Secret", "ConfigMap", "Service",
		"ServiceAccount", "Role", "RoleBinding",
		"ClusterRole", "ClusterRoleBinding", "StorageClass", "PersistentVolume", "PriorityClass"}
)

// ownedObject is an object together with the name of the add-on that has it.
type ownedObject struct {
	addOn string
	*kube.Object
}

// dependencies records which add-on has the Namespaces, CustomResourceDefinitions and webhooks that other add-ons need.
type dependencies struct {
	estate     *estate.Estate
	namespaces map[string]ownedObject                    // by the name of the Namespace
	kinds      map[schema.GroupKind]ownedObject          // the CustomResourceDefinition of each kind
	webhooks   map[string][]admission.RuleWithOperations // by add-on
	needs      map[string][]string                       // for each add-on, the others that provide for its objects
}

// record notes an object of an add-on if it is a CustomResourceDefinition, a Namespace or a webhook configuration.
func (s dependencies) record(name string, o *kube.Object) {
	kind, isDefinition := object.Defines(o)
	switch {
	case isDefinition:
		s.kinds[kind] = ownedObject{name, o}
	case o.GetKind() == "Namespace":
		s.namespaces[o.GetName()] = ownedObject{name, o}
	case isWebhook(o.GetKind()):
		var config admission.ValidatingWebhookConfiguration // mutating ones have the same rules
		if runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &config) != nil {
			return // the API server says what is wrong
		}
		for _, w := range config.Webhooks {
			if w.ClientConfig.Service != nil {
				s.webhooks[name] = append(s.webhooks[name], w.Rules...)
			}
		}
	}
}

func dependenciesOf(e *estate.Estate, all []addOn) dependencies {
	s := dependencies{
		estate:     e,
		namespaces: map[string]ownedObject{},
		kinds:      map[schema.GroupKind]ownedObject{},
		webhooks:   map[string][]admission.RuleWithOperations{},
		needs:      map[string][]string{},
	}
	for _, a := range all {
		for _, o := range a.everything() {
			s.record(a.name, o)
		}
	}
	for _, a := range all {
		for _, o := range a.everything() {
			for _, other := range s.providers(a.name, o) {
				if !slices.Contains(s.needs[a.name], other) {
					s.needs[a.name] = append(s.needs[a.name], other)
				}
			}
		}
	}
	return s
}

func isWebhook(kind string) bool {
	return kind == "ValidatingWebhookConfiguration" || kind == "MutatingWebhookConfiguration"
}

// providers returns the other add-ons that define the kind of an object, or have a webhook for it. To avoid a cycle,
// nothing waits for Argo CD, which is applied last. Objects of built-in add-ons wait only if they are custom resources,
// and never if nodes need their add-on to become ready.
func (s dependencies) providers(name string, o *kube.Object) []string {
	var out []string
	for other := range s.webhooks {
		if s.guards(other, o) {
			out = append(out, other)
		}
	}
	if kind, has := s.kinds[object.RefOf(o).GroupKind()]; has {
		out = append(out, kind.addOn)
	}
	neverWaits := func(p estate.Profile) bool {
		return p.Name == name && (p.First || !object.RefOf(o).Custom())
	}
	if len(out) == 0 || slices.ContainsFunc(s.estate.Profiles(), neverWaits) {
		return nil
	}
	slices.Sort(out)
	return slices.DeleteFunc(slices.Compact(out), func(other string) bool {
		return other == name || (other == estate.ArgoCDName && s.estate.GitOps != nil)
	})
}

// guards says whether a webhook of an add-on sees an object, or its pods.
func (s dependencies) guards(name string, o *kube.Object) bool {
	if slices.Contains(webhookPrerequisites, o.GetKind()) {
		return false
	}
	own, _ := meta.UnsafeGuessKindToResource(o.GroupVersionKind())
	if kind, has := s.kinds[object.RefOf(o).GroupKind()]; has {
		own.Resource = object.Text(kind.Object, "spec", "names", "plural")
	}
	names := func(list []string, name string) bool {
		return slices.ContainsFunc(list, func(item string) bool {
			return item == name || item == "*" || item == "*/*" || item == name+"/*"
		})
	}
	return slices.ContainsFunc(s.webhooks[name], func(r admission.RuleWithOperations) bool {
		return (names(r.APIGroups, own.Group) && names(r.Resources, own.Resource)) ||
			(slices.Contains(object.Workloads, o.GetKind()) && names(r.APIGroups, "") && names(r.Resources, "pods"))
	})
}

// awaited returns the providers of an object, except those that need the object's add-on themselves, directly or
// through others. Waiting for those would be a cycle.
func (s dependencies) awaited(name string, o *kube.Object) []string {
	return slices.DeleteFunc(s.providers(name, o), func(other string) bool { return s.dependsOn(other, name) })
}

// dependsOn says whether an add-on needs a provider, directly or through others.
func (s dependencies) dependsOn(name, provider string) bool {
	reached := []string{name}
	for i := 0; i < len(reached); i++ {
		for _, next := range s.needs[reached[i]] {
			if !slices.Contains(reached, next) {
				reached = append(reached, next)
			}
		}
	}
	return slices.Contains(reached, provider)
}

// foundations returns the Namespaces and CustomResourceDefinitions of other add-ons that an add-on needs. Its rollout
// creates the missing ones, because their own add-on may come later. Nothing ever deletes them.
func (s dependencies) foundations(a addOn, known inventories) []*kube.Object {
	var out []*kube.Object
	for _, o := range a.everything() {
		for _, b := range []ownedObject{s.namespaces[o.GetNamespace()], s.kinds[object.RefOf(o).GroupKind()]} {
			if b.Object != nil && b.addOn != a.name && !known[b.addOn].given && !slices.Contains(out, b.Object) {
				out = append(out, b.Object)
			}
		}
	}
	return out
}

// foundationsToCreate returns the objects that the add-on needs from other add-ons, as those would apply them: with
// real random values. It leaves out an object that has a stand-in for a secret.
func (r *rollout) foundationsToCreate(ctx context.Context) (out []*kube.Object, _ error) {
	wanted := r.dependencies.foundations(r.addOn, r.known)
	for _, a := range r.all {
		blank := a.everything()
		drawn := a
		if i := slices.IndexFunc(blank, func(o *kube.Object) bool {
			return slices.Contains(wanted, o) && a.isRandom(o)
		}); i >= 0 {
			err := r.Insist(ctx, blank[i], "was not read", forAnswer, func(ctx context.Context) (err error) {
				drawn, err = a.withRandomValues(ctx, r.api)
				return err
			})
			if err != nil {
				return nil, err
			}
		}
		for i, o := range drawn.everything() {
			hasStandIn := a.refuseUnreadSecrets() != nil && o.GetAnnotations()[secretFields] != ""
			if slices.Contains(wanted, blank[i]) && !hasStandIn {
				out = append(out, o)
			}
		}
	}
	return out, nil
}

// CreateMissing creates the objects that do not exist, and leaves the others as they are.
func (r *rollout) CreateMissing(ctx context.Context, objects []*kube.Object) error {
	return object.Each(ctx, objects, func(ctx context.Context, o *kube.Object) error {
		var have *kube.Object
		err := r.Insist(ctx, o, "was not read", forAnswer, func(ctx context.Context) (err error) {
			have, err = r.api.Find(ctx, o)
			return err
		})
		if err != nil || have != nil {
			return err
		}
		return r.put(ctx, o)
	})
}

// putInOrder applies objects, each after the add-ons that it waits for. Custom resources that the add-on's own webhook
// checks are applied last, when the other objects are ready.
func (r *rollout) putInOrder(ctx context.Context, objects []*kube.Object) error {
	var free, guarded []*kube.Object
	waiting := map[string][]*kube.Object{} // by the names of the add-ons
	for _, o := range objects {
		others := r.dependencies.awaited(r.name, o)
		switch key := strings.Join(others, " "); {
		case r.checkedByOwnWebhook(o):
			guarded = append(guarded, o)
		case key != "":
			waiting[key] = append(waiting[key], o)
		default:
			free = append(free, o)
		}
	}
	if err := object.Each(ctx, free, r.put); err != nil {
		return err
	}
	group, together := errgroup.WithContext(ctx)
	for _, key := range slices.Sorted(maps.Keys(waiting)) {
		group.Go(func() error {
			if err := r.awaitProviders(together, strings.Fields(key)); err != nil {
				return err
			}
			return object.Each(together, waiting[key], r.put)
		})
	}
	if err := group.Wait(); err != nil || len(guarded) == 0 {
		return err
	}
	if err := r.awaitAWhile(ctx, slices.DeleteFunc(slices.Clone(objects), r.checkedByOwnWebhook)); err != nil {
		return err
	}
	return object.Each(ctx, guarded, r.put)
}

func (r *rollout) checkedByOwnWebhook(o *kube.Object) bool {
	return object.RefOf(o).Custom() && r.dependencies.guards(r.name, o)
}

// awaitAWhile waits a limited time for objects to become ready. Running out of time is no error, because they may
// need something that is applied after them.
func (r *rollout) awaitAWhile(ctx context.Context, objects []*kube.Object) error {
	limited, cancel := context.WithTimeout(ctx, forOthers/2)
	defer cancel()
	err := r.await(limited, objects)
	if limited.Err() == nil {
		return err
	}
	return ctx.Err()
}

// awaitProviders waits until the run has finished other add-ons.
func (r *rollout) awaitProviders(ctx context.Context, names []string) error {
	if r.steps == nil { // no plan runs
		return nil
	}
	var told string
	err := wait.PollUntilContextTimeout(ctx, time.Second/10, forOthers, true, func(context.Context) (bool, error) {
		for _, a := range r.all {
			if !slices.Contains(names, a.name) {
				continue
			}
			if _, failed := r.failed.Load(a.name); failed {
				return false, fmt.Errorf("it needs the add-on %s: %w", a.name, plan.ErrNotBegun)
			}
			if r.finished(a) {
				continue
			}
			if told != a.name {
				told = a.name
				r.Step(r.step, "waiting for the add-on "+a.name+", which brings a kind or a webhook that it needs")
			}
			return false, nil
		}
		return true, nil
	})
	if errors.Is(err, plan.ErrNotBegun) {
		return err
	}
	return ctx.Err()
}

// finished says that the run has nothing left to do for an add-on.
func (r *rollout) finished(a addOn) bool {
	o, _ := r.steps.Get(blueprint.ID(blueprint.KindAddOn, a.name))
	return o.Settled && o.Spec == (blueprint.AddOn{Objects: len(a.objects)})
}

// ApplyWithRetries makes a change. If a kind or a webhook is missing, it keeps trying while a program is starting that
// may add it. failure is the end of the message, such as "was not applied".
func (r *rollout) ApplyWithRetries(
	ctx context.Context, o *kube.Object, failure string, change func(context.Context) error,
) error {
	for end := time.Now().Add(r.forStart()); ; {
		var retry bool
		err := r.Insist(ctx, o, failure, forAnswer, func(ctx context.Context) error {
			err := change(ctx)
			if !errors.Is(err, context.DeadlineExceeded) { // a timeout keeps the last verdict
				starting := r.starting.Load() > 0 || len(r.Abandoned) > 0 // or moving away from a dead worker
				retry = tooEarly(err) && (retry || starting || r.checkedByOwnWebhook(o))
			}
			return err
		})
		if !retry || ctx.Err() != nil || time.Now().After(end) {
			return err
		}
	}
}
