package addons

import (
	"regexp"
	"slices"
	"strings"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// Kubernetes has no schema for references, but its own kinds and most custom ones follow its conventions for the
// names of fields, such as secretName, configMapKeyRef and imagePullSecrets.

// referableKinds are those that referencesOf finds.
var referableKinds = []string{"ConfigMap", "Secret", "ServiceAccount", "PriorityClass", "RuntimeClass"}

var referenceField = regexp.MustCompile(`(?i)(` + strings.Join(referableKinds, "|") + `)s?(name|(key)?ref)?s?$`)

// references are the objects that another one names. One without a namespace may be in any.
type references []object.Ref

func (all references) has(r object.Ref) bool {
	return slices.ContainsFunc(all, func(named object.Ref) bool {
		samePlace := named.Namespace == r.Namespace || named.Namespace == "" || r.Namespace == ""
		return named.Kind == r.Kind && named.Name == r.Name && samePlace
	})
}

func referencesOf(o *kube.Object) references {
	var all references
	for field, value := range o.Object {
		if field != "metadata" && field != "status" {
			all.add(value, object.Ref{Kind: kindNamedBy(field), Namespace: o.GetNamespace()})
		}
	}
	return all
}

// add appends the references in a value. like has the kind that the name of its field suggests, if any.
func (all *references) add(value any, like object.Ref) {
	switch value := value.(type) {
	case string:
		like.Name = value
		if like.Kind != "" {
			*all = append(*all, like)
		}
	case []any:
		for _, item := range value {
			all.add(item, like)
		}
	case map[string]any:
		if namespace, _ := value["namespace"].(string); namespace != "" {
			like.Namespace = namespace
		}
		for _, like.Kind = range kindsNamedBy(value, like.Kind) {
			all.add(value["name"], like)
		}
		for field, inner := range value {
			all.add(inner, object.Ref{Kind: kindNamedBy(field), Namespace: like.Namespace})
		}
	}
}

func kindNamedBy(field string) string {
	if field == "certificateRefs" { // of a Gateway
		return "Secret"
	}
	match := referenceField.FindStringSubmatch(field)
	if match == nil {
		return ""
	}
	return referableKinds[slices.IndexFunc(referableKinds, func(k string) bool { return strings.EqualFold(k, match[1]) })]
}

// kindsNamedBy returns the kinds of which the name in a mapping may be that of an object.
func kindsNamedBy(mapping map[string]any, ofField string) []string {
	kind, _ := mapping["kind"].(string)
	switch {
	case kind != "":
		return []string{kind}
	case ofField == "" && mapping["key"] != nil: // it selects a key, as the passwords of many operators do
		return []string{"Secret", "ConfigMap"}
	}
	return []string{ofField}
}
