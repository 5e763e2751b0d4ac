// Package kustomize builds local kustomizations with Kustomize's own library.
//
// The library has no option that stops it from downloading files or from running git. So Read first follows every path
// of a kustomization and refuses what is not local, and Build gives the library only the files that Read has found.
package kustomize

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"sigs.k8s.io/kustomize/api/konfig"

	"bastide/internal/input"
	"bastide/internal/outcome"
)

// LargestFile is the limit of a manifest, in bytes. CustomResourceDefinitions can have 2 MB.
const LargestFile = 8 << 20

var (
	// address matches what Kustomize downloads, and repository what it clones in place of a folder.
	address    = regexp.MustCompile(`(?i)^(https?:|[a-z][a-z0-9+.-]*://)`)
	repository = regexp.MustCompile(`(?i)^(git::|[a-z][a-z0-9-]*@|github\.com[/:])`)
)

// Tree is a kustomization with every file that it uses. Its paths start at the environment's folder.
type Tree struct {
	Folder       string  // that has the top kustomization file
	Manifests    []Text  // the resources and patches
	SecretInputs []Text  // the files and literals that a secretGenerator encodes
	SecretValues []Value // the values in those
	BinaryInputs []Text  // the files that a configMapGenerator encodes, because they are not in UTF-8
	Warnings     []Warning

	root       string            // the environment's folder, as an absolute path
	files      map[string][]byte // as they are saved
	texts      map[string][]byte // the kustomization files and the env files, as the library gets them
	folders    map[string]bool
	generated  map[string]int // how many generators each folder has
	uses       []use          // in the order of reading, so those of a base come before the use of its folder
	deprecated bool           // the library would print a warning
}

// Text is the content of a file, or a part of it.
type Text struct {
	File string
	Data []byte
}

// Warning is a doubt about a file that does not stop the build.
type Warning struct{ File, What, Why, Hint string }

// use says that the kustomization of a folder names a file or another folder.
type use struct {
	by   string
	name string
	role role
}

// Read reads a kustomization, its bases and their files. name is its folder or its file, relative to dir. With an
// error, the tree has the files that were read until then.
func Read(dir, name string) (*Tree, error) {
	t := &Tree{Folder: filepath.Clean(name), files: map[string][]byte{}, texts: map[string][]byte{},
		folders: map[string]bool{}, generated: map[string]int{}}
	var err error
	if t.root, err = filepath.Abs(dir); err != nil {
		return t, err
	}

	if slices.Contains(konfig.RecognizedKustomizationFileNames(), filepath.Base(name)) {
		t.Folder = filepath.Dir(name)
	}
	return t, t.readFolder(t.Folder, nil)
}

// Files lists the files of the tree in order.
func (t *Tree) Files() []string { return slices.Sorted(maps.Keys(t.files)) }

func (t *Tree) path(name string) string { return filepath.Join(t.root, name) }

// readFolder reads the kustomization of a folder. above are the folders that have led to it.
func (t *Tree) readFolder(folder string, above []fs.FileInfo) error {
	file, err := t.kustomizationIn(folder)
	if err != nil {
		return err
	}
	info, err := os.Stat(t.path(folder))
	switch {
	case err != nil:
		return unreadable(folder, err)
	case slices.ContainsFunc(above, func(other fs.FileInfo) bool { return os.SameFile(info, other) }):
		return outcome.Refuse(file+" includes itself", "its resources or components lead back to its folder",
			"remove the entry that leads back")
	case t.folders[folder]:
		return nil
	}
	t.folders[folder] = true

	k, err := t.readKustomization(file)
	if err != nil {
		return err
	}
	for _, r := range references(k) {
		if err := t.follow(file, r, append(above, info)); err != nil {
			return err
		}
	}
	return nil
}

// kustomizationIn returns the kustomization file of a folder.
func (t *Tree) kustomizationIn(folder string) (string, error) {
	var found []string
	for _, name := range konfig.RecognizedKustomizationFileNames() {
		if _, err := os.Stat(t.path(filepath.Join(folder, name))); err == nil {
			found = append(found, filepath.Join(folder, name))
		}
	}

	switch len(found) {
	case 0:
		return "", outcome.Refuse("there is no file "+filepath.Join(folder, "kustomization.yaml"),
			"Kustomize needs it in each folder that it builds", "check the path, or list plain manifests in files")
	case 1:
		return found[0], nil
	}
	return "", outcome.Refuse("there are both "+found[0]+" and "+found[1], "a folder can have only one kustomization",
		"remove one of the two")
}

// follow reads the file or the folder that a kustomization file names.
func (t *Tree) follow(from string, r reference, above []fs.FileInfo) error {
	name, err := t.locate(from, r)
	if err != nil {
		return err
	}
	info, err := os.Stat(t.path(name))
	if err != nil {
		return outcome.Refuse(fmt.Sprintf("%s names %s, which cannot be read", from, r.path), withoutPath(err),
			"check the path; it starts at the folder of that file")
	}
	if info.IsDir() && r.role == resource {
		err = t.readFolder(name, above)
	} else {
		err = t.addFile(name, r.role)
	}
	t.uses = append(t.uses, use{filepath.Dir(from), name, r.role})
	return err
}

// addFile reads a file that a kustomization names. Its YAML is checked only before a build, whose result is kept.
func (t *Tree) addFile(name string, as role) error {
	data, err := t.readFile(name, as)
	switch {
	case err != nil:
		return err
	case !as.isYAML():
		return t.addInput(name, data, as)
	case as != setting:
		t.Manifests = append(t.Manifests, Text{name, input.Whole(data)})
	}
	return nil
}

// locate returns the path of a reference from the environment's folder. It refuses one that is not local.
func (t *Tree) locate(from string, r reference) (string, error) {
	if address.MatchString(r.path) || (r.role == resource && repository.MatchString(r.path)) {
		return "", outcome.Refuse(from+" names the remote "+withoutLogin(r.path),
			"bastide builds kustomizations without network access",
			"copy it into your repository, and write its relative path, beginning with ./ or ../")
	}
	if filepath.IsAbs(r.path) {
		return "", outcome.Refuse(from+" names the absolute path "+r.path, "your colleagues need the file too",
			"write its path from the folder of that file")
	}

	folder := filepath.Dir(from)
	name := filepath.Join(folder, r.path)
	if realPath(filepath.Join(realPath(t.path(folder)), r.path)) != realPath(t.path(name)) {
		return "", outcome.Refuse(from+" names "+r.path+", but its folder is reached through a symbolic link",
			"that path leads to two different places", "name the folder itself in place of the link")
	}
	return name, nil
}

// readFile adds a file to the tree. It refuses one that is too large, and YAML that is empty.
func (t *Tree) readFile(name string, as role) ([]byte, error) {
	data, err := input.ReadFile(t.path(name), LargestFile)
	if errors.As(err, new(*input.TooLargeError)) {
		return nil, outcome.Refuse(fmt.Sprintf("%s is larger than %d MiB", name, LargestFile>>20), "it has to stay small",
			"split it into several files")
	}
	if err != nil {
		return nil, unreadable(name, err)
	}

	t.files[name] = data
	if as.isYAML() && input.IsBlank(data) {
		return nil, outcome.Refuse(name+" is empty", "up would remove what it had, and a failed command leaves such a file",
			"fill the file, or remove the entry that names it")
	}
	return data, nil
}

func unreadable(name string, err error) error {
	return outcome.Refuse("cannot read "+name, withoutPath(err), "correct the file, or the path that names it")
}

// withoutPath returns the reason of a file error, because the message already has the path.
func withoutPath(err error) string {
	if failed, is := errors.AsType[*fs.PathError](err); is {
		return failed.Err.Error()
	}
	return err.Error()
}

var login = regexp.MustCompile(`://[^/]*@`)

// withoutLogin removes the user and the token from an address.
func withoutLogin(address string) string { return login.ReplaceAllString(address, "://") }

// realPath resolves the symbolic links of a path. It returns "" if the path does not exist.
func realPath(path string) string {
	resolved, err := filepath.EvalSymlinks(path)
	if err != nil {
		return ""
	}
	return resolved
}
