package talos

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"bastide/internal/kube"
	"bastide/internal/talos/reach"
)

// Talos never applies an object of its manifests twice, so one that is deleted or overwritten stays so.

// Manifests gives objects Talos's version back.
type Manifests struct{ *Cluster }

// Reclaim gives Talos's version to an object that an add-on has overwritten. It reports false if no manifest has it.
func (c Manifests) Reclaim(ctx context.Context, api *kube.Client, have *kube.Object) (bool, error) {
	same := func(o manifested) bool {
		return o.GetKind() == have.GetKind() && o.GetName() == have.GetName() &&
			(have.GetNamespace() == "" || cmp.Or(o.GetNamespace(), "default") == have.GetNamespace())
	}
	objects, err := c.manifests(ctx, c.source(), nil)
	if err == nil && !slices.ContainsFunc(objects, same) { // a failed download must not hold up Talos's own objects
		objects, err = c.manifests(ctx, c.source(), func(string) bool { return true })
	}
	if err != nil {
		return false, err
	}
	i := slices.IndexFunc(objects, same)
	if i < 0 {
		return false, nil
	}
	objects[i].keepInventory(have)
	_, err = api.Apply(ctx, objects[i].Object, kube.Applying{Force: true, As: talosOwner.Applies})
	return true, err
}

// missingObjects returns the deleted objects that one of Talos's programs needs. A program that is deleted itself, or
// that another manages, may have been replaced on purpose, so its objects do not count.
func missingObjects(find finder, objects []manifested) (missing []manifested, _ error) {
	for _, program := range objects {
		if len(imagesIn(program.Object)) == 0 {
			continue
		}
		have, err := find(program.Object)
		if err != nil {
			return nil, err
		}
		if have == nil || !talosOwner.Owns(have) {
			continue
		}

		parts := slices.DeleteFunc(slices.Clone(objects), func(o manifested) bool {
			return !strings.HasPrefix(o.manifest, program.manifest) || len(imagesIn(o.Object)) > 0
		})
		found := make([]*kube.Object, len(parts))
		errs := make([]error, len(parts))
		reach.Each(len(parts), reach.AtOnce, func(i int) { found[i], errs[i] = find(parts[i].Object) })
		if err := cmp.Or(errs...); err != nil {
			return nil, err
		}
		for i, part := range parts {
			if found[i] == nil {
				missing = append(missing, part)
			}
		}
	}
	return missing, nil
}

// createMissing creates those objects again.
func (c Manifests) createMissing(ctx context.Context, api *kube.Client) error {
	objects, err := c.manifests(ctx, c.source(), nil)
	if err != nil {
		return err
	}
	missing, err := missingObjects(func(o *kube.Object) (*kube.Object, error) { return api.Find(ctx, o) }, objects)
	if err != nil {
		return err
	}
	for _, o := range missing {
		if _, err := api.Apply(ctx, o.Object, kube.Applying{As: talosOwner.Applies}); err != nil {
			return err
		}
		c.Reach.Note(o.String(), "created again")
	}
	return nil
}
