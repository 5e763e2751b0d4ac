package kustomize

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
	"bastide/internal/outcome"
)

// explain turns an error of the library into a refusal. That has a file and a line if an object has a mistake.
func (t *Tree) explain(failure error) error {
	for _, u := range t.uses {
		if !u.role.isYAML() || t.folders[u.name] || !strings.Contains(failure.Error(), filepath.Base(u.name)) {
			continue
		}
		_, documents, err := checkYAML(t.files[u.name], u.role)
		switch objects := objectsIn(documents); {
		case err != nil:
		case u.role == resource:
			err = mistakeIn(objects)
		case len(objects) == 0:
			return outcome.Refuse(u.name+" has only comments", "Kustomize needs content there",
				"fill it, or remove it from the kustomization")
		case u.role == patch:
			err = mistakeInPatches(objects)
		}
		if err != nil {
			return refuseFile(u, err)
		}
	}
	return outcome.Refuse("Kustomize cannot build "+t.Folder, t.reason(failure), "correct its files")
}

// mistakeIn finds what keeps the library from taking the objects of one file.
func mistakeIn(objects []*yaml.Node) error {
	lines := map[[4]string]int{}
	for _, o := range objects {
		kind, name := kindAndName(o)
		id := [4]string{field(o, "apiVersion").Value, kind, field(field(o, "metadata"), "namespace").Value, name}
		switch _, err := input.JSON(o); {
		case err != nil:
			return err
		case o.Kind == yaml.MappingNode && len(o.Content) == 0:
			continue // the library skips it
		case o.Kind != yaml.MappingNode:
			return errorAt(o, "this is not an object",
				"write each object as a mapping with apiVersion, kind and metadata, and --- between two")
		case kind == "":
			return errorAt(o, "an object has no kind", "add kind, in small letters")
		case name == "":
			return errorAt(o, "a "+kind+" has no metadata.name",
				"give it a name as text; bastide finds objects by their names")
		case lines[id] > 0:
			return errorAt(o, fmt.Sprintf("%s %s is there twice: the first begins on line %d", kind, name, lines[id]),
				"remove or rename one of the two")
		}
		lines[id] = o.Line
	}
	return nil
}

// mistakeInPatches checks merge patches one by one, because several may be for the same object.
func mistakeInPatches(patches []*yaml.Node) error {
	for one := range slices.Chunk(patches, 1) {
		if err := mistakeIn(one); err != nil && one[0].Kind == yaml.MappingNode {
			return err
		}
	}
	return nil
}

func kindAndName(object *yaml.Node) (kind, name string) {
	return field(object, "kind").Value, field(field(object, "metadata"), "name").Value
}

// Places lists as FILE:LINE the resources and patches that an object of the output probably comes from. A build can
// add a prefix and a suffix, so they are those of its kind with the longest part of its name.
func (t *Tree) Places(kind, name string) []string {
	var places []string
	longest := 1
	for _, m := range t.Manifests {
		documents, err := input.Documents(m.Data)
		if err != nil {
			continue // Build reports it
		}
		for _, o := range objectsIn(documents) {
			ownKind, ownName := kindAndName(o)
			if ownKind != kind || len(ownName) < longest || !strings.Contains(name, ownName) {
				continue
			}
			if len(ownName) > longest {
				places = nil
			}
			longest = len(ownName)
			if place := fmt.Sprintf("%s:%d", m.File, o.Line); !slices.Contains(places, place) {
				places = append(places, place)
			}
		}
	}
	return places
}

// quotation matches from where an error of the library quotes an object, a patch or a literal.
var quotation = regexp.MustCompile(`(?s)\s*(map\[|\{[{"]|\[patch: |literal sources |\n).*`)

// reason returns an error of the library with short paths, and without quotations, which could be secret.
func (t *Tree) reason(err error) string {
	text := strings.ReplaceAll(err.Error(), t.root+string(filepath.Separator), "")
	if text = quotation.ReplaceAllString(text, " ..."); text == " ..." {
		return "an object is malformed; `kubectl kustomize` quotes it"
	}
	return text
}
