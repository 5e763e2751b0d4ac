// Package applied tells from an object in the cluster that applying it again would change nothing. That
// saves a dry run, which costs an API server many times as much as a read.
//
// A server-side apply sets the fields that it names, and removes those that its manager named before and
// names no more. The object's managedFields list the latter. So nothing changes if the manager has exactly
// the fields that it would send, and each has its value. Nothing has to be stored for that.
package applied

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
)

// fields are a part of managedFields: "f:name" is a key of a map, "k:{...}" an item of a list by its keys,
// "v:..." an item by its value, and "." the part itself. A part without any is replaced as a whole.
type fields = map[string]any

// Already says whether want is applied to the object have, and nobody has changed its fields since. False does not
// mean that they differ, only that a dry run has to decide.
func Already(have, want *kube.Object) bool {
	owned := ownedOf(have, want.GetAPIVersion())
	if len(owned) == 0 {
		return false
	}
	live := content(have.Object)
	sent := content(want.Object)
	c := comparison{builtIn: isBuiltIn(want)}
	if c.part(owned, "", sent, sent, live) {
		return true
	}
	stored, known := asStored(want)
	return known && c.part(owned, "", sent, content(stored), live)
}

// ownedOf finds the fields that bastide has applied in a version of the kind.
func ownedOf(have *kube.Object, version string) fields {
	field, _, _ := unstructured.NestedFieldNoCopy(have.Object, "metadata", "managedFields")
	entries, _ := field.([]any)
	for _, entry := range entries {
		e, _ := entry.(map[string]any)
		if e["manager"] == kube.Manager && e["operation"] == string(metav1.ManagedFieldsOperationApply) &&
			e["subresource"] == nil && e["apiVersion"] == version {
			owned, _ := e["fieldsV1"].(fields)
			owned = maps.Clone(owned)
			delete(owned, "f:status")
			return owned
		}
	}
	return nil
}

// content returns an object without the fields that identify it, and without its status, which no plan compares.
func content(object map[string]any) map[string]any {
	out := maps.Clone(object)
	for _, key := range []string{"apiVersion", "kind", "status"} {
		delete(out, key)
	}
	if meta, is := out["metadata"].(map[string]any); is {
		meta = maps.Clone(meta)
		for _, key := range []string{"name", "namespace", "creationTimestamp"} {
			delete(meta, key)
		}
		out["metadata"] = meta
		if len(meta) == 0 {
			delete(out, "metadata")
		}
	}
	return out
}

type comparison struct {
	builtIn bool // the kind is one of Kubernetes itself
}

// part says whether an apply would leave the value of the key name unchanged. owned are the fields that bastide
// manages in that value, sent is what it would apply, stored is sent as the API server would store it, and live is
// what the cluster has.
func (c comparison) part(owned fields, name string, sent, stored, live any) bool {
	if len(owned) == 0 {
		return c.equal(name, stored, live) || c.keepsLiveMap(name, sent)
	}
	switch sent := sent.(type) {
	case map[string]any:
		stored, _ := stored.(map[string]any)
		live, _ := live.(map[string]any)
		return c.keys(owned, sent, stored, live)
	case []any:
		stored, _ := stored.([]any)
		live, _ := live.([]any)
		return len(stored) == len(sent) && c.items(owned, name, sent, stored, live)
	}
	return false
}

// keys does the work of part for a map: each owned key has to be sent again, and each sent key has to be unchanged.
func (c comparison) keys(owned fields, sent, stored, live map[string]any) bool {
	for key := range owned {
		name, _ := strings.CutPrefix(key, "f:")
		if _, has := sent[name]; !has && key != "." {
			return false // it would be removed
		}
	}
	for name, value := range sent {
		below, owns := owned["f:"+name].(fields)
		if (owns && !c.part(below, name, value, stored[name], live[name])) || (!owns && !c.namesNothing(value, live[name])) {
			return false
		}
	}
	return true
}

// namesNothing says that a value has no field that a manager could own, and would add none.
func (c comparison) namesNothing(sent, live any) bool {
	switch sent := sent.(type) {
	case []any:
		return c.builtIn && len(sent) == 0 && live == nil
	case map[string]any:
		live, is := live.(map[string]any)
		for name, value := range sent {
			if !c.namesNothing(value, live[name]) {
				return false
			}
		}
		return is && len(sent) > 0 // an empty map is a field
	}
	return false
}

// items does the work of part for a list whose items are managed one by one. Their order has to match too, because
// an apply sorts the items as it sends them.
func (c comparison) items(owned fields, name string, sent, stored, live []any) bool {
	at := slices.Repeat([]int{-1}, len(sent)) // in live
	for key, below := range owned {
		if key == "." {
			continue
		}
		i := find(sent, key)
		j := find(live, key)
		below, _ := below.(fields)
		if i < 0 || j < 0 || at[i] >= 0 || !c.part(below, name, sent[i], stored[i], live[j]) {
			return false
		}
		at[i] = j
	}
	return !slices.Contains(at, -1) && slices.IsSorted(at)
}

// find is the index of the one item that a key of managedFields names, or -1. An item may leave a part of
// its key to the default, as the protocol of a port.
func find(list []any, key string) int {
	var named any
	if len(key) < 2 || json.Unmarshal([]byte(key[2:]), &named) != nil {
		return -1
	}
	keys, _ := named.(map[string]any)
	var whole, partly []int
	for i, item := range list {
		values, _ := item.(map[string]any)
		same, lacks := 0, 0
		for name, value := range keys {
			if values[name] == nil {
				lacks++
			} else if (comparison{}).equal(name, value, values[name]) {
				same++
			}
		}
		switch {
		case key[0] == 'v' && (comparison{}).equal("", named, item), key[0] == 'k' && same > 0 && same == len(keys):
			whole = append(whole, i)
		case key[0] == 'k' && same > 0 && same+lacks == len(keys):
			partly = append(partly, i)
		}
	}
	if len(whole) == 0 {
		whole = partly
	}
	if len(whole) != 1 {
		return -1
	}
	return whole[0]
}

// equal compares values that an apply replaces as a whole.
func (c comparison) equal(name string, stored, live any) bool {
	switch stored := stored.(type) {
	case map[string]any:
		live, is := live.(map[string]any)
		for key, value := range stored {
			if _, has := live[key]; !has || !c.equal(key, value, live[key]) {
				return false
			}
		}
		for key, value := range live {
			if _, has := stored[key]; !has && !c.isDefault(name, key, value) {
				return false
			}
		}
		return is
	case []any:
		live, is := live.([]any)
		return is && slices.EqualFunc(stored, live, func(a, b any) bool { return c.equal(name, a, b) })
	case float64:
		if whole, is := live.(int64); is {
			return stored == float64(whole) && int64(stored) == whole
		}
	}
	return stored == live
}
