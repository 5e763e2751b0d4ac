package kube

import (
	"fmt"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
)

// Decode reads the objects that a chart or another program wrote, in YAML or JSON. Of a repeated key the
// last counts, as in Helm. Its errors quote no value.
func Decode(text []byte) ([]*Object, error) {
	m, err := read(text, input.Options{RepeatedKeys: true, ManyKeys: true})
	return m.Objects, err
}

// Manifest is the objects of a file.
type Manifest struct {
	Objects []*Object
	Lines   []int // where each begins
}

// Read is Decode for a file that a person wrote. It refuses a repeated key: after a forgotten ---,
// an object would vanish, and up would delete it. The error is an *input.Error.
func Read(text []byte) (Manifest, error) { return read(text, input.Options{ManyKeys: true}) }

func read(text []byte, o input.Options) (Manifest, error) {
	o.Kubernetes = true
	documents, err := o.Documents(input.Whole(text))
	if err != nil {
		return Manifest{}, err
	}
	var m Manifest
	for _, d := range documents {
		value, err := input.JSON(d)
		if err == nil {
			err = m.add(d.Content[0], value, &Object{})
		}
		if err != nil {
			return Manifest{}, err
		}
	}
	return m, nil
}

// add adds an object, or the items of a list. list is the one that it is in.
func (m *Manifest) add(n *yaml.Node, value any, list *Object) error {
	o := &Object{}
	refuse := func(what, hint string) error {
		return &input.Error{Line: n.Line, Column: n.Column, What: what, Hint: hint}
	}
	o.Object, _ = value.(map[string]any)
	if o.Object == nil {
		return refuse("this is not an object",
			"write each object as a mapping with apiVersion, kind and metadata, and --- between two")
	}
	if kind, typed := strings.CutSuffix(list.GetKind(), "List"); typed && kind != "" && o.GetKind() == "" {
		o.SetKind(kind) // the API server leaves both out in a typed list, such as a SecretList
		if o.GetAPIVersion() == "" {
			o.SetAPIVersion(list.GetAPIVersion())
		}
	}
	field, has := o.Object["items"]
	items, isList := field.([]any)
	switch {
	case isKustomization(o):
		return refuse("this is a kustomization, and bastide does not run Kustomize",
			"run `kubectl kustomize` in its folder, save the output in a new file, and name that file in its place")
	case o.GetKind() == "":
		return refuse("an object has no kind", "add kind, in small letters")
	case has && (isList || field == nil) &&
		(strings.HasSuffix(o.GetKind(), "List") && o.GetName() == "" || areObjects(items)):
		for i, item := range items {
			if err := m.add(itemAt(n, i), item, o); err != nil {
				return err
			}
		}
		return nil
	case o.GetName() == "":
		return refuse(fmt.Sprintf("a %s has no metadata.name", o.GetKind()),
			"give it a name as text; bastide finds objects by their names")
	}
	m.Objects = append(m.Objects, o)
	m.Lines = append(m.Lines, n.Line)
	return nil
}

// areObjects tells a list of objects from a custom resource that has a field items.
func areObjects(items []any) bool {
	if len(items) == 0 {
		return false
	}
	first, _ := items[0].(map[string]any)
	return first["metadata"] != nil
}

func isKustomization(o *Object) bool {
	return strings.HasPrefix(o.GetAPIVersion(), "kustomize.config.k8s.io/") ||
		o.GetName() == "" && (o.GetKind() == "Kustomization" || o.GetKind() == "" && o.Object["resources"] != nil)
}

func itemAt(list *yaml.Node, index int) *yaml.Node {
	for i := 0; i+1 < len(list.Content); i += 2 {
		if items := list.Content[i+1].Content; list.Content[i].Value == "items" && index < len(items) {
			return items[index]
		}
	}
	return list
}
