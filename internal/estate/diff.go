package estate

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"bastide/internal/input"
)

// Difference is a field whose value differs between two estates. From or To is empty if that estate lacks the
// field.
type Difference struct {
	Path string `json:"path"` // such as pools[web].count
	From string `json:"from"`
	To   string `json:"to"`
	// Contents says that the field names the same files in both estates, but their contents differ.
	Contents bool `json:"contents,omitempty"`
}

// Show returns what may be printed of a text or a number, so that the caller can mask secrets. keys is the value's
// path, without the indexes of lists.
type Show func(keys []string, text string, number bool) string

// Diff compares two estates by meaning: after bases and defaults are applied, and however the values are spelled.
// Files that the estates name are compared by their contents.
func Diff(from, to *Estate, show Show) []Difference {
	d := differ{from: from, to: to, show: show}
	d.compare("", nil, reflect.ValueOf(from), reflect.ValueOf(to))
	return d.found
}

type differ struct {
	from, to *Estate
	show     Show
	found    []Difference
}

func (d *differ) compare(path string, keys []string, a, b reflect.Value) {
	a = dereference(a)
	b = dereference(b)
	both := a.IsValid() && b.IsValid() && a.Type() == b.Type()
	switch {
	case both && hasParts(a.Type()):
		d.compareParts(path, keys, a, b)
	case both && pathFields.MatchString(strings.Join(keys, ".")):
		if !slices.Equal(d.from.contents(a), d.to.contents(b)) {
			from := d.show.text(keys, a)
			to := d.show.text(keys, b)
			d.found = append(d.found, Difference{path, from, to, from == to})
		}
	case Show(asItIs).text(keys, a) != Show(asItIs).text(keys, b):
		d.found = append(d.found, Difference{Path: path, From: d.show.text(keys, a), To: d.show.text(keys, b)})
	}
}

// compareParts compares two structs, maps or lists of named items part by part. For lists, it also reports a
// different order of the items that both have.
func (d *differ) compareParts(path string, keys []string, a, b reflect.Value) {
	left := partsOf(a)
	right := partsOf(b)
	var names, leftOrder, rightOrder []string
	for _, p := range slices.Concat(left, right) {
		if !slices.Contains(names, p.key) {
			names = append(names, p.key)
		}
	}
	for _, name := range names {
		l := partNamed(left, name)
		r := partNamed(right, name)
		if a.Kind() != reflect.Slice {
			d.compare(keyed(path, name), append(slices.Clip(keys), name), l, r)
			continue
		}
		d.compare(path+"["+name+"]", keys, l, r)
		if l.IsValid() && r.IsValid() {
			leftOrder = append(leftOrder, name)
		}
	}
	for _, p := range right {
		if slices.Contains(leftOrder, p.key) {
			rightOrder = append(rightOrder, p.key)
		}
	}
	if !slices.Equal(leftOrder, rightOrder) {
		d.found = append(d.found,
			Difference{Path: path, From: "in the order " + strings.Join(leftOrder, ", "), To: strings.Join(rightOrder, ", ")})
	}
}

// dereference is the value behind a pointer or an interface; not valid for a nil pointer.
func dereference(v reflect.Value) reflect.Value {
	if v.Kind() == reflect.Pointer || (v.Kind() == reflect.Interface && !v.IsNil()) {
		return v.Elem()
	}
	return v
}

func hasParts(t reflect.Type) bool {
	_, scalar := scalars[t]
	return !scalar && (t.Kind() == reflect.Struct || t.Kind() == reflect.Map || hasNames(t))
}

// part is a field of a struct, an entry of a map, or an item with a name.
type part struct {
	key   string
	value reflect.Value
	field *field
}

func partsOf(v reflect.Value) (out []part) {
	switch v.Kind() {
	case reflect.Struct:
		for _, f := range fieldsOf(v.Type()) {
			out = append(out, part{f.key, v.Field(f.index), &f})
		}
	case reflect.Map:
		for key, value := range v.Seq2() {
			out = append(out, part{key: key.String(), value: value})
		}
		slices.SortFunc(out, func(a, b part) int { return strings.Compare(a.key, b.key) })
	default:
		for _, item := range v.Seq2() {
			out = append(out, part{key: partNamed(partsOf(item), "name").String(), value: item})
		}
	}
	return out
}

func partNamed(parts []part, key string) reflect.Value {
	if i := slices.IndexFunc(parts, func(p part) bool { return p.key == key }); i >= 0 {
		return parts[i].value
	}
	return reflect.Value{}
}

func asItIs(_ []string, text string, _ bool) string { return text }

// text is a value on one line, without the fields that have their defaults. It is empty if there is no value.
func (show Show) text(keys []string, v reflect.Value) string {
	var items []string
	if v = dereference(v); !v.IsValid() {
		return ""
	}
	if _, scalar := scalars[v.Type()]; scalar {
		if v.IsZero() {
			return ""
		}
		return fmt.Sprint(v.Interface())
	}
	switch v.Kind() {
	case reflect.Interface:
		return "null"
	case reflect.Bool:
		return strconv.FormatBool(v.Bool())
	case reflect.String:
		if v.String() == "" {
			return ""
		}
		return show(keys, v.String(), false)
	case reflect.Slice:
		for _, item := range v.Seq2() {
			items = append(items, show.item(keys, item))
		}
		return "[" + strings.Join(items, ", ") + "]"
	case reflect.Struct, reflect.Map:
		for _, p := range partsOf(v) {
			text := show.item(append(slices.Clip(keys), p.key), p.value)
			f := p.field
			if f == nil || f.required ||
				(!p.value.IsZero() && text != f.fallback && (text != "{}" || p.value.Kind() == reflect.Pointer)) {
				items = append(items, p.key+": "+text)
			}
		}
		return "{" + strings.Join(items, ", ") + "}"
	}
	return show(keys, fmt.Sprint(v.Interface()), true)
}

func (show Show) item(keys []string, v reflect.Value) string {
	if text := show.text(keys, v); text != "" {
		return text
	}
	return `""`
}

// contents returns a digest for each file or folder that a field names. An entry that is not a file, such as a URL
// or an SSH key, is returned as it is.
func (e *Estate) contents(v reflect.Value) (out []string) {
	names, isList := v.Interface().([]string)
	if !isList && v.String() != "" {
		names = []string{v.String()}
	}
	for _, name := range names {
		digest := sha256.New()
		files := e.FilesOf(name)
		for _, file := range files {
			data, _ := input.ReadFile(e.Path(file), maxManifest) // Load has read it
			if text, err := input.Text(data); err == nil {
				data = text
			}
			_, _ = fmt.Fprintf(digest, "%s %x\n", strings.TrimPrefix(e.Path(file), e.Path(name)), sha256.Sum256(data))
		}
		if len(files) > 0 {
			name = string(digest.Sum(nil))
		}
		out = append(out, name)
	}
	return out
}

// Shared returns a problem for each thing that both estates name although only one can own it, such as a bucket or
// a DNS record.
func Shared(a, b *Estate) Problems {
	var out Problems
	own := a.exclusive()
	for _, theirs := range b.exclusive() {
		if slices.Contains(own, theirs) {
			out = append(out, Problem{Path: theirs.path, What: "both environments have " + theirs.thing,
				Why: "only one can own it", Hint: "give one of them another name"})
		}
	}
	return out
}

type owned struct{ path, thing string }

// exclusive lists the things that an estate names and that no other estate can have too, each with its field.
func (e *Estate) exclusive() []owned {
	out := []owned{{"name", "the estate " + e.Name + " in the project " + e.Scaleway.Project}}
	if e.Store.Bucket != "" {
		out = append(out, owned{"store.bucket", "the bucket " + e.Store.Bucket})
	}
	for _, b := range e.Services.Buckets {
		out = append(out, owned{"services.buckets", "the bucket " + b.Name})
	}
	if r := e.Services.Registry; r != nil {
		out = append(out, owned{"services.registry.name", "the registry " + r.Name})
	}
	for _, s := range e.Services.Secrets {
		out = append(out, owned{"services.secrets", "the secret " + s.Name + " in the project " + e.Scaleway.Project})
	}
	for _, h := range e.Edge.ExternalHosts() {
		out = append(out, owned{"edge.hosts", "the host " + h.Name})
	}
	if d := e.DNS; d != nil {
		for _, record := range []owned{{"dns.api", d.API}, {"dns.edge", d.Edge}} {
			if record.thing != "" {
				out = append(out, owned{record.path, "the record " + record.thing + " in " + d.Zone})
			}
		}
		for _, h := range e.Edge.ZoneHosts() {
			out = append(out,
				owned{
					"edge.hosts", "the record " + cmp.Or(strings.TrimSuffix(strings.TrimSuffix(h.Name, canonicalName(d.Zone)), "."),
						"@") + " in " + d.Zone,
				})
		}
	}
	return out
}
