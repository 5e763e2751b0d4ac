package secretref

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/estate/kustomize"
	"bastide/internal/outcome"
)

const replaceGenerator = "replace the secretGenerator by a Secret in resources, with ${NAME} in its stringData"

// FillKustomization builds a kustomization, and fills the secrets into its objects. Kustomize never sees a secret, so
// neither its errors nor the names that it generates depend on one.
func FillKustomization(e *estate.Estate, folder string) ([]byte, error) {
	built, err := build(e, folder)
	if err != nil {
		return nil, err
	}
	return (&filler{secrets: e.Secrets, from: builtFrom(folder)}).text(Manifest, built)
}

// KustomizationName is what messages call the output of a kustomization.
func KustomizationName(folder string) string { return "the kustomization " + folder }

func builtFrom(folder string) origin { return origin{name: KustomizationName(folder), inline: true} }

// build returns the output of a kustomization. It first refuses what only the source files show.
func build(e *estate.Estate, folder string) ([]byte, error) {
	tree, err := kustomize.Read(e.Dir, folder)
	if err != nil {
		return nil, err
	}

	for _, m := range tree.Manifests {
		if !bytes.Contains(m.Data, []byte(sopsValue)) {
			continue
		}
		documents, _ := parse(Manifest, m.Data) // Kustomize reports the mistakes
		if err := refuseSOPS(origin{name: m.File}, documents); err != nil {
			return nil, err
		}
	}

	f := filler{secrets: e.Secrets}
	for _, in := range tree.SecretInputs {
		if err := refuseSOPSInput(in); err != nil {
			return nil, err
		}
		if f.refers(string(in.Data)) {
			return nil, outcome.Refuse(in.File+" gives a secret of secrets.values to a secretGenerator",
				"Kustomize would encode the reference before bastide can fill it in", replaceGenerator)
		}
	}
	for _, in := range tree.BinaryInputs {
		if f.refers(string(in.Data)) {
			return nil, outcome.Refuse(in.File+" names a secret of secrets.values, but is not in UTF-8",
				"Kustomize would encode the reference before bastide can fill it in", "save it as UTF-8")
		}
	}

	built, err := tree.Build()
	if outcome.CodeOf(err) == outcome.Refused {
		return nil, cmp.Or(refuseTemplates(tree), err)
	}
	return built, err
}

// refuseTemplates refuses the first resource or patch that is a template.
func refuseTemplates(tree *kustomize.Tree) error {
	for _, m := range tree.Manifests {
		documents, unread := parse(Manifest, m.Data)
		if err := refuseTemplate(origin{name: m.File}, m.Data, documents, unread); err != nil {
			return err
		}
	}
	return nil
}

// PlaceInKustomization names a kustomization for a message about one of its objects, with the files and lines that the
// object probably comes from. name is a result of KustomizationName.
func PlaceInKustomization(e *estate.Estate, name, kind, object string) string {
	tree, err := kustomize.Read(e.Dir, strings.TrimPrefix(name, KustomizationName("")))
	if err != nil {
		return name
	}
	if places := tree.Places(kind, object); len(places) > 0 {
		return name + " (" + strings.Join(places, ", ") + ")"
	}
	return name
}

// generatorWarnings warns of references in the inputs of secretGenerators. The output has them only in base64.
func generatorWarnings(e *estate.Estate) (warnings estate.Problems) {
	byFile := map[string]findings{}
	for _, m := range e.Addons.Manifests {
		if m.Kustomization == "" {
			continue
		}
		tree, _ := kustomize.Read(e.Dir, m.Kustomization) // refuseKustomizations reports the error
		for _, v := range tree.SecretValues {
			if _, seen := byFile[v.File]; !seen {
				byFile[v.File] = newFindings()
			}
			value := scalar{Node: &yaml.Node{Value: v.Text, Line: v.Line, Column: 1}, keys: []string{v.Key}}
			suspectReferences(e.Secrets, Manifest, value, byFile[v.File].note)
		}
	}

	for _, file := range slices.Sorted(maps.Keys(byFile)) {
		for _, w := range byFile[file].warnings(origin{name: file}) {
			w.Hint += "; for a declared secret, " + replaceGenerator
			warnings = append(warnings, w)
		}
	}
	return warnings
}

// refuseKustomizations joins the errors of the kustomizations that cannot be built.
func refuseKustomizations(e *estate.Estate) (err error) {
	for _, m := range e.Addons.Manifests {
		if m.Kustomization != "" {
			_, refusal := build(e, m.Kustomization)
			err = errors.Join(err, refusal)
		}
	}
	return err
}

// kustomizationSource returns the output of an add-on's kustomization. It returns nothing if there is none, or if it
// cannot be built, which reading the add-on reports.
func kustomizationSource(e *estate.Estate, m estate.Manifests) []source {
	if m.Kustomization == "" {
		return nil
	}
	built, err := build(e, m.Kustomization)
	if err != nil {
		return nil
	}
	return []source{{Manifest, builtFrom(m.Kustomization), m.Name, built}}
}
