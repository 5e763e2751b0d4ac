package addons

import (
	"context"
	"errors"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"bastide/internal/addons/object"
	"bastide/internal/addons/restored"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// A restore has stopped all pods, so it waits for those of held add-ons too. The file describes another release of
// them, so only their inventories say which workloads to wait for.

// restores reports whether the layer belongs to a restore.
func (l *Layer) restores() bool { return l.Partial != nil }

// workloads returns the existing workloads that an inventory lists.
func (i inventory) workloads(ctx context.Context, api *kube.Client) (all []*kube.Object, _ error) {
	for _, r := range i.objects {
		if r.APIVersion != "apps/v1" {
			continue
		}

		have, err := api.Find(ctx, r.Object())
		if err != nil {
			return nil, err
		}
		if have != nil {
			all = append(all, have)
		}
	}
	return all, nil
}

// observeHeldWorkloads makes a continued restore wait for the held add-ons that are not ready yet.
func (l *Layer) observeHeldWorkloads(ctx context.Context, api *kube.Client, known inventories, out *plan.Live) {
	for name := range out.Held {
		step, inFile := out.Steps[blueprint.ID(blueprint.KindAddOn, name)]
		if !l.restores() || !inFile {
			continue
		}

		workloads, err := known[name].workloads(ctx, api)
		if err != nil {
			out.Unreachable[step.Step] = err.Error()
		}
		for _, o := range workloads {
			if waits := waitsFor(ctx, api, o); waits != "" && step.Settled {
				step.Settled = false
				step.Status = "not ready: " + object.RefOf(o).String() + ": " + waits
			}
		}
		out.Steps[step.Step] = step
	}
}

// RemovedHolds returns the holds of add-ons that have left the file. It repeats a failed reading.
func (l *Layer) RemovedHolds(ctx context.Context) (holds []restored.Hold, err error) {
	_ = wait.PollUntilContextTimeout(ctx, time.Second, forAnswer, true, func(ctx context.Context) (bool, error) {
		ctx, cancel := context.WithTimeout(ctx, forAnswer/4) // a silent connection leaves time for others
		defer cancel()

		holds, err = l.Holds(ctx)
		return err == nil, nil
	})

	return slices.DeleteFunc(holds, func(h restored.Hold) bool {
		return slices.ContainsFunc(l.Wanted.all, func(a addOn) bool { return a.name == h.AddOn })
	}), err
}

// AwaitRemoved waits for a held add-on that has left the file, because a restore has no step for it.
func (l *Layer) AwaitRemoved(ctx context.Context, name string) error {
	api, err := l.patient()
	if err != nil {
		return err
	}
	defer api.Close()

	step := blueprint.ID(blueprint.KindAddOn, name)
	r := rollout{Layer: l, api: api, step: step, addOn: addOn{name: name}, all: l.Wanted.all}
	if err := r.begin(ctx); err != nil || r.has.withArgoCD() {
		return err
	}
	return r.awaitHeld(ctx)
}

// awaitHeld waits for the workloads of a held add-on, if this is a restore.
func (r *rollout) awaitHeld(ctx context.Context) error {
	if !r.restores() {
		return nil
	}

	var workloads []*kube.Object
	err := r.Insist(ctx, inventoryOf(r.name), "was not compared", forReady, func(ctx context.Context) (err error) {
		workloads, err = r.has.workloads(ctx, r.api)
		return err
	})
	if err != nil {
		return err
	}

	err = r.await(ctx, workloads)
	if err == nil || errors.Is(ctx.Err(), context.Canceled) {
		return err
	}

	why, _ := outcome.Explain(err)
	resume := advice.Bastide("restore", advice.Env, "--continue")
	return outcome.Fail("the add-on "+r.name+" is held as it is in the backup, and has not become ready", why,
		advice.Sayf("if that cause is temporary, run `%s`; if the backup's version cannot run, first correct the file, "+
			"and end the hold with `%s`", resume, restored.ReleaseCommand(r.name))).Because(err)
}
