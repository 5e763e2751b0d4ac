package chart

import (
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"bastide/internal/kube"
)

// Name names an object.
type Name struct{ APIVersion, Kind, Namespace, Name string }

func nameOf(o *kube.Object) Name {
	return Name{o.GetAPIVersion(), o.GetKind(), o.GetNamespace(), o.GetName()}
}

// field is one value of an object.
type field struct {
	path string // has the names of list items, if any, because these change less often than positions
	text string // the data of a Secret is decoded from base64
	set  func(text string)
}

// fieldsOf lists the values of an object, always in the same order.
func fieldsOf(o *kube.Object) []field {
	var out []field
	secret := o.GetKind() == "Secret"
	var walk func(path string, value any, set func(any))
	walk = func(path string, value any, set func(any)) {
		switch value := value.(type) {
		case map[string]any:
			for _, key := range slices.Sorted(maps.Keys(value)) {
				walk(strings.TrimPrefix(path+"."+key, "."), value[key], func(v any) { value[key] = v })
			}
		case []any:
			for i, item := range value {
				fields, _ := item.(map[string]any)
				name, has := fields["name"].(string)
				if !has {
					name = strconv.Itoa(i)
				}
				walk(path+"["+name+"]", item, func(v any) { value[i] = v })
			}
		case string:
			f := field{path, value, func(text string) { set(text) }}
			if key, is := strings.CutPrefix(path, "stringData."); secret && is {
				f.path = "data." + key
			} else if secret && strings.HasPrefix(path, "data.") {
				f = f.decoded(1)
			}
			out = append(out, f)
		default:
			out = append(out, field{path, fmt.Sprint(value), func(text string) {
				if n, err := strconv.ParseInt(text, 10, 64); err == nil {
					set(n)
				}
			}})
		}
	}
	walk("", o.Object, nil)
	return out
}

// decoded returns the field with a number of base64 layers removed from its text; set adds them again. The text is
// empty if the field has fewer layers.
func (f field) decoded(layers int) field {
	if layers == 0 {
		return f
	}
	text, err := base64.StdEncoding.DecodeString(f.text)
	if err != nil {
		text = nil
	}
	return field{f.path, string(text), func(text string) {
		f.set(base64.StdEncoding.EncodeToString([]byte(text)))
	}}.decoded(layers - 1)
}

// stored is a Secret as the API server keeps it.
func stored(secret *kube.Object) map[string]any {
	data := map[string]any{}
	for _, f := range fieldsOf(secret) {
		if key, is := strings.CutPrefix(f.path, "data."); is {
			data[key] = base64.StdEncoding.EncodeToString([]byte(f.text))
		}
	}
	out := secret.DeepCopy().Object
	delete(out, "stringData")
	out["data"] = data
	return out
}
