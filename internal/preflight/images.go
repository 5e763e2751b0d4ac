package preflight

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"bastide/internal/preflight/registry"
)

// checkAddOnImages asks the registries for the images of the built-in add-ons. It does so only for a new cluster, so
// that no repair waits for a registry.
func checkAddOnImages(ctx context.Context, in Input) List {
	if in.LookupEnv == nil || in.AddOnImages == nil || !in.First || !in.buys() {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()

	addOnOf := in.AddOnImages()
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
	if len(unchecked) > 0 {
		found = append(found, warn("could not check that the images of "+strings.Join(unchecked, ", ")+" exist",
			"their registries did not answer, or need a login",
			"if you have changed their versions or images, check those for typing errors")...)
	}
	return found
}

// missingImage refuses an image that its registry lacks, unless the nodes could get it from a mirror.
func missingImage(in Input, image, addOn string, err error) List {
	what := "the image " + image + " of the add-on " + addOn + " does not exist"
	if in.Estate.PullsThroughMirror() {
		return warn(what, err.Error(), "check that the registry mirror in your patches has it")
	}
	return refuse(what, err.Error()+", so the add-on would not start",
		"set its version in the file to an earlier release; the image of a new one can take some days")
}
