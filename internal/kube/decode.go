package kube

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/yaml"

	"bastide/internal/outcome/mask"
)

// Decode reads the objects of a manifest in YAML or JSON. Its errors quote no value.
func Decode(text []byte) ([]*Object, error) {
	var out []*Object
	documents := yaml.NewYAMLOrJSONDecoder(bytes.NewReader(text), len(text)+1)
	for i := 1; ; i++ {
		var raw runtime.RawExtension
		err := documents.Decode(&raw)
		if errors.Is(err, io.EOF) {
			return out, nil
		}
		if o := (&Object{}); err == nil && len(raw.Raw) > 0 && string(raw.Raw) != "null" {
			if err = json.Unmarshal(raw.Raw, &o.Object); err == nil {
				out, err = appendObjects(out, o)
			}
		}
		if errors.Is(err, errNoKind) {
			return nil, fmt.Errorf("document %d%s: %w", i, lineWithoutKind(text), err)
		}
		if err != nil {
			return nil, fmt.Errorf("document %d: %s", i, mask.Decoding(err.Error()))
		}
	}
}

var errNoKind = errors.New("an object has no kind")

// appendObjects adds an object, or the items of a list.
func appendObjects(out []*Object, o *Object) ([]*Object, error) {
	items, isList := o.Object["items"].([]any)
	switch {
	case o.GetKind() == "":
		return nil, errNoKind
	case !isList && o.GetName() == "":
		return nil, fmt.Errorf("a %s has no metadata.name", o.GetKind())
	case !isList:
		return append(out, o), nil
	}
	for _, fields := range items {
		item := &Object{}
		if item.Object, _ = fields.(map[string]any); item.Object == nil {
			return nil, fmt.Errorf("an item of a %s is not an object", o.GetKind())
		}
		// The API server leaves both out in a typed list, such as a SecretList.
		if item.GetKind() == "" {
			item.SetKind(strings.TrimSuffix(o.GetKind(), "List"))
			if item.GetAPIVersion() == "" {
				item.SetAPIVersion(o.GetAPIVersion())
			}
		}
		var err error
		if out, err = appendObjects(out, item); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// lineWithoutKind says where the first document without a kind begins, if there is one.
func lineWithoutKind(text []byte) string {
	documents, _ := mask.Documents(text)
	for _, d := range documents {
		if len(d.Content) > 0 && mask.Lookup(d, "kind") == "" {
			return fmt.Sprintf(", at line %d", d.Line)
		}
	}
	return ""
}
