package estate

import (
	"bytes"
	"fmt"

	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
)

// Whole is an estate file with its bases and aliases filled in, as one file in the same folder would have it.
type Whole struct {
	Root *yaml.Node // a mapping
	// Files are the file itself, its base, and so on.
	Files []string
	text  []byte
}

// ReadWhole reads an estate's file together with its bases, without validating the values. The error is of the type
// Problems.
func ReadWhole(path string) (Whole, error) {
	file, data, err := read(path)
	if err != nil {
		return Whole{}, err
	}
	s := newSource(file)
	root := s.tree(data)
	if root == nil {
		return Whole{}, s.problems.inFileOrder()
	}
	return Whole{root, s.files, data}, nil
}

// Standalone returns the estate as a text that needs no base and has no alias. A file that is like that already
// keeps its comments.
func (w Whole) Standalone() ([]byte, error) {
	text, err := input.Text(w.text)
	if plain, wrong := input.Plain(w.text); err == nil && wrong == nil && len(w.Files) == 1 && bytes.Equal(plain, text) {
		return text, nil
	}
	return w.YAML(false)
}

// YAML is the estate without its comments. With origins, each value has its file and line as a comment.
func (w Whole) YAML(origins bool) ([]byte, error) {
	return yaml.Dump(w.forPrint(w.Root, origins), yaml.WithIndent(2), yaml.WithCompactSeqIndent(false),
		yaml.WithLineWidth(-1))
}

// forPrint returns a copy of a node in block style and without comments. With origins, each value gets its file and
// line as a comment.
func (w Whole) forPrint(n *yaml.Node, origins bool) *yaml.Node {
	out := &yaml.Node{Kind: n.Kind, Tag: n.Tag, Value: n.Value, Style: n.Style &^ yaml.FlowStyle}
	if n.Kind == yaml.ScalarNode && n.Style == 0 {
		out.Tag = "" // or yes would get quotes
		if n.Value == "" {
			out.Value = "null"
		}
	}
	if out.Style == yaml.FoldedStyle {
		out.Style = yaml.LiteralStyle // the library can add line breaks to a folded text
	}
	for i, child := range n.Content {
		isKey := n.Kind == yaml.MappingNode && i%2 == 0
		out.Content = append(out.Content, w.forPrint(child, origins && !isKey))
	}
	if origins && len(n.Content) == 0 {
		out.LineComment = "# " + w.placeOf(n)
	}
	return out
}

// Place is the file and the line that set a field, such as envs/base.yaml:12. It is empty if none does.
func (w Whole) Place(keys ...string) string {
	if n := valueAt(w.Root, keys...); n != nil {
		return w.placeOf(n)
	}
	return ""
}

func (w Whole) placeOf(n *yaml.Node) string {
	return fmt.Sprintf("%s:%d", w.Files[n.Line/linesPerFile], n.Line%linesPerFile)
}

// PatchFiles lists all patches, as paths that start at the estate file.
func (e *Estate) PatchFiles() []string {
	var out []string
	for _, f := range e.namedFiles() {
		if f.patch {
			out = append(out, f.file)
		}
	}
	return out
}
