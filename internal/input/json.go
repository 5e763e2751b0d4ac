package input

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
)

// jsonDocuments reads a text that consists of JSON objects only; isJSON is false for any other. It is needed
// because the YAML parser refuses some JSON: one object after another, and the escapes of emoji.
func jsonDocuments(text []byte) (all []*yaml.Node, isJSON bool, err error) {
	if !bytes.HasPrefix(bytes.TrimLeft(text, " \t\n"), []byte("{")) {
		return nil, false, nil
	}
	r := jsonReader{text: text, tokens: json.NewDecoder(bytes.NewReader(text)), line: 1, column: 1}
	r.tokens.UseNumber()
	for {
		more := r.tokens.More()
		root, err := r.node(1)
		switch {
		case !more && errors.Is(err, io.EOF):
			return all, true, nil
		case errors.As(err, new(*Error)):
			return nil, true, err
		case err != nil || root.Kind != yaml.MappingNode:
			return nil, false, nil
		}
		all = append(all,
			&yaml.Node{Kind: yaml.DocumentNode, Line: root.Line, Column: root.Column, Content: []*yaml.Node{root}})
	}
}

type jsonReader struct {
	text             []byte
	tokens           *json.Decoder
	at, line, column int
}

// place moves to the beginning of the next token.
func (r *jsonReader) place() {
	for read := int(r.tokens.InputOffset()); r.at < len(r.text) &&
		(r.at < read || strings.IndexByte(" \t\n,:", r.text[r.at]) >= 0); r.at++ {
		if r.text[r.at] == '\n' {
			r.line, r.column = r.line+1, 1
		} else if utf8.RuneStart(r.text[r.at]) {
			r.column++
		}
	}
}

// node reads the next JSON value as a YAML node, with its line and column.
func (r *jsonReader) node(depth int) (*yaml.Node, error) {
	r.place()
	n := &yaml.Node{Kind: yaml.ScalarNode, Line: r.line, Column: r.column}
	token, err := r.tokens.Token()
	if err != nil {
		return nil, err
	}
	switch t := token.(type) {
	case string:
		n.Tag = "!!str"
		n.Value = t
		n.Style = yaml.DoubleQuotedStyle
	case json.Delim:
		if depth > mostDepth {
			return nil, tooDeepAt(n.Line, n.Column)
		}
		n.Kind = yaml.SequenceNode
		n.Tag = "!!seq"
		n.Style = yaml.FlowStyle
		if t == '{' {
			n.Kind, n.Tag = yaml.MappingNode, "!!map"
		}
		for r.tokens.More() {
			child, err := r.node(depth + 1)
			if err != nil {
				return nil, err
			}
			n.Content = append(n.Content, child)
		}
		_, err = r.tokens.Token()
	case bool:
		n.Tag = "!!bool"
		n.Value = strconv.FormatBool(t)
	case json.Number:
		n.Tag = "!!int"
		n.Value = t.String()
		if strings.ContainsAny(n.Value, ".eE") {
			n.Tag = "!!float"
		}
	default:
		n.Tag, n.Value = "!!null", "null"
	}
	return n, err
}
