package estate

import (
	"errors"
	"path/filepath"
	"strings"

	"bastide/internal/estate/kustomize"
	"bastide/internal/outcome"
)

// validate checks the fields of the entry of addons.manifests at path, except for its name.
func (m Manifests) validate(s *source, path string) {
	if len(m.Files) == 0 && m.Kustomization == "" && !s.silenced(path+".kustomization") {
		s.refuse(path+".files", "is missing", "the add-on has no objects",
			"add files: [manifests/monitoring.yaml], or the folder of a kustomization as kustomization")
	}
	for i, file := range m.Files {
		if IsAddress(file) && !manifestAddress.MatchString(file) {
			s.refuse(indexed(path+".files", i), quoted(file)+" is not the address of a manifest",
				"it has to begin with https://, and can have no password", "correct it, or download the file and name it here")
		}
	}

	switch folder := m.Kustomization; {
	case IsAddress(folder):
		s.refuse(path+".kustomization", "is an address", "bastide builds kustomizations without network access",
			"copy it into your repository, and write the path of its folder")
	case filepath.IsAbs(folder), strings.HasPrefix(folder, "~"):
		s.refuse(path+".kustomization", quoted(folder)+" is not a relative path", "your colleagues need the folder too",
			"move it next to this file and write its path from here")
	}
	validateNamespace(s, path+".namespace", m.Namespace)
}

// validateNamespace checks the optional namespace of an add-on.
func validateNamespace(s *source, path, namespace string) {
	if namespace != "" && (!dnsLabel.MatchString(namespace) || len(namespace) > 63) {
		s.refuse(path, quoted(namespace)+" cannot be a namespace", "Kubernetes refuses the name",
			"write at most 63 lower-case letters, digits and dashes")
	}
}

// checkKustomizations refuses each kustomization that names a missing or empty file, or something that is not local.
// It also records their warnings.
func checkKustomizations(s *source, e *Estate) {
	for i, m := range e.Addons.Manifests {
		path := indexed("addons.manifests", i) + ".kustomization"
		if m.Kustomization == "" || s.silenced(path) {
			continue
		}

		tree, err := kustomize.Read(e.Dir, m.Kustomization)
		if refusal, is := errors.AsType[*outcome.Error](err); is {
			s.refuse(path, refusal.What, refusal.Why, refusal.Do.Text)
		}
		for _, w := range tree.Warnings {
			e.passedOver = append(e.passedOver,
				newWarning(about(path, w.File), "in the add-on "+m.Name+", "+w.What, w.Why, w.Hint))
		}
	}
}

// kustomizationFiles lists the files that the kustomizations use, as far as they can be read.
func (e *Estate) kustomizationFiles() []string {
	var files []string
	for _, m := range e.Addons.Manifests {
		if m.Kustomization != "" {
			tree, _ := kustomize.Read(e.Dir, m.Kustomization) // checkKustomizations reports the error
			files = append(files, tree.Files()...)
		}
	}
	return files
}

// kustomizationHint says what to do about a kustomization in the list of files at path.
func kustomizationHint(path, folder string) string {
	if strings.HasPrefix(path, "addons.manifests") {
		return "remove this entry, and write kustomization: " + brief(folder) + " next to files"
	}
	return "name each file that you want here; a kustomization belongs in addons.manifests[].kustomization"
}
