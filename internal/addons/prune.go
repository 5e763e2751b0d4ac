package addons

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons/object"
	"bastide/internal/addons/tenants"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// withoutUsed splits what has left an add-on into what can go, and what has to wait, with the reasons.
func (l *Layer) withoutUsed(
	ctx context.Context, use *usage, name string, old []object.Ref,
) (free []object.Ref, held map[object.Ref]string, err error) {
	held = map[object.Ref]string{}
	for _, r := range old {
		var why string
		if IsApplication(l.Estate, name) {
			if why, err = use.reasonToWait(ctx, r); err != nil {
				return nil, nil, err
			}
		}
		if why != "" {
			have, err := use.api.Find(ctx, r.Object())
			if use.api.Hidden(err) || (err == nil && canWait(have)) {
				held[r] = why
				continue
			}
		}
		free = append(free, r)
	}
	return free, held, nil
}

// canWait reports whether an object is one that up would delete, and that gives no rights.
func canWait(have *kube.Object) bool {
	return have != nil && object.IsDeletable(have) && object.ReasonToKeep(have)+otherOwner(have) == "" &&
		object.Text(have, "type") != string(core.SecretTypeServiceAccountToken)
}

// planUnused returns the objects that can go now, and names the others as pending.
func (l *Layer) planUnused(
	ctx context.Context, use *usage, name string, left []object.Ref, o *plan.Observed, out *plan.Live,
) ([]object.Ref, error) {
	free, held, err := l.withoutUsed(ctx, use, name, left)
	if err != nil {
		return nil, err
	}
	if IsApplication(l.Estate, name) {
		o.Detail.Note(use.accountNotes(ctx, free)...)
	}
	for _, r := range left {
		if held[r] != "" {
			out.Pending = append(out.Pending,
				r.String()+" has left the add-on "+name+", and a later up deletes it, because "+held[r])
		}
	}
	return free, nil
}

// leaving adds to the steps what happens to the objects of an add-on that left the file.
func (l *Layer) leaving(
	ctx context.Context, guard *volumeGuard, out *plan.Live, name string, all []addOn, known inventories,
) error {
	api := guard.api
	steps := out.Steps
	id := blueprint.ID(blueprint.KindAddOn, name)
	o, exists := steps[id]
	if !exists {
		o = plan.Observed{Step: id, Status: "applied", Settled: true, Spec: blueprint.AddOn{}}
	}
	old := known.left(name, all)
	if len(old) > 0 {
		var err error
		old, err = l.planUnused(ctx, l.expectedUsage(api, name, all, known), name, old, &o, out)
		if err != nil || (len(old) == 0 && !exists) {
			return err
		}
	}
	spec := o.Spec.(blueprint.AddOn)
	spec.Old = len(old)
	o.Spec = spec
	if name == estate.CiliumName && len(old) > 0 && !l.Estate.Addons.Cilium.On() {
		o.Broken = "it is the network of all pods, so bastide does not delete it"
		o.Remedy = advice.Say("set addons.cilium.enabled to true")
		steps[id] = o
		return nil
	}
	freed, err := tenants.LeavingWarnings(ctx, api, old)
	if err != nil {
		return err
	}
	o.Detail.Note(freed...)
	o.Detail.Note(lostViewNote(l.Estate, old)...)
	if err := planEndOfWaiting(ctx, api, &o, old); err != nil {
		return err
	}
	var foreign []object.Ref
	for i, found := range findLeftovers(ctx, l, api, name, all, known[name], old) {
		r := old[i]
		switch {
		case api.Hidden(found.err) && !object.HoldsData(r): // only its annotations could save it
			addLines(&o, distinct(r).Line(plan.ObjectDeleted))
			o.Uncompared = append(o.Uncompared, r.String())
		case found.err != nil:
			return found.err
		case found.have == nil:
		case found.spared != "":
			o.Detail.Add(plan.Line{Op: plan.ObjectStays, Object: r.Planned(), Why: found.spared})
			if found.spared == notCreated {
				foreign = append(foreign, r)
			}
		default:
			addLines(&o, deletedLine(r))
			noteExternalRecord(&o, found.have)
			if err := guard.planDeletion(ctx, &o, found.have, all); err != nil {
				return err
			}
		}
	}
	o.Detail.Note(consentAdvice(foreign)...)
	if !slices.ContainsFunc(all, func(a addOn) bool { return a.name == name }) {
		for _, hook := range known[name].hooks.AtRemoval {
			o.Detail.Note(
				"the " + hook + " does not run, because such hooks can delete data; what it would clean up stays")
		}
	}
	steps[id] = o
	return nil
}

func deletedLine(r object.Ref) plan.Line {
	line := distinct(r).Line(plan.ObjectDeleted)
	if r.Kind == "HorizontalPodAutoscaler" { // the file's replicas count again
		line.Effects = plan.Unforeseen
	}
	return line
}

func (l *Layer) prunes(addOn string) bool { return l.Prunes == nil || l.Prunes(addOn) }

// pruneUnused returns the objects that stay for a later run.
func (r *rollout) pruneUnused(ctx context.Context, old []object.Ref) (held []object.Ref, err error) {
	if len(old) == 0 {
		return nil, nil
	}
	var free []object.Ref
	var why map[object.Ref]string
	const failure = "was not compared with the pods"
	err = r.Insist(ctx, inventoryOf(r.name), failure, forAnswer, func(ctx context.Context) (err error) {
		free, why, err = r.withoutUsed(ctx, r.presentUsage(r.api, r.name, r.all, r.known), r.name, old)
		return err
	})
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(old), func(o object.Ref) bool { return why[o] == "" }), r.prune(ctx, free)
}

// prune deletes the objects that have left the file, in the reverse order of a rollout: custom resources while
// their operator still runs, then webhooks while they still answer, then the rest. If an operator may be among the
// objects, the custom resources that leave other add-ons are deleted first too.
func (r *rollout) prune(ctx context.Context, old []object.Ref) error {
	old = slices.Clone(old)
	slices.Reverse(old)
	if slices.ContainsFunc(old, func(o object.Ref) bool {
		return o.Kind == "CustomResourceDefinition" || (len(r.objects) == 0 && slices.Contains(object.Workloads, o.Kind))
	}) {
		for _, name := range slices.Sorted(maps.Keys(r.known)) {
			if name != r.name && !r.known[name].given && r.known[name].heldAt == "" && r.prunes(name) {
				old = append(old, slices.DeleteFunc(r.known.left(name, r.all), func(o object.Ref) bool { return !o.Custom() })...)
			}
		}
	}
	var custom, webhooks, rest []*kube.Object
	for _, o := range old {
		switch {
		case object.HoldsData(o):
		case o.Custom():
			custom = append(custom, o.Object())
		case isWebhook(o.Kind) || o.Kind == "APIService":
			webhooks = append(webhooks, o.Object())
		default:
			rest = append(rest, o.Object())
		}
	}
	guard := r.guard()
	file := indexWanted(r.all)
	for _, o := range custom { // all are asked to go before one is waited for: it may wait for another
		if err := r.remove(ctx, guard, file, o, false); err != nil {
			return err
		}
	}
	for _, o := range slices.Concat(custom, webhooks, rest) {
		if err := r.remove(ctx, guard, file, o, object.RefOf(o).Custom()); err != nil {
			return err
		}
	}
	return nil
}

// remove deletes an object, unless findLeftover spares it. If gone is true, it fails while finalizers hold the
// deleted object, and so waits for them.
func (r *rollout) remove(ctx context.Context, guard *volumeGuard, file wantedObjects, o *kube.Object, gone bool) error {
	var held *kube.Object
	err := r.Insist(ctx, o, "was not deleted", forAnswer, func(ctx context.Context) error {
		have, spared, err := r.findLeftover(ctx, r.api, r.name, file, r.has, object.RefOf(o))
		switch {
		case err == nil && spared != "" && spared == otherOwner(have):
			return r.giveBack(ctx, have)
		case err != nil || have == nil || spared != "":
			return err
		case have.GetDeletionTimestamp() == nil:
			if err := errors.Join(letRunsFinish(ctx, r.api, have), leaveReplicas(ctx, r.api, r.all, have)); err != nil {
				return err
			}
			if err := guard.retainOwned(ctx, have); err != nil {
				return err
			}
			return r.api.Remove(ctx, have)
		case gone && len(have.GetFinalizers()) > 0:
			held = have
			return errors.New("it waits for its controller to remove the finalizer " + strings.Join(have.GetFinalizers(), ", "))
		}
		return nil
	})
	if late, ok := errors.AsType[*outcome.Error](err); held != nil && ok {
		dropFinalizers := advice.Kubectl("patch").With(object.Address(object.RefOf(held))...).
			With(held.GetName(), "--type", "merge", "--patch", `{"metadata":{"finalizers":null}}`)
		late.Do = advice.Sayf("run the command again, which waits longer; "+
			"if that controller is gone, skip its cleanup with `%s`", dropFinalizers)
	}
	return err
}
