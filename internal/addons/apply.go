package addons

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/wait"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// How long an object may take to be accepted, and to be ready.
const (
	forAnswer = 2 * time.Minute
	forReady  = 10 * time.Minute
)

// Apply makes an add-on what the file says. One that left the file has no objects.
func (l *Layer) Apply(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
	all, err := l.read(ctx, known)
	if err != nil {
		return plan.Observed{}, err
	}
	on := addOn{name: a.Step.Name}
	if i := slices.IndexFunc(all, func(o addOn) bool { return o.name == on.name }); i >= 0 {
		on = all[i]
	}
	api, err := l.API()
	if err != nil {
		return plan.Observed{}, err
	}
	defer api.Close()
	api.Within(forAnswer / 4) // a slow answer counts, and a broken connection leaves time for others
	r := rollout{Layer: l, api: api, step: a.Step.ID, addOn: on, all: all}
	if err := r.run(ctx); err != nil {
		return plan.Observed{}, err
	}
	return plan.Observed{Step: a.Step.ID, Status: "applied", Settled: true, Spec: blueprint.AddOn{Objects: len(on.objects)}}, nil
}

// Settle waits for the add-ons that came before the nodes, because they were ready while some
// nodes were still missing.
func (l *Layer) Settle(ctx context.Context, known plan.Known) error {
	if !slices.ContainsFunc(l.Estate.Profiles(), func(p estate.Profile) bool { return p.First }) {
		return nil
	}
	all, err := l.read(ctx, known)
	if err != nil {
		return err
	}
	api, err := l.API()
	if err != nil {
		return err
	}
	defer api.Close()
	for _, p := range l.Estate.Profiles() {
		i := slices.IndexFunc(all, func(a addOn) bool { return a.name == p.Name })
		if !p.First || i < 0 {
			continue
		}
		r := rollout{Layer: l, api: api, step: blueprint.ID(blueprint.KindAddOn, p.Name), addOn: all[i]}
		if err := r.await(ctx, all[i].objects); err != nil {
			return err
		}
	}
	return nil
}

// rollout is one add-on on its way to what the file says.
type rollout struct {
	*Layer
	addOn
	api  *kube.Client
	step string
	all  []addOn // of the file
}

// run can be stopped anywhere: the inventory names an object before it is created, and
// until it is deleted.
func (r *rollout) run(ctx context.Context) error {
	var known inventories
	err := r.insist(ctx, inventoryOf(r.name), "was not read", forReady, func(ctx context.Context) (err error) {
		known, err = readInventories(ctx, r.api) // the API server of a new cluster may still be starting
		return err
	})
	if err != nil {
		return err
	}
	keep := func(has inventory) error {
		return r.insist(ctx, inventoryOf(r.name), "was not written", forAnswer, func(ctx context.Context) error {
			return known.write(ctx, r.api, r.name, has)
		})
	}
	has := known[r.name]
	old := known.left(r.name, r.all)
	var now []ref
	for _, o := range r.objects {
		now = append(now, refOf(o))
	}
	if has.given {
		r.objects = secrets(r.objects)
	}
	var first, then, last []*kube.Object // what others need is ready before they are applied
	for _, o := range r.objects {
		switch o.GetKind() {
		case "Namespace", "CustomResourceDefinition":
			first = append(first, o)
		case "Secret": // some programs create theirs if it is missing
			then = append(then, o)
		default:
			last = append(last, o)
		}
	}
	if err := keep(inventory{slices.Concat(now, old), has.given}); err != nil {
		return err
	}
	for _, wave := range [][]*kube.Object{first, then, last} {
		if err := r.apply(ctx, wave); err != nil {
			return err
		}
	}
	for _, o := range slices.Backward(old) {
		if kept(o) {
			continue
		}
		err := r.insist(ctx, o.object(), "was not deleted", forAnswer, func(ctx context.Context) error {
			have, err := r.api.Find(ctx, o.object())
			if err != nil || have == nil || !isManaged(have) {
				return err
			}
			return r.api.Remove(ctx, have)
		})
		if err != nil {
			return err
		}
	}
	return keep(inventory{now, has.given})
}

// apply applies a wave, and waits until all of it is ready.
func (r *rollout) apply(ctx context.Context, wave []*kube.Object) error {
	err := each(ctx, wave, func(ctx context.Context, o *kube.Object) error {
		return r.insist(ctx, o, "was not applied", forAnswer, func(ctx context.Context) error {
			have, err := r.api.Find(ctx, o)
			if err == nil {
				_, err = r.api.Apply(ctx, marked(o, have), kube.Applying{Force: overrides(have)})
			}
			if outdated(have, err) {
				err = r.clear(ctx, have)
			}
			return discreet(err, o, have)
		})
	})
	if err != nil {
		return err
	}
	return r.await(ctx, wave)
}

// await waits until objects are ready.
func (r *rollout) await(ctx context.Context, wave []*kube.Object) error {
	return each(ctx, wave, func(ctx context.Context, o *kube.Object) error {
		return r.insist(ctx, o, "is not ready", forReady, func(ctx context.Context) error { return r.ready(ctx, o) })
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
	text := lacks(have)
	if text == "" {
		return nil
	}
	if cause := reason.Of(ctx, r.api, have); cause != "" {
		text += "; " + secretsOf(o, have).From(cause)
	}
	return errors.New(text)
}

// each does something with several objects at the same time, beginning in their order.
func each(ctx context.Context, objects []*kube.Object, do func(context.Context, *kube.Object) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(atOnce)
	for _, o := range objects {
		group.Go(func() error { return do(ctx, o) })
	}
	return group.Wait()
}

// insist tries again until it works, while the reason is one that may pass.
func (r *rollout) insist(ctx context.Context, o *kube.Object, failure string, limit time.Duration, try func(context.Context) error) error {
	failure = refOf(o).String() + " " + failure
	var last error
	var told string
	err := wait.PollUntilContextTimeout(ctx, time.Second, limit, true, func(ctx context.Context) (bool, error) {
		err := try(ctx)
		if last == nil || !errors.Is(err, context.DeadlineExceeded) { // an earlier answer says more
			last = err
		}
		if err == nil || final(err) {
			return true, nil
		}
		if text := failure + " yet: " + why(o, last); text != told { // many objects can wait for minutes
			told = text
			r.Step(r.step, text)
		}
		return false, nil
	})
	if errors.Is(ctx.Err(), context.DeadlineExceeded) && told != "" {
		return fmt.Errorf("%s: %w", told, ctx.Err())
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err == nil && last == nil {
		return nil
	}
	do := "correct the add-on, then run `bastide up` again"
	if none := (*kube.NoKindError)(nil); errors.As(last, &none) {
		do = "correct its kind and apiVersion, or add the program that brings its CustomResourceDefinition to addons; then run `bastide up` again"
	}
	return outcome.Fail("the add-on "+r.name+": "+failure, why(o, last), do)
}

// final says that trying again does not help. A conflict is about fields that others set.
func final(err error) bool { return kube.Refused(err) || apierrors.IsConflict(err) }

// kept says that bastide does not delete an object, because data would go with it.
func kept(r ref) bool {
	return slices.Contains([]string{"Namespace", "CustomResourceDefinition", "PersistentVolumeClaim", "PersistentVolume"}, r.Kind)
}
