package estate

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v4"
)

// decodeInto fills v from n. It refuses unknown and repeated keys, and values that have no meaning
// or more than one. Refused values stay zero.
func (s *source) decodeInto(n *yaml.Node, v reflect.Value, path string) { s.decode(n, v, path, form{}) }

func (s *source) decode(n *yaml.Node, v reflect.Value, path string, f form) {
	if _, ok := s.at[path]; !ok {
		s.at[path] = mark{n.Line, n.Column}
	}
	if isNull(n) {
		s.decodeNull(v, path, f)
		return
	}
	if decode, ok := scalars[v.Type()]; ok {
		decode(s, n, v, path)
		return
	}
	switch v.Kind() {
	case reflect.Struct:
		s.decodeStruct(n, v, path)
	case reflect.Map:
		s.decodeMap(n, v, path, f)
	case reflect.Slice:
		s.decodeList(n, v, path, f)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		s.decode(n, v.Elem(), path, f)
	case reflect.String:
		s.decodeString(n, v, path, f)
	case reflect.Int:
		s.decodeInt(n, v, path, f)
	case reflect.Bool:
		s.decodeBool(n, v, path)
	case reflect.Interface:
		if value := s.plainValue(n, path, f); value != nil {
			v.Set(reflect.ValueOf(value))
		}
	default:
		panic(fmt.Sprintf("estate: no decoding for %s at %s", v.Type(), path)) // a new field type, caught by every test
	}
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

// decodeNull refuses a key without a value, unless it is Helm's null.
func (s *source) decodeNull(v reflect.Value, path string, f form) {
	switch {
	case f.helm:
	case f.blank != "" && hasItems(v.Type()):
		s.refuse(path, "has no value", f.blank, f.fill)
	case f.truths != noTruth && f.spell == nil:
		s.refuse(path, "has no value", "it could mean an empty text, or none",
			`write "" for an empty text, or remove the line`)
	default:
		s.refuse(path, "has no value", "it could mean nothing, zero or the default",
			"write one, or remove the line for the default")
	}
}

// hasItems says whether a type is a list, a mapping or a section.
func hasItems(t reflect.Type) bool {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	_, scalar := scalars[t]
	return !scalar && (t.Kind() == reflect.Slice || t.Kind() == reflect.Map || t.Kind() == reflect.Struct)
}

// leftOut says whether a key counts as missing, because all its items are commented out.
func leftOut(n *yaml.Node, t reflect.Type, f form) bool {
	return isNull(n) && hasItems(t) && f.blank == ""
}

// entries calls each for the keys of a mapping. It refuses keys that are not words, or
// repeated. A number or a boolean is the word that is written.
func (s *source) entries(n *yaml.Node, path string, each func(key string, at mark, value *yaml.Node)) {
	if n.Kind != yaml.MappingNode {
		s.refuseType(n, path, "a mapping of keys to values", mappingHint(n, path))
		return
	}
	first := map[string]int{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		at := mark{key.Line, key.Column}
		if key.Kind != yaml.ScalarNode || isNull(key) {
			s.refuseAt(at, path, "has a key that is "+describe(key), "keys are words", quoteHint(key))
			continue
		}
		if line, twice := first[key.Value]; twice {
			hint := "remove one of the two"
			if len(value.Content) > 0 {
				hint = "merge the two: move these entries under the first"
			}
			s.refuseAt(at, keyed(path, key.Value), "is written twice",
				fmt.Sprintf("the first is on line %d, and only one can count", line), hint)
			continue
		}
		first[key.Value] = key.Line
		each(key.Value, at, value)
	}
}

// decodeKeyed decodes the value of a key. Errors in lists and mappings point to their key,
// because readers look for that.
func (s *source) decodeKeyed(n *yaml.Node, v reflect.Value, path string, key mark, f form) {
	if n.Kind != yaml.ScalarNode || n.Value == "" {
		s.at[path] = key
	}
	s.decode(n, v, path, f)
}

func (s *source) decodeStruct(n *yaml.Node, v reflect.Value, path string) {
	fields := fieldsOf(v.Type())
	keys := make([]string, len(fields))
	for i, f := range fields {
		keys[i] = f.key
	}
	present := map[string]bool{}
	var meant []string
	s.entries(n, path, func(key string, at mark, value *yaml.Node) {
		present[key] = true
		for _, f := range fields {
			if f.key != key {
				continue
			}
			field := v.Type().Field(f.index)
			how := formOf(v.Type().Name() + "." + field.Name)
			if leftOut(value, field.Type, how) {
				s.at[keyed(path, key)] = at
				s.refuseEmpty(f, v.Field(f.index), keyed(path, key))
				s.refuseMissing(f, field.Type, keyed(path, key))
				s.blank = append(s.blank, keyed(path, key))
				delete(s.at, keyed(path, key)) // rules ask whether a key is written
				return
			}
			s.decodeKeyed(value, v.Field(f.index), keyed(path, key), at, how)
			s.refuseEmpty(f, v.Field(f.index), keyed(path, key))
			return
		}
		near := Nearest(key, keys)
		meant = append(meant, near)
		otherwise := cmp.Or(patchHint(v.Type(), n, key), "known here: "+strings.Join(keys, ", "))
		s.refuseAt(at, keyed(path, brief(key)), "is not a key that "+placeName(path)+" has", "",
			suggest(key, keys, otherwise))
		s.problems[len(s.problems)-1].unknownKey = true
	})
	for _, near := range meant {
		if near != "" && !present[near] {
			s.refused[keyed(path, near)] = true // misspelled, not missing: once is enough
		}
	}
	for _, f := range fields {
		if !present[f.key] {
			s.refuseMissing(f, v.Type().Field(f.index).Type, keyed(path, f.key))
		}
	}
}

func placeName(path string) string {
	if path == "" {
		return "an estate"
	}
	return path
}

// refuseEmpty refuses an explicit "" or 0 or [] if a value is needed, so that an empty
// value never silently becomes the default.
func (s *source) refuseEmpty(f field, v reflect.Value, path string) {
	zeroCounts := f.required && v.Kind() == reflect.Int // a pool may have no nodes
	if !v.IsZero() && !(v.Kind() == reflect.Slice && v.Len() == 0) || zeroCounts {
		return
	}
	switch {
	case f.fallback != "" && v.Kind() == reflect.Int:
		s.refuse(path, "is 0", "it has to be at least 1", "write another number, or remove the line to take the default, "+f.fallback)
	case f.fallback != "":
		s.refuse(path, "is empty", "a key needs a value", "give it one, or remove the line to take the default, "+f.fallback)
	case f.required:
		s.refuse(path, "is empty", "it has no default", fmt.Sprintf("write %s: %s, with your own value", f.key, f.example))
	}
}

// refuseMissing refuses missing required keys, also in nested structs.
func (s *source) refuseMissing(f field, t reflect.Type, path string) {
	if f.required {
		s.refuse(path, "is missing", "it has no default", fmt.Sprintf("add %s: %s, with your own value", f.key, f.example))
		return
	}
	if _, scalar := scalars[t]; scalar || t.Kind() != reflect.Struct {
		return
	}
	for _, below := range fieldsOf(t) {
		s.refuseMissing(below, t.Field(below.index).Type, keyed(path, below.key))
	}
}

func (s *source) decodeMap(n *yaml.Node, v reflect.Value, path string, f form) {
	v.Set(reflect.MakeMap(v.Type()))
	s.entries(n, path, func(key string, at mark, value *yaml.Node) {
		if v.Type().Elem() == reflect.TypeFor[SecretValue]() && s.holdsSecret(value, keyed(path, key)) {
			return
		}
		if t := v.Type().Elem(); leftOut(value, t, f) && t.Kind() == reflect.Struct { // the key alone names something
			value = &yaml.Node{Kind: yaml.MappingNode, Line: value.Line, Column: value.Column}
		} else if leftOut(value, t, f) {
			return
		}
		if bare, dashes := strings.CutPrefix(key, "--"); f.flags && dashes && flagName.MatchString(bare) {
			if valueAt(n, bare) != nil {
				s.refuseAt(at, keyed(path, key), "is written twice", "it is there without dashes too, and only one can count",
					"remove one of the two")
				return
			}
			key = bare
		}
		elem := reflect.New(v.Type().Elem()).Elem()
		s.decodeKeyed(value, elem, keyed(path, key), at, f)
		if !s.refused[keyed(path, key)] {
			v.SetMapIndex(reflect.ValueOf(key), elem)
		}
	})
}

func (s *source) decodeList(n *yaml.Node, v reflect.Value, path string, f form) {
	items := n.Content
	if n.Kind != yaml.SequenceNode {
		if !isItem(n, v.Type().Elem()) {
			s.refuseType(n, path, "a list", "write it as [a, b], or one item per line after a dash")
			return
		}
		items = []*yaml.Node{n}
	}
	items = f.expanded(items)
	f.blank = "" // it is about the list
	v.Set(reflect.MakeSlice(v.Type(), len(items), len(items)))
	for i, item := range items {
		s.decode(item, v.Index(i), indexed(path, i), f)
	}
}

// expanded replaces each item that stands for several by those, at its position in the file.
func (f form) expanded(items []*yaml.Node) (out []*yaml.Node) {
	if f.expand == nil {
		return items
	}
	for _, item := range items {
		values := f.expand(item.Value)
		if values == nil {
			out = append(out, item)
		}
		for _, value := range values {
			one := *item
			one.Value = value
			out = append(out, &one)
		}
	}
	return out
}

// isItem says whether a value in place of a list can only be its one item. A mapping by names is not, nor
// are words with commas or line breaks between them.
func isItem(n *yaml.Node, t reflect.Type) bool {
	if hasItems(t) {
		return t.Kind() == reflect.Struct && slices.ContainsFunc(fieldsOf(t), func(f field) bool {
			return valueAt(n, f.key) != nil
		})
	}
	text := strings.TrimSpace(n.Value)
	_, truth := truthOf(text)
	return n.Kind == yaml.ScalarNode && text != "" && !truth && !strings.Contains(text, "\n") &&
		(!strings.Contains(text, ", ") || IsInlineSSHKey(text))
}

func (s *source) decodeString(n *yaml.Node, v reflect.Value, path string, f form) {
	if n.Kind != yaml.ScalarNode {
		s.refuseType(n, path, "text", "write one value")
		return
	}
	text := n.Value
	s.noteVariables(text, path)
	if n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0 || IsInlineSSHKey(text) {
		text = strings.TrimSpace(text) // a block ends with a line break, and so does a key that was copied from its file
	}
	if f.empty != "" && strings.TrimSpace(text) == "" {
		s.refuse(path, "is empty", "it could mean the default, or never", f.empty)
		return
	}
	if f.spell != nil {
		text = f.spell(strings.TrimSpace(text))
	}
	switch {
	case strings.TrimSpace(text) != text:
		s.refuse(path, "has white space around it", "it would become part of the value", "remove the spaces or line breaks at its ends")
		return
	case strings.ContainsFunc(text, unicode.IsControl):
		s.refuse(path, "contains a line break or control character", "the value is one line of text", "write it on one line")
		return
	case n.ShortTag() == "!!bool" && f.truths == noTruth:
		s.bare = append(s.bare, bare{path, "is " + describe(n), "it has to be text", quoteHint(n)})
	case oldTruth(n) && f.truths == noTruth:
		s.bare = append(s.bare, bare{path, "is " + describe(n), whyOldTruth, quoteHint(n)})
	case oldTruth(n) && f.truths == plainTruth:
		s.bare = append(s.bare, bare{path, "is " + describe(n),
			"it could be a boolean or a word, and the program takes only true and false as booleans",
			"write true or false, or " + quoteHint(n)})
	}
	v.SetString(text)
}
