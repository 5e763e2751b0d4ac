// Package component validates settings that Talos passes on to Kubernetes programs without checking
// them: the configuration of the kubelet and the scheduler, audit policy, admission and
// authorization. It uses the programs' own types, so bastide refuses a bad setting before it
// reaches a node.
package component

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

// Fault is a wrong setting. It does not contain the value, which may be secret.
type Fault struct {
	Path string // such as rules[0].level; empty for the whole object
	What string // such as "is not a field of an audit policy"
	Why  string

	Unknown bool // the field does not exist
}

func (f *Fault) Error() string {
	return strings.TrimSpace(f.Path+" "+f.What) + "; " + f.Why
}

// decode strictly decodes an object, and finds the first field that does not fit.
func decode[T any](object map[string]any, what, why string) (*T, *Fault) {
	read := func(value any) error {
		return runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(value.(map[string]any), new(T), true)
	}
	if path, err := locate(object, read); err != nil {
		return nil, decodeFault(path, err, what, why)
	}
	out := new(T)
	return out, decodeFault("", runtime.DefaultUnstructuredConverter.FromUnstructured(object, out), what, why)
}

// locate returns the path of the innermost value that read cannot decode. It tries each value alone, because the
// errors of the decoding library have no position.
func locate(value any, read func(any) error) (path string, err error) {
	if err = read(value); err == nil {
		return "", nil
	}
	switch v := value.(type) {
	case map[string]any:
		if read(map[string]any{}) != nil {
			return "", err // a mapping is wrong here
		}
		for _, key := range slices.Sorted(maps.Keys(v)) {
			if inner, err := locate(v[key], func(x any) error { return read(map[string]any{key: x}) }); err != nil {
				return strings.TrimSuffix(key+"."+inner, "."), err
			}
		}
	case []any:
		if read([]any{}) != nil {
			return "", err
		}
		for i, item := range v {
			if inner, err := locate(item, func(x any) error { return read([]any{x}) }); err != nil {
				return strings.TrimSuffix(fmt.Sprintf("[%d].%s", i, inner), "."), err
			}
		}
	}
	return "", err
}

// decodeFault turns an error of the decoding library into a Fault. It does not keep the error's text, which may
// contain a secret value.
func decodeFault(path string, err error, what, why string) *Fault {
	if err == nil {
		return nil
	}
	path = strings.ReplaceAll(path, ".[", "[")
	if strings.Contains(err.Error(), "unknown field") {
		return &Fault{Path: path, What: "is not a field of " + what, Why: why, Unknown: true}
	}
	wanted := "another kind of value"
	for _, kind := range []struct{ sign, name string }{
		{"type: int", "a whole number"}, {"to int", "a whole number"}, {"type: uint", "a whole number"}, {"type: bool", "true or false"},
		{"duration", "a duration such as 30s"}, {"quantities", "a quantity such as 500Mi"}, {"from slice", "a mapping"},
		{"slice from", "a list"},
		{"to string", "text (put it in quotes)"}, {"of type string", "text"}, {"type: string", "text"},
	} {
		if strings.Contains(err.Error(), kind.sign) {
			wanted = kind.name
			break
		}
	}
	return &Fault{Path: path, What: "has a value of the wrong kind: " + what + " takes " + wanted + " there", Why: why}
}

// validationFault turns the first error of a program's own validation into a Fault.
func validationFault(list field.ErrorList, why string) *Fault {
	if len(list) == 0 {
		return nil
	}
	e := list[0]
	what := "has a value that is not allowed"
	switch {
	case e.Type == field.ErrorTypeRequired:
		what = "is missing"
	case e.Type == field.ErrorTypeNotSupported, strings.HasPrefix(e.Detail, "must be one of"), strings.HasPrefix(e.Detail, "allowed "):
		what += " (" + e.Detail + ")"
	}
	return &Fault{Path: e.Field, What: what, Why: why}
}
