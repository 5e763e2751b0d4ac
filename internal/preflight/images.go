package preflight

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/preflight/registry"
)

// registryPatience is short, because a change of a running cluster waits for it too.
const registryPatience = 10 * time.Second

// checkAddOnImages asks the registries for the images of the built-in add-ons that the plan creates or changes. No
// restore waits for a registry, and only the plan of a new cluster warns of one that does not answer.
func checkAddOnImages(ctx context.Context, in Input) List {
	if in.LookupEnv == nil || in.AddOnImages == nil || in.Restoring || in.Plan.Empty() {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, registryPatience)
	defer cancel()

	addOnOf := in.AddOnImages()
	maps.DeleteFunc(addOnOf, func(_, addOn string) bool { return !in.applies(addOn) })
	var unanswered sync.Map
	found := each(slices.Sorted(maps.Keys(addOnOf)), func(image string) List {
		err := registry.Find(ctx, in.LookupEnv, image)
		if errors.Is(err, registry.ErrMissing) {
			return missingImage(in, image, addOnOf[image], err)
		}
		if err != nil {
			unanswered.Store(addOnOf[image], true)
		}
		return nil
	})

	unchecked := slices.DeleteFunc(slices.Compact(slices.Sorted(maps.Values(addOnOf))), func(addOn string) bool {
		_, open := unanswered.Load(addOn)
		return !open
	})
	if in.First && len(unchecked) > 0 {
		found = append(found, warn("could not check that the images of "+strings.Join(unchecked, ", ")+" exist",
			"their registries did not answer, or need a login",
			"if you have changed their versions or images, check those for typing errors")...)
	}
	return found
}

// applies reports whether the plan creates or changes an add-on.
func (in Input) applies(addOn string) bool {
	return slices.ContainsFunc(in.Plan.Actions, func(a plan.Action) bool {
		return a.Step.Kind == blueprint.KindAddOn && a.Step.Name == addOn && (a.Op == plan.Create || a.Op == plan.Update)
	})
}

// missingImage refuses an image that its registry lacks, unless the nodes could get it from a mirror.
func missingImage(in Input, image, addOn string, err error) List {
	what := "the image " + image + " of the add-on " + addOn + " does not exist"
	if in.Estate.PullsThroughMirror(registry.Of(image)) {
		return warn(what, err.Error(), "check that the registry mirror in your patches has it")
	}
	return refuse(what, err.Error()+", so the add-on would not start",
		"correct the add-on's version in the file; the image of a new release can take some days")
}
