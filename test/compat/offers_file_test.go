package compat

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
)

// schema is the part of JSON Schema that says which files are accepted, and what they mean.
type schema struct {
	Ref        string            `json:"$ref"`
	Defs       map[string]schema `json:"$defs"`
	Type       json.RawMessage   `json:"type"`
	Default    json.RawMessage   `json:"default"`
	Const      json.RawMessage   `json:"const"`
	Enum       []json.RawMessage `json:"enum"`
	Required   []string          `json:"required"`
	Properties map[string]schema `json:"properties"`
	AnyOf      []schema          `json:"anyOf"`
	Items      *schema           `json:"items"`
	Others     json.RawMessage   `json:"additionalProperties"` // false, or a schema
}

// anyValue begins the types of a value that bastide only passes on.
const anyValue = `["string","number","boolean","array","object"`

func (o offers) fileFields(t *testing.T) {
	text, err := estate.Schema()
	check(t, err)
	var compact bytes.Buffer
	check(t, json.Compact(&compact, text))
	var root schema
	check(t, json.Unmarshal(compact.Bytes(), &root))
	o.fileField(t, "", root, root.Defs)
}

func (o offers) fileField(t *testing.T, path string, s schema, defs map[string]schema) {
	is := func(what string, value json.RawMessage) {
		if value != nil && path != "" {
			o.add("file %s: %s %s", path[1:], what, strings.ReplaceAll(string(value), `"`, ""))
		}
	}
	var types []json.RawMessage
	switch {
	case json.Unmarshal(s.Type, &types) != nil || len(types) == 0:
		is("type", s.Type)
	case bytes.HasPrefix(s.Type, []byte(anyValue)):
		is("type", []byte(anyValue+"]"))
	default:
		is("type", types[0]) // the others are spellings of it
	}
	is("default", s.Default)
	for _, value := range append(s.Enum, s.Const) {
		is("can be", value)
	}
	for _, form := range s.AnyOf {
		for _, value := range form.Enum {
			is("can be", value)
		}
	}
	if name, refers := strings.CutPrefix(s.Ref, "#/$defs/"); refers {
		o.fileField(t, path, defs[name], defs)
	}
	for key, field := range s.Properties {
		o.fileField(t, path+"."+key, field, defs)
		if !slices.Contains(s.Required, key) {
			o.add("file %s: optional", (path + "." + key)[1:])
		}
	}
	if s.Items != nil {
		o.fileField(t, path+"[]", *s.Items, defs)
	}
	if bytes.HasPrefix(s.Others, []byte("{")) {
		var others schema
		check(t, json.Unmarshal(s.Others, &others))
		o.fileField(t, path+".*", others, defs)
	}
}

// fileDefaults lists the defaults that depend on other fields. Each line is a whole list, so that
// one more default add-on counts as a change.
func (o offers) fileDefaults() {
	for _, mode := range []string{"private", "public"} {
		for _, extensions := range [][]string{nil, {estate.GVisorExtension}} {
			e := &estate.Estate{Name: "NAME", Network: estate.Network{Mode: mode}, Talos: estate.Talos{Extensions: extensions}}
			estate.Default(e)
			var names []string
			for _, p := range e.Profiles() {
				names = append(names, p.Name)
			}
			slices.Sort(names)
			o.add("file without addons, %s, extensions %v: add-ons %v, keys %v", mode, extensions, names, e.KeySecrets())
		}
	}
}
