package estate

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"reflect"
	"strconv"
	"strings"
)

// The comments on the fields in these files are the descriptions in the schema, the manual and bastide explain.
var (
	//go:embed types.go
	typesSource string
	//go:embed types_addons.go
	addonsSource string
	//go:embed types_services.go
	servicesSource string
	//go:embed types_backup.go
	backupSource string
	//go:embed types_health.go
	healthSource string
	//go:embed types_edge.go
	edgeSource string
	//go:embed types_maintenance.go
	maintenanceSource string
	//go:embed types_people.go
	peopleSource string
	//go:embed types_tenants.go
	tenantsSource string
)

// Schema is the JSON Schema (draft 2020-12) of the estate file, for editors and other
// tools: keys, types, required fields, defaults, choices, forms and limits. Only Parse and
// Load check rules over several values.
//
// The generator is our own, because the keys, defaults and requirements are in tags that
// the decoder reads too. A library would need them twice.
func Schema() ([]byte, error) {
	g := generator{docs: descriptions(), definitions: map[string]any{}}
	root := g.object(reflect.TypeFor[Estate]())
	root["$schema"] = "https://json-schema.org/draft/2020-12/schema"
	root["$id"] = "urn:bastide:estate:v1" // a name, and no address: nothing is to be fetched
	root["title"] = "bastide estate"
	root["$defs"] = g.definitions
	root["patternProperties"] = map[string]any{"^" + ownPrefix: true}
	out, err := json.MarshalIndent(root, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("writing the schema: %w", err)
	}
	return append(out, '\n'), nil
}

type generator struct {
	docs        map[string]string // "Type" and "Type.Field" -> comment
	definitions map[string]any
}

func (g *generator) object(t reflect.Type) map[string]any {
	properties, required := map[string]any{}, []string{}
	for _, f := range fieldsOf(t) {
		name := t.Name() + "." + t.Field(f.index).Name
		p := g.property(t.Field(f.index).Type)
		if doc := g.docs[name]; doc != "" {
			p["description"] = doc
		} else if doc := g.docs[t.Field(f.index).Type.Name()]; doc != "" {
			p["description"] = doc
		}
		for keyword, value := range constraints[name] {
			p[keyword] = value
		}
		p = widened(p, t.Field(f.index).Type, formOf(name))
		if f.fallback != "" {
			p["default"] = g.example(t.Field(f.index).Type, f.fallback)
		}
		if f.example != "" {
			p["examples"] = []any{g.example(t.Field(f.index).Type, f.example)}
		}
		if f.required || g.needed(t.Field(f.index).Type) {
			required = append(required, f.key)
			if hasItems(t.Field(f.index).Type) {
				p["not"] = map[string]any{"type": "null"}
			}
		}
		properties[f.key] = p
	}
	schema := map[string]any{"type": "object", "additionalProperties": false, "properties": properties}
	if len(required) > 0 {
		schema["required"] = required
	}
	if t != reflect.TypeFor[Estate]() {
		schema["type"] = []string{"object", "null"} // all its keys can be commented out
	}
	for keyword, value := range constraints[t.Name()] {
		schema[keyword] = value
	}
	if doc := g.docs[t.Name()]; doc != "" {
		schema["description"] = doc
	}
	return schema
}

// needed says whether a struct has a required field, at any depth.
func (g *generator) needed(t reflect.Type) bool {
	if t == reflect.TypeFor[Admin]() { // it needs one of two fields; see rangesOrCaller
		return true
	}
	if _, scalar := scalars[t]; scalar || t.Kind() != reflect.Struct {
		return false
	}
	for _, f := range fieldsOf(t) {
		if f.required || g.needed(t.Field(f.index).Type) {
			return true
		}
	}
	return false
}

func (g *generator) property(t reflect.Type) map[string]any {
	switch t {
	case reflect.TypeFor[Size]():
		return map[string]any{"type": "string", "pattern": writtenSize.String()}
	case reflect.TypeFor[CPU]():
		return map[string]any{"type": []string{"string", "number"}, "pattern": writtenCPU.String(), "exclusiveMinimum": 0}
	case reflect.TypeFor[Prefix]():
		return map[string]any{"type": "string", "pattern": `^[0-9]{1,3}(\.[0-9]{1,3}){3}(/[0-9]{1,2})?$`}
	}
	switch t.Kind() {
	case reflect.String:
		return map[string]any{"type": "string"}
	case reflect.Int:
		return map[string]any{"type": "integer"}
	case reflect.Bool:
		return map[string]any{"type": "boolean"}
	case reflect.Interface: // any value, but never an empty one
		return map[string]any{"type": []string{"string", "number", "boolean", "array", "object"}}
	case reflect.Pointer:
		return g.property(t.Elem())
	case reflect.Slice:
		return map[string]any{"type": "array", "items": g.property(t.Elem())}
	case reflect.Map:
		return map[string]any{"type": "object", "additionalProperties": g.property(t.Elem())}
	case reflect.Struct:
		if _, known := g.definitions[t.Name()]; !known {
			g.definitions[t.Name()] = g.object(t)
		}
		return map[string]any{"$ref": "#/$defs/" + t.Name()}
	}
	panic(fmt.Sprintf("estate: no schema for %s", t)) // a new field type, caught by every test
}

// example converts the text of a tag to a JSON value of the field's type.
func (g *generator) example(t reflect.Type, text string) any {
	if list, ok := strings.CutPrefix(text, "["); ok {
		values := []any{}
		for item := range strings.SplitSeq(strings.TrimSuffix(list, "]"), ",") {
			values = append(values, strings.TrimSpace(item))
		}
		return values
	}
	if t.Kind() == reflect.Int {
		if i, err := strconv.Atoi(text); err == nil {
			return i
		}
	}
	return text
}

// descriptions returns the comments of all types of the file, by "Type" and "Type.Field".
func descriptions() map[string]string {
	return fieldDocs(typesSource, addonsSource, servicesSource, backupSource, healthSource, edgeSource,
		maintenanceSource, peopleSource, tenantsSource)
}

// fieldDocs returns the comments on types and fields, each as one line.
func fieldDocs(sources ...string) map[string]string {
	docs := map[string]string{}
	for _, source := range sources {
		file, err := parser.ParseFile(token.NewFileSet(), "", source, parser.ParseComments)
		if err != nil {
			panic(err) // this package's own source
		}
		documented(file, docs)
	}
	return docs
}

func documented(file *ast.File, docs map[string]string) {
	for _, declaration := range file.Decls {
		group, ok := declaration.(*ast.GenDecl)
		if !ok || group.Tok != token.TYPE {
			continue
		}
		for _, spec := range group.Specs {
			typ := spec.(*ast.TypeSpec)
			docs[typ.Name.Name] = oneLine(group.Doc.Text())
			structure, ok := typ.Type.(*ast.StructType)
			if !ok {
				continue
			}
			for _, f := range structure.Fields.List {
				for _, name := range f.Names {
					docs[typ.Name.Name+"."+name.Name] = oneLine(f.Doc.Text() + " " + f.Comment.Text())
				}
			}
		}
	}
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }
