package addons

import (
	"context"

	"bastide/internal/addons/applied"
	"bastide/internal/addons/nulls"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// applyDroppingNulls applies an object. If the API server refuses a custom resource, it tries again without its empty
// keys. They are not dropped from an accepted object: bastide owns those fields, so an apply without them could delete
// what a webhook has filled in there.
func applyDroppingNulls(
	ctx context.Context, api *kube.Client, o *kube.Object, how kube.Applying,
) (*kube.Object, error) {
	now, refusal := applyWithStrategy(ctx, api, o, how)
	if !final(refusal) || !object.RefOf(o).Custom() {
		return now, refusal
	}

	pruned, err := nulls.Drop(ctx, api, o)
	if err != nil {
		return nil, err
	}
	if pruned != nil {
		o = pruned
		now, refusal = api.Apply(ctx, o, how)
	}

	if paths := emptiedMaps(o, refusal); len(paths) > 0 {
		return emptyThenApply(ctx, api, o, paths, how)
	}
	return now, refusal
}

// appliedWithoutNulls reports, without a dry run, whether have is the custom resource o without its empty keys.
func appliedWithoutNulls(ctx context.Context, api *kube.Client, o, have *kube.Object) bool {
	if !object.RefOf(o).Custom() {
		return false
	}

	pruned, _ := nulls.Drop(ctx, api, o) // after a failure, the object counts as not compared
	return pruned != nil && applied.Already(have, pruned)
}
