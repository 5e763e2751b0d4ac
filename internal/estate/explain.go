package estate

import (
	"reflect"
	"slices"
	"strings"
)

// Explanation is what the schema says about one field, in words. The manual's tables and bastide explain print it.
// Its texts have code in backquotes.
type Explanation struct {
	// Path is such as edge.hosts[].name, with * for a name that the user chooses. It is empty for the whole file.
	Path string `json:"path"`
	// Type is such as "string" or "list of objects". In JSON, "type" names the kind of document.
	Type string `json:"valueType"`
	// Default says what happens if the file omits the field: a value, a rule, "required", or nothing.
	Default     string `json:"default"`
	Description string `json:"description"`
	// Fields are those of an object, or of each item of a list or map.
	Fields []Explanation `json:"fields,omitempty"`
}

// Key is the last part of the path.
func (x Explanation) Key() string { return x.Path[strings.LastIndex(x.Path, ".")+1:] }

// Descendants returns the fields at any depth, each before its own.
func (x Explanation) Descendants() []Explanation {
	var all []Explanation
	for _, f := range x.Fields {
		all = slices.Concat(all, []Explanation{f}, f.Descendants())
	}
	return all
}

// ExplainFile returns the whole file, with all its fields.
func ExplainFile() Explanation {
	return Explanation{
		Type:        "object",
		Description: "`" + FileName + "` describes one cluster, with everything that bastide creates for it.",
		Fields:      explainFields(descriptions(), reflect.TypeFor[Estate](), "", "required"),
	}
}

// defaultMark begins the last sentence of a comment, if the field has a default that the tag default= cannot set.
const defaultMark = " Default: "

// explainFields explains the fields of a struct. required is the word for those that it needs.
func explainFields(docs map[string]string, t reflect.Type, prefix, required string) []Explanation {
	var all []Explanation
	for _, f := range fieldsOf(t) {
		own := t.Field(f.index)
		name := t.Name() + "." + own.Name
		text, stated, _ := strings.Cut(docs[name], defaultMark)
		x := Explanation{
			Path:        prefix + f.key,
			Type:        typeInWords(own.Type),
			Default:     defaultInWords(f, own.Type, strings.TrimSuffix(stated, "."), required),
			Description: strings.Join(append([]string{text}, rulesInWords(name, text)...), " "),
		}

		if inner, step := objectIn(own.Type); inner != nil {
			needed := "required"
			if own.Type.Kind() == reflect.Pointer {
				needed += " in `" + f.key + "`"
			}
			x.Fields = explainFields(docs, inner, x.Path+step+".", needed)
		}
		all = append(all, x)
	}
	return all
}

// objectIn returns the struct that has the keys below a field, or nil, and what a path has before these keys.
func objectIn(t reflect.Type) (_ reflect.Type, step string) {
	switch t.Kind() {
	case reflect.Pointer:
		t = t.Elem()
	case reflect.Slice:
		t = t.Elem()
		step = "[]"
	case reflect.Map:
		t = t.Elem()
		step = ".*"
	}
	if _, scalar := scalars[t]; scalar || t.Kind() != reflect.Struct {
		return nil, ""
	}
	return t, step
}
