package kustomize

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
	"bastide/internal/outcome"
)

// mostObjects limits the resources of a build, because the library's time grows with the square of their number.
const mostObjects = 4000

// checkedFiles passes each YAML file through bastide's reader, and returns all files as the library gets them. The
// library has no limits, names no lines, and skips a document after "...".
func (t *Tree) checkedFiles() (map[string][]byte, error) {
	files := maps.Clone(t.files)
	maps.Copy(files, t.texts)
	objects := maps.Clone(t.generated) // of each file and folder
	for _, u := range t.uses {
		if u.role.isYAML() && !t.folders[u.name] {
			text, documents, err := checkYAML(t.files[u.name], u.role)
			if err != nil {
				return nil, refuseFile(u, err)
			}
			files[u.name] = text
			objects[u.name] = len(objectsIn(documents))
		}
		if u.role != resource {
			continue
		}
		if objects[u.by] += objects[u.name]; objects[u.by] > mostObjects {
			return nil, t.tooManyObjects(u.name)
		}
	}
	return files, t.keepBytesOfValues(files)
}

func (t *Tree) tooManyObjects(last string) error {
	return outcome.Refuse("the kustomization "+t.Folder+" has too many objects for one add-on",
		fmt.Sprintf("with %s, its resources have more than %d", last, mostObjects), "split it into several add-ons")
}

// keepBytesOfValues undoes the conversion of the files that a generator takes whole. It refuses one that is also read
// as text, and that the library would read wrongly without the conversion.
func (t *Tree) keepBytesOfValues(files map[string][]byte) error {
	for _, u := range t.uses {
		saved := t.files[u.name]
		if (u.role != configFile && u.role != secretFile) || bytes.Equal(files[u.name], saved) {
			continue
		}
		plain := bytes.ReplaceAll(bytes.TrimPrefix(saved, []byte("\ufeff")), []byte("\r\n"), []byte("\n"))
		if !bytes.Equal(files[u.name], plain) {
			return outcome.Refuse(u.name+" is in the files of a generator, and has another use too",
				"the generator needs its bytes, but Kustomize cannot read it as it is saved", "give the generator a copy of it")
		}
		files[u.name] = saved
	}
	return nil
}

// checkYAML returns a YAML or JSON file as the library gets it, and its documents. The error is an *input.Error.
func checkYAML(data []byte, as role) ([]byte, []*yaml.Node, error) {
	if text, err := input.Text(data); err == nil && as == patch && isJSONList(text) {
		// The library reads such a patch as JSON, which has escapes that YAML lacks.
		_, err := input.Documents(slices.Concat([]byte(`{"":`), text, []byte("}")))
		return text, nil, err
	}

	// The library resolves merge keys as Kubernetes does in its own files, and as YAML does in objects.
	text, documents, err := input.Options{Kubernetes: as == setting}.Checked(data)
	if err != nil || as == resource || len(documents) < 2 {
		return text, documents, err
	}
	if as == setting || documents[0].Content[0].Kind == yaml.SequenceNode {
		return nil, nil, errorAt(documents[1].Content[0], "Kustomize would skip this second document",
			"join the documents, or give each its own file")
	}
	return text, documents, nil
}

func isJSONList(text []byte) bool {
	return bytes.HasPrefix(bytes.TrimSpace(text), []byte("[")) && json.Valid(text)
}

func errorAt(n *yaml.Node, what, hint string) *input.Error {
	return &input.Error{Line: n.Line, Column: n.Column, What: what, Hint: hint}
}

// refuseFile refuses a file for an error of the package input.
func refuseFile(u use, err error) error {
	what := " cannot be read"
	if u.role == resource {
		what = " is not a Kubernetes manifest"
	}
	return outcome.Refuse(u.name+what, err.Error(), input.Hint(err))
}

// objectsIn returns the objects of some documents, with the items of a list in its place.
func objectsIn(nodes []*yaml.Node) []*yaml.Node {
	var all []*yaml.Node
	for _, n := range nodes {
		switch items := field(n, "items"); {
		case n.Kind == yaml.DocumentNode:
			all = append(all, objectsIn(n.Content)...)
		case items.Kind != 0 && strings.HasSuffix(field(n, "kind").Value, "List"):
			all = append(all, objectsIn(items.Content)...)
		default:
			all = append(all, n)
		}
	}
	return all
}

// field returns the value of a key. It returns an empty node if n is no mapping, or lacks the key.
func field(n *yaml.Node, key string) *yaml.Node {
	if n.Kind == yaml.MappingNode {
		for pair := range slices.Chunk(n.Content, 2) {
			if pair[0].Value == key {
				return pair[1]
			}
		}
	}
	return &yaml.Node{}
}
