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
)

// served are the fields that the API server sets by itself.
var served = []string{
	"status", "metadata.managedFields", "metadata.resourceVersion", "metadata.generation", "metadata.uid", "metadata.creationTimestamp",
	"metadata.annotations." + putBack, // or bastide
}

// widest is how much of a value a plan shows.
const widest = 60

// fieldChange is a field that an apply would change. Its values might be secret.
type fieldChange struct {
	path       string
	have, want any
	masked     string // the line of a plan
}

// compare says, field by field, how an object would change. It shows only harmless values.
func compare(have, want *kube.Object) []string {
	return seen{}.withChanges(have, want).changes
}

// withChanges records how an object would change.
func (s seen) withChanges(have, want *kube.Object) seen {
	s.fields = changedFields(have, want)
	s.changes = nil
	for _, field := range s.fields {
		s.changes = append(s.changes, field.masked)
	}
	return s
}

func changedFields(have, want *kube.Object) (fields []fieldChange) {
	secret := want.GetKind() == "Secret" // its annotations can repeat its data
	rules := rulesOf(have, want)
	var walk func(path string, keys []string, have, want any)
	walk = func(path string, keys []string, have, want any) {
		if slices.Contains(served, path) {
			return
		}
		from, isMap := have.(map[string]any)
		to, areMaps := want.(map[string]any)
		if isMap && areMaps {
			all := maps.Clone(from)
			maps.Copy(all, to)
			for _, key := range slices.Sorted(maps.Keys(all)) {
				walk(strings.TrimPrefix(path+"."+key, "."), append(slices.Clip(keys), key), from[key], to[key])
			}
			return
		}
		old, isList := have.([]any)
		next, areLists := want.([]any)
		if isList && areLists {
			for i := range max(len(old), len(next)) {
				walk(fmt.Sprintf("%s[%d]", path, i), keys, at(old, i), at(next, i))
			}
			return
		}
		if text(have) == text(want) {
			return
		}
		a := text(rules.Value(keys, have, nil))
		b := text(rules.Value(keys, want, nil))
		field := fieldChange{path: path, have: have, want: want}
		switch {
		case secret && want == nil:
			field.masked = path + ": (secret) -> none"
		case secret:
			field.masked = path + ": (secret) -> (another secret)"
		case a == b:
			field.masked = path + ": " + brief(b) + mask.Changed
		default:
			field.masked = fmt.Sprintf("%s: %s -> %s", path, brief(a), brief(b))
		}
		fields = append(fields, field)
	}
	walk("", rootOf(want), have.Object, want.Object)
	return fields
}

func at(list []any, i int) any {
	if i < len(list) {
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

func brief(s string) string {
	if r := []rune(s); len(r) > widest {
		return string(r[:widest-3]) + "..."
	}
	return s
}
