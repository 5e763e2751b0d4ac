package addons

import (
	"context"
	"slices"
	"strings"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	v1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/pruning"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/plan"
)

// planPrunedFields names the objects that lose fields because an add-on narrows their definition. Kubernetes then hides
// these fields at once, and drops them at the next write.
func planPrunedFields(ctx context.Context, api *kube.Client, step *plan.Observed, a addOn, sights []seen) {
	for i, o := range a.objects {
		changesSchema := slices.ContainsFunc(sights[i].changes, func(c change) bool {
			return below(c.Field.Path, "spec.versions")
		})
		if _, is := object.Defines(o); !is || !changesSchema {
			continue
		}
		lines, err := prunedObjects(ctx, api, o)
		if err != nil {
			lines = plan.Lines{{Object: object.RefOf(o).Planned(), Effects: plan.Unforeseen,
				Text: object.RefOf(o).String() + ": could not find out whether its objects lose fields: " + kube.Why(err)}}
		}
		addLines(step, lines...)
	}
}

// prunedObjects judges the objects in each version that the cluster serves now and afterwards.
func prunedObjects(ctx context.Context, api *kube.Client, o *kube.Object) (lines plan.Lines, _ error) {
	var d v1.CustomResourceDefinition
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &d); err != nil {
		return nil, err
	}
	for _, version := range d.Spec.Versions {
		if version.Schema == nil || version.Schema.OpenAPIV3Schema == nil || !version.Served {
			continue
		}
		objects, err := api.ListAs[map[string]any](ctx, kube.NewResource(d.Spec.Group+"/"+version.Name, d.Spec.Names.Plural))
		if apierrors.IsNotFound(err) { // the version is new
			continue
		}
		if err != nil {
			return nil, err
		}
		allowed, err := structuralSchema(version.Schema.OpenAPIV3Schema)
		if err != nil {
			return nil, err
		}
		for _, fields := range objects {
			lost := pruning.PruneWithOptions(fields, allowed, true, schema.UnknownFieldPathOptions{TrackUnknownFieldPaths: true})
			lost = slices.DeleteFunc(lost, func(path string) bool { return below(path, "status") }) // its operator writes that
			object := object.RefOf(&kube.Object{Object: fields}).Planned()
			named := slices.ContainsFunc(lines, func(l plan.Line) bool { return l.Object == object })
			if len(lost) > 0 && !named {
				lines.Add(plan.Line{Op: plan.ObjectPruned, Object: object, Related: strings.Join(lost, ", "), Effects: plan.Harms})
			}
		}
	}
	return lines, nil
}

func structuralSchema(wanted *v1.JSONSchemaProps) (*schema.Structural, error) {
	var props apiextensions.JSONSchemaProps
	if err := v1.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(wanted, &props, nil); err != nil {
		return nil, err
	}
	return schema.NewStructural(&props)
}
