package addons

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"bastide/internal/addons/profile"
	"bastide/internal/kube"
	"bastide/internal/outcome/mask"
	"bastide/internal/plan"
)

// served are the fields that the API server sets by itself.
var served = []string{
	"status", "metadata.managedFields", "metadata.resourceVersion", "metadata.generation", "metadata.uid", "metadata.creationTimestamp",
	"metadata.annotations." + putBack, // or bastide
}

// change is something that an apply would do to an object. Its line lacks the object; see linesOf.
type change struct {
	plan.Line
	have, want any // the values of its field, which might be secret
}

// uncompared is the change of an object for which no dry run is possible yet.
func uncompared(why string) []change {
	return []change{{Line: plan.Line{Op: plan.ObjectUncompared, Why: why, Effects: plan.Unforeseen}}}
}

// compare says, field by field, how an object would change.
func compare(have, want *kube.Object) []change {
	c := comparison{rules: rulesOf(have, want), secret: want.GetKind() == "Secret"}
	c.walk("", rootOf(want), have.Object, want.Object)
	return c.changes
}

type comparison struct {
	rules   mask.Rules
	secret  bool // the object is a Secret, whose annotations can repeat its data
	changes []change
}

// walk compares two values. keys is their path without the places in lists, as the rules need it.
func (c *comparison) walk(path string, keys []string, have, want any) {
	if slices.Contains(served, path) {
		return
	}
	from, isMap := have.(map[string]any)
	to, areMaps := want.(map[string]any)
	old, isList := have.([]any)
	next, areLists := want.([]any)
	switch {
	case isMap && areMaps:
		all := maps.Clone(from)
		maps.Copy(all, to)
		for _, key := range slices.Sorted(maps.Keys(all)) {
			c.walk(strings.TrimPrefix(path+"."+key, "."), append(slices.Clip(keys), key), from[key], to[key])
		}
	case isList && areLists:
		c.walkList(path, keys, old, next)
	case text(have) != text(want):
		field := plan.Field{Path: path, From: c.masked(keys, have), To: c.masked(keys, want)}
		c.changes = append(c.changes, change{plan.Line{Op: plan.ObjectChanged, Field: field}, have, want})
	}
}

func (c *comparison) masked(keys []string, value any) string {
	switch {
	case value == nil:
		return ""
	case c.secret:
		return text(mask.Hidden)
	}
	return text(c.rules.Value(keys, value, nil))
}

// walkList compares the items that have the same key, so that one more item does not look like a change of all later
// ones. Where no item comes, goes or moves, a path has positions.
func (c *comparison) walkList(path string, keys []string, old, next []any) {
	was, is := c.itemKeys(keys, old, next)
	if slices.Equal(was, is) {
		for i := range max(len(old), len(next)) {
			c.walk(fmt.Sprintf("%s[%d]", path, i), keys, at(old, i), at(next, i))
		}
		return
	}

	var before, after []string // the order of the items that stay
	for i, key := range was {
		if slices.Contains(is, key) {
			before = append(before, key)
		} else {
			c.walk(itemPath(path, key, old[i], i), keys, old[i], nil)
		}
	}
	for i, key := range is {
		j := slices.Index(was, key)
		if j >= 0 {
			after = append(after, key)
		}
		c.walk(itemPath(path, key, next[i], i), keys, at(old, j), next[i])
	}
	if !slices.Equal(before, after) {
		field := plan.Field{Path: path + " (order)", From: text(before), To: text(after)}
		c.changes = append(c.changes, change{plan.Line{Op: plan.ObjectChanged, Field: field}, before, after})
	}
}

func itemPath(path, key string, item any, position int) string {
	if _, isMap := item.(map[string]any); isMap {
		return path + "[" + key + "]"
	}
	return fmt.Sprintf("%s[%d]", path, position)
}

// listKeys are the fields by which Kubernetes's kinds tell the items of a list apart. An empty one is the item itself.
var listKeys = []string{"name", "mountPath", "containerPort", "port", "host", "path", "key", "type", ""}

// itemKeys returns the keys of the items of two lists, if these are distinct and not masked. Plain values are their own
// keys only if the length changes, so that a new value reads as a change of the old one.
func (c *comparison) itemKeys(keys []string, old, next []any) (was, is []string) {
	for _, field := range listKeys {
		if c.secret || (field == "" && len(old) == len(next)) {
			break
		}
		was = c.keysBy(keys, field, old)
		is = c.keysBy(keys, field, next)
		if was != nil && is != nil {
			return was, is
		}
	}
	return nil, nil
}

func (c *comparison) keysBy(keys []string, field string, items []any) []string {
	if field != "" {
		keys = append(slices.Clip(keys), field)
	}
	found := []string{}
	seen := map[string]bool{}
	for _, value := range items {
		if field != "" {
			fields, _ := value.(map[string]any)
			value = fields[field]
		}
		switch value.(type) {
		case string, int64, float64:
		default:
			return nil
		}
		key := fmt.Sprint(value)
		if seen[key] || c.rules.Value(keys, value, nil) != value {
			return nil
		}
		seen[key] = true
		found = append(found, key)
	}
	return found
}

func at(list []any, i int) any {
	if 0 <= i && i < len(list) {
		return list[i]
	}
	return nil
}

func text(value any) string {
	if value == nil {
		return "none"
	}
	out, _ := json.Marshal(value) // it came as JSON
	return strings.ReplaceAll(string(out), `"`+profile.Nobody.String()+`/32"`, "address of a new node")
}
