package config

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
	"bastide/internal/outcome"
	"bastide/internal/outcome/mask"
)

// read loads a patch, or says all that is wrong with it on any node. One of comments alone is nil.
func (r *Renderer) read(path string) (config.Provider, []*yaml.Node, error) {
	text, err := input.Plain(r.files.patches[path])
	if err != nil {
		return nil, nil, unreadable(path, err)
	}
	docs := r.parsed(path)
	var wrong []error
	for _, doc := range docs {
		wrong = slices.Concat(wrong, directives(path, doc), r.refuseForVersion(path, doc))
	}
	loaded, err := configloader.NewFromBytes(text, configloader.WithAllowPatchDelete())
	if errors.Is(err, configloader.ErrNoConfig) {
		return nil, nil, errors.Join(wrong...)
	}
	if err != nil {
		if wrong = append(wrong, r.explain(path, docs)...); errors.Join(wrong...) == nil {
			wrong = append(wrong,
				outcome.Refuse(path+" is not a patch for a machine configuration", withoutTypes(err), "correct the file"))
		}
	}
	if err := errors.Join(wrong...); err != nil {
		return nil, nil, err
	}
	return loaded, docs, nil
}

// parsed are the documents of a patch, with its lines. It has none if read refuses its text.
func (r *Renderer) parsed(path string) []*yaml.Node {
	docs, _ := input.Documents(r.files.patches[path])
	for i, doc := range docs {
		if doc.Kind == yaml.DocumentNode {
			docs[i] = doc.Content[0]
		}
	}
	return docs
}

// directives refuses what looks like `$patch: delete`. In a mapping of free keys, Talos would take it for a setting.
func directives(path string, node *yaml.Node) (wrong []error) {
	for _, pair := range pairsOf(node) {
		switch key := pair[0]; {
		case key.Value == escapedDirective: // with a tag or an anchor, for example
			wrong = append(wrong, outcome.Refuse(at(path, key.Line)+": $$patch is talhelper's way to write $patch",
				"bastide converts it only as a simple key in a file of UTF-8", "write `$patch: delete`"))
		case key.Value == "$patch" && pair[1].Value != "delete":
			wrong = append(wrong, outcome.Refuse(at(path, key.Line)+": $patch is not delete", "Talos knows no other directive",
				"to replace a value, delete it with `$patch: delete`, and set it in a later file"))
		}
	}
	for _, inner := range node.Content {
		wrong = append(wrong, directives(path, inner)...)
	}
	return wrong
}

// mostMistakes limits the search in one document: each step of it asks the loader.
const mostMistakes = 10

// explain finds the places of a patch that the loader refuses. Its own errors have neither keys nor plain words.
func (r *Renderer) explain(path string, docs []*yaml.Node) (wrong []error) {
	first := map[string]int{}
	for _, doc := range docs {
		where := at(path, doc.Line)
		switch name := nameOf(doc); {
		case doc.Kind == yaml.SequenceNode:
			return []error{outcome.Refuse(path+" is a JSON patch",
				"configurations have several documents, to which JSON patches cannot be applied",
				"write it as a strategic merge patch: the keys to change, in place")}
		case doc.Kind != yaml.MappingNode:
			wrong = append(wrong,
				outcome.Refuse(where+" is not a patch for a machine configuration", "it has no keys", "correct the file"))
		case first[name] > 0:
			wrong = append(wrong, outcome.Refuse(where+" repeats the document of line "+fmt.Sprint(first[name]),
				"Talos takes each document once in a file", "join the two, or move one to a file of its own"))
		case r.unknownKind(path, doc) == nil && (r.estate.Talos.Documents() || r.tooNew(path, doc) == nil):
			// refuseForVersion names those
			first[name] = doc.Line
			for _, m := range mistakes(doc, doc, nil) {
				wrong = append(wrong, r.refuseMistake(path, m))
			}
		}
	}
	return wrong
}

// unknownKind refuses a document that Talos does not have, also if the patch only deletes it.
func (r *Renderer) unknownKind(path string, doc *yaml.Node) error {
	kind, key := scalar(doc, "kind")
	if kind == "" {
		return nil
	}
	if version, _ := scalar(doc, "apiVersion"); version == "" {
		return outcome.Refuse(at(path, key.Line)+": the document has no apiVersion", "Talos needs it beside kind",
			"add `apiVersion: v1alpha1`")
	}
	err := probe(doc, nil, &yaml.Node{Kind: yaml.MappingNode})
	if err != nil && strings.Contains(err.Error(), "not registered") {
		if r.estate.Talos.BeyondLibrary() {
			return outcome.Refuse(at(path, key.Line)+": bastide does not know documents of kind "+kind,
				"it writes the configuration of Talos "+Minor(r.estate.Talos.Form()),
				"remove it here, and give it to the nodes with talosctl: bastide leaves it there")
		}
		return outcome.Refuse(fmt.Sprintf("%s: there is no configuration document of kind %s", at(path, key.Line), kind),
			"Talos "+r.estate.Talos.Version+" would reject it", "correct the kind or its apiVersion")
	}
	return nil
}

// step is a key of a path, or an item of a list.
type step struct {
	key   *yaml.Node
	index int // for items; the key is then nil
}

// mistake is a value that the loader refuses on its own.
type mistake struct {
	path  []step
	value *yaml.Node
	err   error
}

// mistakes finds the innermost of them below a node. It tries each key alone.
func mistakes(doc, node *yaml.Node, path []step) (found []mistake) {
	err := probe(doc, path, node)
	if err == nil {
		return nil
	}
	bare := probe(doc, path, &yaml.Node{Kind: node.Kind, Tag: node.Tag, Value: node.Value, Style: node.Style})
	if bare != nil && len(path) > 0 {
		if slices.ContainsFunc(node.Content, isDirective) && len(directives("", node)) > 0 {
			return nil // named already
		}
		return []mistake{{path, node, bare}}
	}
	for i, inner := range node.Content {
		next := step{index: i}
		if node.Kind == yaml.MappingNode {
			if i%2 == 0 || isDirective(node.Content[i-1]) || len(path) == 0 && isHead(doc, node.Content[i-1]) {
				continue
			}
			next.key = node.Content[i-1]
		}
		if found = append(found, mistakes(doc, inner, append(slices.Clone(path), next))...); len(found) >= mostMistakes {
			break
		}
	}
	if len(found) == 0 && len(path) > 0 && len(directives("", node)) == 0 {
		return []mistake{{path, node, err}}
	}
	return found
}

func isDirective(key *yaml.Node) bool { return key.Value == "$patch" || key.Value == escapedDirective }

func isHead(doc, key *yaml.Node) bool {
	return !isMain(doc) && (key.Value == "kind" || key.Value == "apiVersion")
}

// probe loads a document that has one value, under a path.
func probe(doc *yaml.Node, path []step, value *yaml.Node) error {
	value = under(path, value)
	alone := &yaml.Node{Kind: yaml.MappingNode, Content: slices.Clone(value.Content)}
	for _, pair := range pairsOf(doc) {
		if there, _ := find(alone, pair[0].Value); there == nil && isHead(doc, pair[0]) {
			alone.Content = append(alone.Content, pair...)
		}
	}
	if there, _ := find(alone, "machine"); there == nil && isMain(doc) { // the loader knows that document by this key
		alone.Content = append(alone.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: "machine"},
			&yaml.Node{Kind: yaml.MappingNode})
	}
	_, err := configloader.NewFromBytes(input.Encode([]*yaml.Node{alone}), configloader.WithAllowPatchDelete())
	return err
}

// under puts a value under a path.
func under(path []step, value *yaml.Node) *yaml.Node {
	for _, s := range slices.Backward(path) {
		if s.key == nil {
			value = &yaml.Node{Kind: yaml.SequenceNode, Content: []*yaml.Node{value}}
		} else {
			value = &yaml.Node{Kind: yaml.MappingNode, Content: []*yaml.Node{s.key, value}}
		}
	}
	return value
}

// wantedType finds the type in the loader's error about a value.
var wantedType = regexp.MustCompile(`cannot (?:construct|unmarshal) .* into (\S+)`)

func (r *Renderer) refuseMistake(path string, m mistake) error {
	key, line := "", m.value.Line
	for _, s := range m.path {
		if s.key == nil {
			key += fmt.Sprintf("[%d]", s.index)
		} else {
			key = join(key, mask.Key(s.key.Value))
		}
	}
	if last := m.path[len(m.path)-1].key; last != nil && strings.Contains(m.err.Error(), "unknown keys found") {
		return outcome.Refuse(fmt.Sprintf("%s: %s is not a key that Talos %s knows", at(path, last.Line), key,
			r.estate.Talos.Version),
			"Talos would ignore it silently", "correct the key or its place")
	}
	why := key + " has a value that Talos cannot read: " + withoutTypes(m.err)
	if found := wantedType.FindStringSubmatch(m.err.Error()); found != nil {
		why = key + " has a value of the wrong kind; Talos expects " + kindOfType(found[1], m.value)
	}
	return outcome.Refuse(at(path, line)+" is not a patch for a machine configuration", why, "correct the value")
}

// kindOfType says in plain words what a type of Go takes.
func kindOfType(name string, have *yaml.Node) string {
	has := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(name, w) })
	}
	switch {
	case strings.HasPrefix(name, "[]") || has("List", "InlineManifests", "PortRanges", "IngressConfig"):
		return "a list"
	case name == "bool":
		return "true or false"
	case name == "string":
		return "a text"
	case has("Duration"):
		return "a duration, such as 30s"
	case strings.HasPrefix(name, "int") || strings.HasPrefix(name, "uint") || has("FileMode"):
		return "a whole number"
	case have.Kind != yaml.MappingNode && has("map[", "."):
		return "keys with values"
	}
	return "another kind"
}

// technical finds the parts of the libraries' errors that speak of their own code.
var technical = []struct {
	in   *regexp.Regexp
	with string
}{
	{regexp.MustCompile(`(?s)^.*merge type mismatch.*`), "a key has another kind of value than it had before"},
	{regexp.MustCompile(`(?s)^.*cannot delete an inner key in.*`), "Talos deletes only whole items of a list"},
	{regexp.MustCompile(`(?s)^.*missing kind.*`), "it has neither machine: nor cluster:, and no kind"},
	{regexp.MustCompile(`(?s)^.*cannot (?:construct|unmarshal) .* into .*`), "a value is of the wrong kind"},
	{regexp.MustCompile(
		`error decoding document \S+ \(line \d+\): |error decoding \S* to \S+: |yaml: (?:construct|unmarshal) errors:|line \d+: `), ""},
	{regexp.MustCompile(`(?:merge field \S+|\b[a-z]+\.[A-Z]\w+\(.*?\)|\bParse[A-Z]\w+\(.*?\)): `), ""},
	{regexp.MustCompile(`strconv\.\w+: parsing .*`), "it does not begin with a number"},
	{regexp.MustCompile(`\S+ does not belong to \w+ values`), "it is not one of the allowed values"},
}

func withoutTypes(err error) string {
	text := err.Error()
	for _, t := range technical {
		text = t.in.ReplaceAllString(text, t.with)
	}
	return flat(errors.New(mask.Decoding(text))).Error()
}
