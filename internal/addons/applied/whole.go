package applied

import (
	"encoding/json"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

// Exactly says whether have has the content of want and nothing else, apart from the API server's defaults. False can
// also mean a default that this package does not know.
func Exactly(have, want *kube.Object) bool {
	c := comparison{builtIn: isBuiltIn(want)}
	live := kube.Content(have)

	// Most objects are stored as they are written, which spares the conversion.
	return c.equal("", kube.Content(want), live) || c.equal("", storedContent(want), live)
}

// Replaced predicts have after its content is replaced with that of want.
func Replaced(have, want *kube.Object) *kube.Object {
	live := kube.Content(have)
	out := maps.Clone(have.Object)
	for key := range live {
		delete(out, key)
	}
	c := comparison{builtIn: isBuiltIn(want)}
	for key, value := range storedContent(want) {
		out[key] = c.withDefaults(key, value, live[key])
	}
	return &kube.Object{Object: out}
}

// ByOthers says whether somebody besides bastide may have written a part of an object's content. If not, the fields
// that bastide did not send come from the API server.
func ByOthers(have *kube.Object) bool {
	ofOthers := func(e metav1.ManagedFieldsEntry) bool {
		if e.Manager == kube.Manager || e.FieldsV1 == nil {
			return false
		}
		var owned fields
		err := json.Unmarshal(e.FieldsV1.GetRawBytes(), &owned)
		delete(owned, "f:metadata")
		delete(owned, "f:status")
		return err != nil || len(owned) > 0
	}
	return len(ownedOf(have, have.GetAPIVersion())) == 0 || slices.ContainsFunc(have.GetManagedFields(), ofOthers)
}

func storedContent(o *kube.Object) map[string]any {
	if stored, known := asStored(o); known {
		o = &kube.Object{Object: stored}
	}
	return kube.Content(o)
}

// withDefaults returns stored, the value of the key name, with the defaults that live has.
func (c comparison) withDefaults(name string, stored, live any) any {
	switch stored := stored.(type) {
	case map[string]any:
		live, _ := live.(map[string]any)
		out := map[string]any{}
		for key, value := range live {
			if c.isDefault(name, key, value) {
				out[key] = value
			}
		}
		for key, value := range stored {
			out[key] = c.withDefaults(key, value, live[key])
		}
		return out
	case []any:
		live, _ := live.([]any)
		out := slices.Clone(stored)
		for i := range min(len(stored), len(live)) {
			out[i] = c.withDefaults(name, stored[i], live[i])
		}
		return out
	}
	return stored
}
