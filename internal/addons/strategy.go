package addons

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// Kubernetes fills in rollingUpdate for a workload, and then refuses any other strategy while that block is there. No
// apply removes it, so a patch does.

// strategyFields has, by kind, the field of the spec with the strategy.
var strategyFields = map[string]string{"Deployment.apps": "strategy", "StatefulSet.apps": "updateStrategy"}

// strategyManager owns the patched field until the apply does. If it stayed, the field could never leave the file.
const strategyManager = kube.Manager + "-strategy"

// applyWithStrategy applies an object, and removes the defaults of an old strategy if they are in the way.
func applyWithStrategy(ctx context.Context, api *kube.Client, o *kube.Object, how kube.Applying) (*kube.Object, error) {
	now, err := api.Apply(ctx, o, how)
	field, has := strategyFields[object.RefOf(o).GroupKind().String()]
	if has && blockedByDefaults(o, field, err) {
		now, err = switchStrategy(ctx, api, o, field, how)
	}
	if has && err == nil && !how.Try {
		err = api.Disown(ctx, now, strategyManager)
	}
	return now, err
}

// blockedByDefaults reports whether the API server refuses a rollingUpdate that the file does not have.
func blockedByDefaults(o *kube.Object, field string, err error) bool {
	own, _, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", field, "rollingUpdate")
	told := kube.Answer(err)
	return own == nil && told != nil && told.Details != nil &&
		slices.ContainsFunc(told.Details.Causes, func(c metav1.StatusCause) bool {
			return c.Field == "spec."+field+".rollingUpdate"
		})
}

// switchStrategy changes the strategy before the other fields, so that new pods already come by the new one. It
// changes nothing if the API server would refuse those fields.
func switchStrategy(
	ctx context.Context, api *kube.Client, o *kube.Object, field string, how kube.Applying,
) (*kube.Object, error) {
	name := object.Text(o, "spec", field, "type")
	rest := o.DeepCopy()
	unstructured.RemoveNestedField(rest.Object, "spec", field)
	tried, err := api.Apply(ctx, rest, kube.Applying{Try: true, Force: how.Force})
	if err != nil {
		return nil, err
	}
	if how.Try {
		return tried, unstructured.SetNestedStringMap(tried.Object, map[string]string{"type": name}, "spec", field)
	}
	uri, err := api.URI(ctx, o)
	if err != nil {
		return nil, err
	}
	patch := map[string]map[string]map[string]*string{"spec": {field: {"type": &name, "rollingUpdate": nil}}}
	if err := api.PatchAs(ctx, strategyManager, uri, patch); err != nil {
		return nil, err
	}
	return api.Apply(ctx, o, how)
}
