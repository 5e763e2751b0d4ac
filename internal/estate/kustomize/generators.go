package kustomize

import (
	"bufio"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
	"sigs.k8s.io/kustomize/api/types"

	"bastide/internal/input"
	"bastide/internal/outcome"
)

// Value is one value that a generator puts into its object.
type Value struct {
	File string
	Line int
	Key  string
	Text string
}

// addInput records a file of a generator. An env file is text, and any other keeps its bytes.
func (t *Tree) addInput(name string, data []byte, as role) error {
	if input.IsBlank(data) && !slices.ContainsFunc(t.Warnings, func(w Warning) bool { return w.File == name }) {
		t.Warnings = append(t.Warnings, Warning{name, name + " is empty", "its generator gets no value from it",
			"fill the file; if an env file is meant to be empty, write a comment into it"})
	}

	text, err := input.Text(data)
	if err != nil {
		text = data
	}
	values := []Value{{name, 1, filepath.Base(name), string(text)}}
	if as == configEnv || as == secretEnv {
		if err == nil {
			values, err = envValues(name, string(text))
		}
		if err != nil {
			return outcome.Refuse(name+" is not an env file", err.Error(), input.Hint(err))
		}
		t.texts[name] = text
	}

	if as == configFile && !utf8.Valid(data) {
		t.BinaryInputs = append(t.BinaryInputs, Text{name, text})
	}
	if as == secretFile || as == secretEnv {
		t.SecretInputs = append(t.SecretInputs, Text{name, text})
		t.SecretValues = append(t.SecretValues, values...)
	}
	return nil
}

// envValues returns the values of an env file. It refuses a line at which the library would silently stop reading.
func envValues(file, text string) ([]Value, error) {
	var values []Value
	for i, line := range strings.Split(text, "\n") {
		if len(line) >= bufio.MaxScanTokenSize {
			return nil, &input.Error{Line: i + 1, Column: 1,
				What: fmt.Sprintf("Kustomize stops reading at a line of %d KiB", bufio.MaxScanTokenSize>>10),
				Hint: "move the value to a file of its own, and name that in the generator's files"}
		}
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			key, value, _ := strings.Cut(line, "=")
			values = append(values, Value{file, i + 1, key, value})
		}
		if len(values) > input.MostKeys {
			return nil, &input.Error{Line: i + 1, Column: 1, What: fmt.Sprintf("it has more than %d keys", input.MostKeys),
				Hint: "split it between several generators"}
		}
	}
	return values, nil
}

// addLiterals records the literals of the secretGenerators in a kustomization file.
func (t *Tree) addLiterals(file string, k *types.Kustomization, documents []*yaml.Node) {
	for _, g := range k.SecretGenerator {
		t.SecretInputs = append(t.SecretInputs, Text{file, []byte(strings.Join(g.LiteralSources, "\n"))})
		for _, literal := range g.LiteralSources {
			v := Value{File: file}
			v.Key, v.Text, _ = strings.Cut(literal, "=")
			if n := findScalar(documents, literal); n != nil {
				v.Line = n.Line
			}
			t.SecretValues = append(t.SecretValues, v)
		}
	}
}

// checkLiterals finds a literal that the library would refuse without its place. It does not quote the literal.
func checkLiterals(k *types.Kustomization, documents []*yaml.Node) error {
	var literals []string
	for _, g := range k.SecretGenerator {
		literals = append(literals, g.LiteralSources...)
	}
	for _, g := range k.ConfigMapGenerator {
		literals = append(literals, g.LiteralSources...)
	}
	for _, literal := range literals {
		if strings.Index(literal, "=") > 0 {
			continue
		}
		if n := findScalar(documents, literal); n != nil {
			return errorAt(n, "a generator's literal has no key", "write it as KEY=value")
		}
	}
	return nil
}
