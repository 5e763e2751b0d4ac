package addons

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"bastide/internal/kube"
	"bastide/internal/outcome/mask"
)

var wrongType = regexp.MustCompile(`^json: cannot unmarshal (\w+).* into Go struct field \w*\.(\S+) of type (\S+)$`)

var typeWords = map[string]string{"string": "text", "number": "a number", "bool": "a boolean", "array": "a list",
	"object": "a mapping"}

// inPlainWords says without Go's types which field has a value of another type. Other errors stay as they are.
func inPlainWords(o *kube.Object, err error) error {
	m := wrongType.FindStringSubmatch(err.Error())
	if m == nil {
		return err
	}
	field := m[2]
	have := typeWords[m[1]]
	want := "a mapping"
	switch goType := m[3]; {
	case goType == "string":
		if keys := notText(o.Object, strings.Split(field, ".")); len(keys) > 0 {
			field += "." + mask.Key(keys[0])
		}
		want = "text"
		if m[1] == "number" || m[1] == "bool" {
			want += ", so put it in quotes"
		}
	case goType == "bool":
		want = "true or false, without quotes"
	case strings.HasPrefix(goType, "int"):
		want = "a whole number, without quotes"
	case strings.HasPrefix(goType, "[]"):
		want = "a list"
	case m[1] != "array" && m[1] != "string":
		want = "of another type" // a named type can be text too
	}
	return fmt.Errorf("%s is %s; it has to be %s", field, have, want)
}

// notText lists the keys of the mappings at a path whose values are not text.
func notText(value any, path []string) (keys []string) {
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			keys = append(keys, notText(item, path)...)
		}
	case map[string]any:
		if len(path) > 0 {
			return notText(v[path[0]], path[1:])
		}
		for _, key := range slices.Sorted(maps.Keys(v)) {
			if _, text := v[key].(string); !text && v[key] != nil {
				keys = append(keys, key)
			}
		}
	}
	return keys
}
