package secretref

import (
	"bytes"
	"regexp"

	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
	"bastide/internal/outcome"
)

var (
	// expression and statement match the template syntax of Go, Jinja and Terraform.
	expression = regexp.MustCompile(`\{\{.*?\}\}|\$\{[^}\n]*\}`)
	statement  = regexp.MustCompile(
		`\{%.*?%\}|%\{~?\s*(if|else|endif|for|endfor)\b[^}]*\}|\{\{-?\s*(if|else|end|range|with|define)\b.*?\}\}`)
	mark = regexp.MustCompile(`\{\{|\{%|%\{|\$\{`)
)

// templateLine is the first line in which a template could break the YAML; 0 if there is none.
func templateLine(text []byte) int {
	number := 0
	for line := range bytes.Lines(text) {
		number++
		if bytes.IndexByte(line, '{') < 0 || bytes.HasPrefix(bytes.TrimSpace(line), []byte("#")) {
			continue
		}
		at := mark.FindIndex(line)
		if at == nil {
			continue
		}
		before := bytes.TrimSpace(line[:at[0]])
		if line[at[0]] == '$' && len(before) > 0 && !bytes.ContainsAny(before, "[{") {
			continue // YAML takes it
		}
		if len(before) == 0 || bytes.ContainsAny(before[len(before)-1:], ":-[,") || statement.Match(line) ||
			bytes.ContainsAny(before, "[{") {
			return number
		}
	}
	return 0
}

// refuseTemplate refuses a text that is no YAML only because it is a template, or in which YAML reads
// {{ name }} as a mapping. unread is the parser's error.
func refuseTemplate(from origin, text []byte, documents []*yaml.Node, unread error) error {
	line := mappingAsKey(documents)
	if unread != nil {
		if line = templateLine(text); line > 0 && !readsWithoutTemplate(text) {
			line = 0
		}
	}
	if line == 0 {
		return nil
	}
	return outcome.Refuse(from.at(line)+" is a template", "bastide renders none: not those of Helm, Jinja or Terraform",
		"name the file that your tool renders from it, or write the values themselves; "+declare)
}

const declare = "for a secret, write ${NAME} and declare NAME in secrets.values"

// mappingAsKey returns the first line in which YAML has read {{ name }} as a mapping whose key is a mapping, or 0.
func mappingAsKey(nodes []*yaml.Node) int {
	for _, n := range nodes {
		if n.Kind == yaml.MappingNode && n.Style&yaml.FlowStyle != 0 && len(n.Content) > 0 &&
			n.Content[0].Kind == yaml.MappingNode {
			return n.Line
		}
		if line := mappingAsKey(n.Content); line > 0 {
			return line
		}
	}
	return 0
}

// readsWithoutTemplate reports whether a text is valid YAML once its statements and expressions are taken out.
func readsWithoutTemplate(text []byte) bool {
	var plain []byte
	for line := range bytes.Lines(text) {
		if line = statement.ReplaceAll(line, nil); len(bytes.TrimSpace(expression.ReplaceAll(line, nil))) > 0 {
			plain = append(plain, expression.ReplaceAll(line, []byte("x"))...)
		}
	}
	_, err := input.Options{RepeatedKeys: true, ManyKeys: true}.Documents(plain) // both branches of an if are left
	return err == nil
}
