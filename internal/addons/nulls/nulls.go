// Package nulls removes the empty keys of a custom resource, as an API server does when Helm 3 creates it. Server-side
// apply keeps these nulls, and validation then refuses them.
//
// The rules are those of the packages pruning and defaulting in k8s.io/apiextensions-apiserver/pkg/apiserver/schema.
package nulls

import (
	"context"
	"encoding/json"
	"maps"
	"path"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/kube"
)

// Drop returns a copy of a custom resource without the nulls that its definition in the cluster does not allow. It
// returns nil if there are no such nulls.
func Drop(ctx context.Context, api *kube.Client, o *kube.Object) (*kube.Object, error) {
	if !containsNull(o.Object) {
		return nil, nil
	}

	uri, err := api.URI(ctx, o)
	if err != nil {
		return nil, err
	}

	var d definition
	name := path.Base(path.Dir(uri)) + "." + o.GroupVersionKind().Group
	err = api.Get(ctx, kube.CustomResourceDefinitions.Named(name), &d)
	if err != nil && !apierrors.IsNotFound(err) { // the kinds of an aggregated API server have no definition
		return nil, err
	}
	return d.drop(o), nil
}

// DropBy is Drop with a given CustomResourceDefinition. It also returns nil if that is nil or malformed.
func DropBy(crd, o *kube.Object) *kube.Object {
	if crd == nil || !containsNull(o.Object) {
		return nil
	}

	var d definition
	text, err := crd.MarshalJSON()
	if err != nil || json.Unmarshal(text, &d) != nil {
		return nil
	}
	return d.drop(o)
}

func containsNull(value any) bool {
	switch value := value.(type) {
	case map[string]any:
		return containsNull(slices.Collect(maps.Values(value)))
	case []any:
		return slices.ContainsFunc(value, containsNull)
	}
	return value == nil
}

// definition holds the schemas of a CustomResourceDefinition.
type definition struct {
	Spec struct {
		Versions []struct {
			Name   string
			Schema struct{ OpenAPIV3Schema *schema }
		}
	}
}

func (d definition) drop(o *kube.Object) *kube.Object {
	for _, version := range d.Spec.Versions {
		root := version.Schema.OpenAPIV3Schema
		if version.Name != o.GroupVersionKind().Version || root == nil {
			continue
		}

		root.Resource = true
		if pruned := o.DeepCopy(); root.prune(pruned.Object, false) > 0 {
			return pruned
		}
	}
	return nil
}

// schema is the part of an OpenAPI schema that decides about nulls.
type schema struct {
	Nullable             bool
	Default              json.RawMessage
	Properties           map[string]*schema
	AdditionalProperties *mapValues
	Items                *schema
	FreeForm             bool `json:"x-kubernetes-preserve-unknown-fields"`
	Resource             bool `json:"x-kubernetes-embedded-resource"`
}

// mapValues describes the values of a map. Its schema is nil if the definition gives only a boolean.
type mapValues struct{ schema *schema }

func (m *mapValues) UnmarshalJSON(text []byte) error {
	if text[0] != '{' {
		return nil
	}
	return json.Unmarshal(text, &m.schema)
}

// prune removes keys from a value, and counts them. The items of a free-form list are free-form too.
func (s *schema) prune(value any, inFreeList bool) (removed int) {
	if s == nil {
		return 0
	}

	freeForm := s.FreeForm || inFreeList
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			removed += s.Items.prune(item, freeForm)
		}
	case map[string]any:
		for key, inner := range value {
			switch {
			case s.Resource && key == "metadata": // it has a Go type, which accepts nulls
			case inner != nil:
				removed += s.of(key).prune(inner, false)
			case !s.keepsNull(key, freeForm):
				delete(value, key)
				removed++
			}
		}
	}
	return removed
}

// of returns the schema of a key, or nil.
func (s *schema) of(key string) *schema {
	if s.Properties[key] == nil && s.AdditionalProperties != nil {
		return s.AdditionalProperties.schema
	}
	return s.Properties[key]
}

// keepsNull reports whether a null means something else than a missing key. A missing property gets its default, but
// an entry of a map gets it only if its key is there.
func (s *schema) keepsNull(key string, freeForm bool) bool {
	switch own := s.of(key); {
	case own == nil:
		return freeForm || s.AdditionalProperties != nil
	case s.Properties[key] == nil:
		return own.Nullable || own.Default != nil
	default:
		return own.Nullable
	}
}
