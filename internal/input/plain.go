package input

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"
)

// Plain checks a text as Documents does, and gives it in a form that every parser of YAML reads alike:
// without aliases, merge keys and empty documents. Values stay on their lines.
func Plain(data []byte) ([]byte, error) { return Options{}.Plain(data) }

// Plain converts a text as the function Plain does, but with these options.
func (o Options) Plain(data []byte) ([]byte, error) {
	f, err := o.read(data)
	if err != nil || f.ordinary {
		return f.text, err
	}
	return Encode(f.documents), nil
}

// Checked checks a text as Documents does, for a library that parses it again and resolves its aliases. The text stays
// as it is written, unless it has a form that such a library would refuse or skip.
func (o Options) Checked(data []byte) (text []byte, documents []*yaml.Node, err error) {
	f, err := o.read(data)
	if err != nil || !f.unusual {
		return f.text, f.documents, err
	}
	return append([]byte("---\n"), Encode(f.documents)...), f.documents, nil // without --- it would look like JSON
}

// Encode writes documents in flow style, and keeps each value on its original line if it can. It does not use the
// library's encoder, which would quote words such as yes, so that Helm and kubectl would read text instead of a
// boolean.
func Encode(documents []*yaml.Node) []byte {
	w := writer{line: 1}
	for i, d := range documents {
		if i > 0 {
			w.text = append(w.text, "---\n"...)
			w.line = w.line + 1
		}
		w.node(d)
		w.text = append(w.text, '\n')
		w.line = w.line + 1
	}
	return w.text
}

type writer struct {
	text []byte
	line int
}

func (w *writer) put(text string) { w.text = append(w.text, text...) }

func (w *writer) moveTo(n *yaml.Node) {
	for ; w.line < n.Line; w.line++ {
		w.put("\n ")
	}
}

func (w *writer) node(n *yaml.Node) {
	if n.Kind == yaml.DocumentNode {
		w.node(n.Content[0])
		return
	}
	w.moveTo(n)
	switch n.Kind {
	case yaml.MappingNode:
		w.put(tagOf(n) + "{")
		for pair := range slices.Chunk(n.Content, 2) {
			w.moveTo(pair[0])
			if pair[0].Kind != yaml.ScalarNode || len(pair[0].Value) > 100 { // a key without the mark has to be short
				w.put("? ")
			}
			w.node(pair[0])
			w.put(": ")
			w.node(pair[1])
			w.put(", ")
		}
		w.put("}")
	case yaml.SequenceNode:
		w.put(tagOf(n) + "[")
		for _, item := range n.Content {
			w.node(item)
			w.put(", ")
		}
		w.put("]")
	default:
		w.put(scalar(n))
	}
}

func tagOf(n *yaml.Node) string {
	if n.Style&yaml.TaggedStyle == 0 {
		return ""
	}
	var escaped strings.Builder
	for _, b := range []byte(n.LongTag()) {
		if (b >= 'a' && b <= 'z') || strings.IndexByte("0123456789!:,.", b) >= 0 {
			escaped.WriteByte(b)
		} else {
			escaped.WriteString("%" + strconv.FormatUint(0x100|uint64(b), 16)[1:])
		}
	}
	return "!<" + escaped.String() + "> "
}

// scalar returns a scalar as YAML. It is quoted, unless some parser would read the original as a number, a boolean
// or null.
func scalar(n *yaml.Node) string {
	switch {
	case !typed(n):
		return strconv.QuoteToASCII(n.Value)
	case n.Style&yaml.TaggedStyle != 0:
		return tagOf(n) + strconv.QuoteToASCII(n.Value)
	case n.Value == "":
		return "null"
	}
	return n.Value
}

var (
	number   = regexp.MustCompile(`^[-+]?[0-9._][\w.+-]*$`)
	keywords = []string{"", "~", "null", "true", "false", "yes", "no", "on", "off", "y", "n"}
)

// typed says whether a scalar can be a number, a boolean or null in YAML 1.1 or 1.2, or has a tag.
func typed(n *yaml.Node) bool {
	switch {
	case n.Style&yaml.TaggedStyle != 0:
		return true
	case n.Style != 0:
		return false
	case len(n.Value) <= len("false") && slices.Contains(keywords, strings.ToLower(n.Value)):
		return true
	}
	return strings.IndexByte("+-._0123456789", n.Value[0]) >= 0 && number.MatchString(n.Value) &&
		!strings.HasPrefix(n.Value, "...")
}
