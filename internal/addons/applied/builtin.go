package applied

import (
	"encoding/json"
	"slices"

	"k8s.io/apimachinery/pkg/runtime"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/client-go/kubernetes/scheme"

	"bastide/internal/kube"
)

// isBuiltIn says whether an object is of a kind of Kubernetes itself. An API server does not store such objects
// exactly as they were sent.

func isBuiltIn(o *kube.Object) bool { return scheme.Scheme.Recognizes(o.GroupVersionKind()) }

// asStored returns an object as the API server would store it, apart from defaults: without the empty values that
// its Go type drops, and with quantities in their canonical form. known is false if no built-in type can read the
// object.
func asStored(o *kube.Object) (stored map[string]any, known bool) {
	typed, err := scheme.Scheme.New(o.GroupVersionKind())
	if err != nil || runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(o.Object, typed, true) != nil {
		return nil, false
	}
	text, err := json.Marshal(typed)
	known = err == nil && utiljson.Unmarshal(text, &stored) == nil
	return stored, known
}

// defaults are the API server's defaults for fields inside the lists and maps that an apply replaces as a whole, and
// inside guards. The key is the name of the field's parent, and then its own. A default that is missing here only costs
// a dry run.
var defaults = map[[2]string]string{
	{"fieldRef", "apiVersion"}: "v1",
	{"ports", "protocol"}:      "TCP", // of a NetworkPolicy
	{"roleRef", "apiGroup"}:    "rbac.authorization.k8s.io",
	{"rules", "scope"}:         "*", // of a webhook
	{"resourceRules", "scope"}: "*",

	{"subjects", "apiGroup"}:            "rbac.authorization.k8s.io",
	{"spec", "failurePolicy"}:           "Fail",
	{"matchConstraints", "matchPolicy"}: "Equivalent",
	{"matchResources", "matchPolicy"}:   "Equivalent",

	{"volumeClaimTemplates", "apiVersion"}: "v1",
	{"volumeClaimTemplates", "kind"}:       "PersistentVolumeClaim",
	{"spec", "volumeMode"}:                 "Filesystem",
	{"status", "phase"}:                    "Pending",
}

// isDefault says that the API server would give a field this value if it was not sent.
func (c comparison) isDefault(parent, name string, value any) bool {
	if selector, is := value.(map[string]any); is {
		return c.builtIn && len(selector) == 0 && (parent == "matchConstraints" || parent == "matchResources") &&
			(name == "namespaceSelector" || name == "objectSelector")
	}
	text, has := defaults[[2]string{parent, name}]
	return c.builtIn && has && value == text
}

// keepsLiveMap says whether sent is an empty map, such as labels, that an apply merges into the live one without
// changing it. Charts often send these maps without any key.
func (c comparison) keepsLiveMap(name string, sent any) bool {
	keys, isMap := sent.(map[string]any)
	return c.builtIn && (sent == nil || (isMap && len(keys) == 0)) &&
		slices.Contains([]string{"annotations", "labels", "strategy", "updateStrategy"}, name)
}
