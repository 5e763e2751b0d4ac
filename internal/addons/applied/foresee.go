package applied

import (
	"maps"
	"slices"
	"strings"

	"bastide/internal/kube"
)

// Foresee returns the object have with the changes that applying want certainly makes, for a user who may ask for no
// dry run. It leaves out changes that the API server's defaults could undo. So if the result equals have, an apply may
// still change the object.
func Foresee(have, want *kube.Object) *kube.Object {
	sent := content(want.Object)
	stored := sent
	if typed, known := asStored(want); known {
		stored = content(typed)
	}
	c := comparison{builtIn: isBuiltIn(want)}
	return &kube.Object{Object: c.nextKeys(ownedOf(have, want.GetAPIVersion()), "", sent, stored, have.Object)}
}

// next returns the value of the key name after an apply. sent is the file's value, stored is that value as the API
// server would keep it, and live is the cluster's. owned are the fields below it that bastide has applied before.
func (c comparison) next(owned fields, name string, sent, stored, live any) any {
	switch sent := sent.(type) {
	case nil:
		return live
	case map[string]any:
		stored, _ := stored.(map[string]any)
		if live, is := live.(map[string]any); is {
			return c.nextKeys(owned, name, sent, stored, live)
		}
		if next := c.nextKeys(nil, name, sent, stored, nil); len(next) > 0 {
			return next
		}
		return live
	case []any:
		stored, _ := stored.([]any)
		if items, _ := live.([]any); len(stored) == len(sent) && (len(sent) > 0 || (len(items) > 0 && owned != nil)) {
			return c.nextItems(owned, name, sent, stored, items)
		}
		return live
	case bool:
		if live != nil { // its Go type may drop false
			return sent
		}
	}
	if stored == nil || c.equal(name, stored, live) || (live == nil && (stored == "" || stored == false)) {
		return live
	}
	return stored
}

// plainMaps are the maps whose keys have no defaults, so an apply certainly removes a key that it stops sending.
var plainMaps = []string{"annotations", "binaryData", "data", "hard", "labels", "limits", "matchLabels", "nodeSelector",
	"parameters", "requests"}

// nextKeys returns a mapping after an apply. Keys that bastide owned and no longer sends are removed where no default
// can bring them back.
func (c comparison) nextKeys(owned fields, parent string, sent, stored, live map[string]any) map[string]any {
	out := map[string]any{}
	maps.Copy(out, live)
	for key, below := range owned {
		name, isField := strings.CutPrefix(key, "f:")
		below, _ := below.(fields)
		if _, stays := sent[name]; stays || !isField {
			continue
		}
		switch value := live[name].(type) {
		case map[string]any:
			out[name] = c.nextKeys(below, name, nil, nil, value)
		case []any:
			if c.builtIn && len(value) > 0 { // a definition can have a list as its default
				out[name] = c.nextItems(below, name, nil, nil, value)
			}
		default:
			if slices.Contains(plainMaps, parent) {
				delete(out, name)
			}
		}
	}
	for name, value := range sent {
		below, _ := owned["f:"+name].(fields)
		if next := c.next(below, name, value, stored[name], live[name]); next != nil {
			out[name] = next
		}
	}
	return out
}

// nextItems returns a list after an apply. If bastide owns single items, they are merged by their keys; otherwise the
// list is replaced.
func (c comparison) nextItems(owned fields, name string, sent, stored, live []any) []any {
	if len(owned) == 0 { // an apply replaces the list
		out := slices.Clone(stored)
		for i := range min(len(sent), len(live)) {
			out[i] = c.next(nil, name, sent[i], stored[i], live[i])
		}
		return out
	}
	out := slices.Clone(live)
	placed := map[int]bool{}
	gone := map[int]bool{}
	for key, below := range owned {
		below, _ := below.(fields)
		i := find(sent, key)
		j := find(live, key)
		switch {
		case j < 0:
		case i < 0:
			gone[j] = true
		default:
			out[j] = c.next(below, name, sent[i], stored[i], live[j])
			placed[i] = true
		}
	}
	for j := range slices.Backward(live) {
		if gone[j] {
			out = slices.Delete(out, j, j+1)
		}
	}
	for i := range sent {
		has := func(item any) bool { return c.equal(name, c.next(nil, name, sent[i], stored[i], item), item) }
		if !placed[i] && !slices.ContainsFunc(out, has) { // another manager may own it
			out = append(out, stored[i])
		}
	}
	return out
}
