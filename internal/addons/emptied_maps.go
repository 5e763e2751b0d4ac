package addons

import (
	"cmp"
	"context"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
)

// When an apply removes the last key of a map in a custom resource, the API server turns the map into a null, and then
// refuses that. So a patch removes those keys first. It cannot reach a map inside a list.

// emptiedMaps returns the paths of an object's empty maps that the API server has refused as nulls.
func emptiedMaps(o *kube.Object, refusal error) (paths [][]string) {
	told := kube.Answer(refusal)
	if told == nil || told.Details == nil {
		return nil
	}

	for _, cause := range told.Details.Causes {
		path := strings.Split(cause.Field, ".")
		sent, isMap, _ := unstructured.NestedMap(o.Object, path...)
		if isMap && len(sent) == 0 && strings.Contains(cause.Message, `must be of type object: "null"`) {
			paths = append(paths, path)
		}
	}
	return paths
}

// emptyThenApply empties some maps of an object, and then applies it. It changes nothing if the API server would refuse
// either step.
func emptyThenApply(
	ctx context.Context, api *kube.Client, o *kube.Object, paths [][]string, how kube.Applying,
) (*kube.Object, error) {
	var have kube.Object
	uri, err := api.URI(ctx, o)
	if err == nil {
		err = api.Get(ctx, uri, &have)
	}
	if err != nil {
		return nil, err
	}

	rest := o.DeepCopy()
	patch := map[string]any{}
	for _, path := range paths {
		present := copyMap(&have, rest, path)
		for key := range present {
			present[key] = nil
		}
		_ = unstructured.SetNestedMap(patch, present, path...) // the path leads only through maps
	}

	var emptied kube.Object
	tried, refusal := api.Apply(ctx, rest, kube.Applying{Try: true, Force: how.Force, As: how.As})
	err = api.TryPatch(ctx, uri, patch, &emptied)
	if err := cmp.Or(refusal, err); err != nil {
		return nil, err
	}
	if how.Try {
		for _, path := range paths {
			copyMap(&emptied, tried, path)
		}
		return tried, nil
	}

	if err := api.Patch(ctx, uri, patch); err != nil {
		return nil, err
	}
	return api.Apply(ctx, o, how)
}

// copyMap copies the map at a path from one object to another, and returns a further copy.
func copyMap(from, to *kube.Object, path []string) map[string]any {
	value, _, _ := unstructured.NestedMap(from.Object, path...)
	_ = unstructured.SetNestedMap(to.Object, value, path...) // the path leads only through maps
	return value
}
