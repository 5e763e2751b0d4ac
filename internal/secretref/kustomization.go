package secretref

import (
	"bytes"
	"errors"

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
	return tree.Build()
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
