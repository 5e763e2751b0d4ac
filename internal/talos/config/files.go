package config

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/input"
	"bastide/internal/outcome"
	"bastide/internal/outcome/mask"
	"bastide/internal/secretref"
)

const maxPatch = 1 << 20

// files are the contents of the files that the estate names.
type files struct {
	patches     map[string][]byte // by path as written in the estate
	filled      filled            // into them
	auditPolicy map[string]any
	admission   []admissionPlugin
}

type admissionPlugin struct {
	name          string
	configuration map[string]any
}

func readFiles(e *estate.Estate) (files, error) {
	f := files{patches: map[string][]byte{}, filled: filledIn(e)}
	for _, path := range patchPaths(e.Talos.Patches) {
		text, err := readFile(e, path)
		if err == nil {
			text, err = secretref.Fill(e, secretref.Patch, path, text)
		}
		if err != nil {
			return files{}, err
		}
		if err := f.addPatch(path, text); err != nil {
			return files{}, err
		}
	}
	if err := f.addAuditPatch(e); err != nil {
		return files{}, err
	}
	if path := e.Kubernetes.APIServer.AuditPolicy; path != "" {
		policy, err := readObject(e, path, "audit.k8s.io/v1", "Policy")
		if err != nil {
			return files{}, err
		}
		f.auditPolicy = policy
	}
	for _, a := range e.Kubernetes.Admission {
		configuration, err := readObject(e, a.Configuration, "", "")
		if err != nil {
			return files{}, err
		}
		f.admission = append(f.admission, admissionPlugin{a.Name, configuration})
	}
	return f, nil
}

func (f files) addPatch(path string, text []byte) error {
	docs, err := input.Documents(text)
	if err != nil {
		return unreadable(path, err)
	}
	f.patches[path] = unescapeDirectives(text, docs)
	return nil
}

func (f files) addAuditPatch(e *estate.Estate) error {
	text, err := e.AuditPatch()
	if err != nil {
		return outcome.Refuse("could not read the caBundle of "+estate.AuditPatchName, "",
			"correct the path or the file").Because(err)
	}
	if text != nil {
		f.patches[estate.AuditPatchName], err = secretref.Fill(e, secretref.Patch, estate.AuditPatchName, text)
	}
	return err
}

func unreadable(path string, err error) error {
	where := path
	why := err.Error()
	if t := new(input.Error); errors.As(err, &t) {
		where = at(path, t.Line)
		why = t.What
	}
	return outcome.Refuse(where+" cannot be read", mask.Decoding(why), input.Hint(err)).Because(err)
}

func patchPaths(p estate.Patches) []string {
	all := slices.Concat(p.All, p.ControlPlane, p.Workers)
	for _, some := range []map[string][]string{p.Pools, p.Nodes} {
		for _, paths := range some {
			all = append(all, paths...)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func readFile(e *estate.Estate, path string) ([]byte, error) {
	where := path
	if !filepath.IsAbs(where) {
		where = filepath.Join(e.Dir, path)
	}
	text, err := input.ReadFile(where, maxPatch)
	if err != nil {
		return nil, outcome.Refuse("could not read "+path+", which the environment file names", "", "correct the path or the file").Because(err)
	}
	return text, nil
}

// readObject reads one Kubernetes object; an empty kind accepts any.
func readObject(e *estate.Estate, path, apiVersion, kind string) (map[string]any, error) {
	text, err := readFile(e, path)
	if err != nil {
		return nil, err
	}
	docs, err := input.Documents(text)
	if err != nil {
		return nil, unreadable(path, err)
	}
	object := map[string]any{}
	if len(docs) > 1 {
		return nil, outcome.Refuse(at(path, docs[1].Line)+" starts a second document", "Kubernetes reads only the first one",
			"keep one document in the file")
	}
	if len(docs) == 1 {
		value, err := input.JSON(docs[0])
		if err != nil {
			return nil, unreadable(path, err)
		}
		if object, _ = value.(map[string]any); object == nil {
			return nil, outcome.Refuse(path+" is not a YAML object", "", "correct the file")
		}
	}
	switch {
	case len(object) == 0:
		err = errors.New("it is empty")
	case object["apiVersion"] == nil || object["kind"] == nil:
		err = errors.New("it lacks apiVersion or kind")
	case kind != "" && (object["apiVersion"] != apiVersion || object["kind"] != kind):
		err = fmt.Errorf("it is not a %s of %s", kind, apiVersion)
	}
	if err != nil {
		return nil, outcome.Refuse(path+" is not the right kind of file", "", "correct the file").Because(err)
	}
	return object, nil
}
