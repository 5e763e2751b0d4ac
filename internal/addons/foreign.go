package addons

import (
	"context"
	"errors"

	"bastide/internal/addons/takeover"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// foreign is what the cluster has in the place of a built-in add-on that bastide has not installed yet. A plan and a
// rollout both look, because a rollout can follow a plan that could not read the cluster.
type foreign struct {
	cilium  *takeover.Cilium // nil unless the add-on takes one over
	refusal *outcome.Error
}

func findForeign(
	ctx context.Context, api *kube.Client, e *estate.Estate, a addOn, all []addOn, known inventories,
) (f foreign, _ error) {
	if _, installed := known[a.name]; installed || a.application {
		return f, nil
	}
	coming := takeover.AddOn{Estate: e, Name: a.name, Objects: a.objects, InFile: objectsOf(all)}
	err := coming.RefuseSecond(ctx, api)
	if err == nil {
		f.cilium, err = coming.RunningCilium(ctx, api)
	}
	if refusal, is := errors.AsType[*outcome.Error](err); is && refusal.Code == outcome.Refused {
		return foreign{refusal: refusal}, nil
	}
	return f, err
}

// addTo completes the observed step of the add-on.
func (f foreign) addTo(out *plan.Live, addOn string) {
	id := blueprint.ID(blueprint.KindAddOn, addOn)
	step := out.Steps[id]
	spec, exists := step.Spec.(blueprint.AddOn)
	switch {
	case addOn == estate.StorageName && step.Broken != "": // a class that differs is best replaced while the driver runs
	case f.refusal != nil:
		out.Steps[id] = plan.Observed{Step: id, Spec: blueprint.AddOn{}, Broken: f.refusal.What + ": " + f.refusal.Why,
			Remedy: f.refusal.Do}
	case f.cilium != nil && exists:
		spec.Differ = max(spec.Differ, 1)
		step.Spec = spec
		step.Detail.Note(f.cilium.Notes()...)
		out.Steps[id] = step
	}
}

// takeOver comes before the inventory is written, which ends the search for foreign programs.
func (f foreign) takeOver(ctx context.Context, r *rollout) error {
	switch {
	case f.refusal != nil:
		return f.refusal
	case f.cilium == nil:
		return nil
	}
	return r.ApplyWithRetries(ctx, inventoryOf(r.name), "was not written", func(ctx context.Context) error {
		return f.cilium.Inherit(ctx, r.api)
	})
}

// lookAtInherited compares an object as it will be when bastide manages its installer's fields.
func lookAtInherited(ctx context.Context, api *kube.Client, o *kube.Object) (seen, error) {
	have, err := api.Find(ctx, o)
	if err != nil || have == nil {
		return seen{}, err
	}
	if have, err = kube.Inherited(have); err != nil {
		return seen{}, err
	}
	return judge(ctx, api, o, have)
}
