package config

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// escapedDirective is how talhelper's users write $patch, because talhelper expands variables.
const escapedDirective = "$$patch"

// unescapeDirectives turns each key $$patch of a patch into $patch. Values and line numbers stay as they are.
func unescapeDirectives(text []byte, docs []*yaml.Node) []byte {
	lines := strings.Split(string(text), "\n")
	var walk func(nodes []*yaml.Node, mapping bool)
	walk = func(nodes []*yaml.Node, mapping bool) {
		for i, n := range slices.Backward(nodes) { // so that a change moves no key that is still to come
			if mapping && i%2 == 0 && n.Value == escapedDirective && n.Line >= 1 && n.Line <= len(lines) {
				lines[n.Line-1] = unescapeAt(lines[n.Line-1], n.Column)
			}
			walk(n.Content, n.Kind == yaml.MappingNode)
		}
	}
	walk(docs, false)
	return []byte(strings.Join(lines, "\n"))
}

func unescapeAt(line string, column int) string {
	for i := range line {
		column--
		if column == 0 && strings.HasPrefix(strings.TrimLeft(line[i:], `"'`), escapedDirective) {
			return line[:i] + strings.Replace(line[i:], "$", "", 1)
		}
	}
	return line
}
