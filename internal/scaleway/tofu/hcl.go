package tofu

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
)

// This file writes the little of HCL that an export needs, in the layout of tofu fmt.

// expr is an expression, which is written as it is. Everything else is a value, and is quoted.
type expr string

type block struct {
	head    string
	entries []entry
}

// entry is an argument, a block or a comment.
type entry struct {
	name, value string
	block       *block
	comment     string
}

func (b *block) set(name string, v any) *block {
	b.entries = append(b.entries, entry{name: name, value: literal(v)})
	return b
}

// some sets an argument unless its value is empty, 0 or false.
func (b *block) some(name string, v any) *block {
	if slices.Contains([]string{`""`, "0", "false", "[]", "{}", "null"}, literal(v)) {
		return b
	}
	return b.set(name, v)
}

// say adds a comment about the next entry.
func (b *block) say(text string) *block {
	b.entries = append(b.entries, entry{comment: "# " + strings.Join(strings.Fields(text), " ")})
	return b
}

// open adds a block and returns it.
func (b *block) open(kind string, labels ...string) *block {
	for _, l := range labels {
		kind += " " + quote(l)
	}
	inner := &block{head: kind}
	b.entries = append(b.entries, entry{block: inner})
	return inner
}

func (b *block) String() string {
	if len(b.entries) == 0 {
		return b.head + "{}"
	}
	return strings.TrimSpace(b.head + " {\n" + indent(b.body()) + "}")
}

func (b *block) body() string {
	var out strings.Builder
	for i, e := range b.entries {
		if i > 0 && b.entries[i-1].comment == "" && (e.name == "" || b.entries[i-1].block != nil) {
			out.WriteString("\n")
		}
		switch {
		case e.block != nil:
			fmt.Fprintln(&out, e.block)
		case e.comment != "":
			fmt.Fprintln(&out, e.comment)
		default:
			fmt.Fprintf(&out, "%-*s = %s\n", b.width(i), e.name, e.value)
		}
	}
	return out.String()
}

// width aligns the equals signs of neighbours that take one line each.
func (b *block) width(at int) int {
	widest := 0
	for _, step := range []int{-1, 1} {
		for i := at; i >= 0 && i < len(b.entries); i += step {
			e := b.entries[i]
			if e.name == "" || strings.Contains(e.value, "\n") {
				break
			}
			widest = max(widest, len([]rune(e.name)))
		}
	}
	return widest
}

func indent(text string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		if line != "\n" {
			out.WriteString("  ")
		}
		out.WriteString(line)
	}
	return out.String()
}

func literal(v any) string {
	switch v := v.(type) {
	case expr, bool, int, *block:
		return fmt.Sprint(v)
	case []expr:
		return list(v)
	case []string:
		return list(v)
	case map[string]string:
		object := &block{}
		for _, k := range slices.Sorted(maps.Keys(v)) {
			object.set(quote(k), v[k])
		}
		return object.String()
	}
	return quote(fmt.Sprint(v))
}

// list takes one line if it is short, and otherwise one for each element.
func list[T any](all []T) string {
	elements := each(all, func(v T) string { return literal(v) })
	if line := strings.Join(elements, ", "); len(line) <= 80 {
		return "[" + line + "]"
	}
	return "[\n" + indent(strings.Join(elements, ",\n")+",\n") + "]"
}

func each[T, U any](all []T, f func(T) U) []U {
	var out []U
	for _, v := range all {
		out = append(out, f(v))
	}
	return out
}

// quote writes a string that cannot become a template. Everybody who may tag a resource chooses
// such strings, and a template could read the files of the person who runs tofu.
func quote(text string) string {
	var out strings.Builder
	for i, r := range text {
		switch {
		case r == '"' || r == '\\':
			out.WriteString(`\` + string(r))
		case r == '\n':
			out.WriteString(`\n`)
		case (r == '$' || r == '%') && strings.HasPrefix(text[i+1:], "{"):
			out.WriteString(string(r) + string(r))
		case (r == '$' || r == '%') && strings.HasPrefix(strings.TrimLeft(text[i:], "$%"), "{"):
			fmt.Fprintf(&out, `\u%04x`, r) // it must not pair with the doubled sign after it
		case !unicode.IsPrint(r):
			fmt.Fprintf(&out, `\U%08x`, r)
		default:
			out.WriteRune(r)
		}
	}
	return `"` + out.String() + `"`
}
