package kustomize

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"

	"bastide/internal/outcome"
)

// builds keeps the results by the digest of their trees, because a run asks for each many times. Its lock also
// protects the library, which has global state.
var builds = struct {
	sync.Mutex
	results map[string]result
}{results: map[string]result{}}

type result struct {
	manifest string
	err      error
}

// Build returns the objects of a tree that was read without an error, as kubectl kustomize prints them.
func (t *Tree) Build() ([]byte, error) {
	key := t.digest()
	builds.Lock()
	defer builds.Unlock()
	built, known := builds.results[key]
	if !known {
		built.manifest, built.err = t.run()
		builds.results[key] = built
	}

	switch {
	case built.err != nil:
		return nil, outcome.Refuse("Kustomize cannot build "+t.Folder, t.reason(built.err), "correct its files")
	case built.manifest == "":
		return nil, outcome.Refuse("the kustomization "+t.Folder+" has no objects", "up would remove what it made",
			"add resources to it, or remove it from addons.manifests")
	}
	return []byte(built.manifest), nil
}

// digest identifies everything that the result of a build depends on.
func (t *Tree) digest() string {
	sum := sha256.New()
	_, _ = fmt.Fprintf(sum, "%q %q\n", t.root, t.Folder)
	for _, name := range t.Files() {
		_, _ = fmt.Fprintf(sum, "%q %x\n", name, sha256.Sum256(t.files[name]))
	}
	return string(sum.Sum(nil))
}

// run calls the library with the options of kubectl kustomize.
func (t *Tree) run() (manifest string, err error) {
	defer func() {
		if cause := recover(); cause != nil { // the library panics on some malformed patches
			err = fmt.Errorf("it stopped with %v", cause)
		}
	}()

	options := krusty.MakeDefaultOptions()
	options.Reorder = krusty.ReorderOptionUnspecified
	objects, err := krusty.MakeKustomizer(options).Run(t.inMemory(), t.path(t.Folder))
	if err != nil {
		return "", err
	}
	text, err := objects.AsYaml()
	return string(text), err
}

// quotation matches from where an error of the library quotes an object, a patch or a literal.
var quotation = regexp.MustCompile(`(?s)\s*(map\[|\{[{"]|\[patch: |literal sources |\n).*`)

// reason returns an error of the library with short paths, and without quotations, which could be secret.
func (t *Tree) reason(err error) string {
	text := strings.ReplaceAll(err.Error(), t.root+string(filepath.Separator), "")
	return quotation.ReplaceAllString(text, " ...")
}

// memory is a file system with only the files of a tree. The library's own one refuses names with spaces or accents,
// so it is embedded only for the methods that a build does not call.
type memory struct {
	filesys.FileSystem
	files   map[string][]byte
	folders map[string]bool
}

func (t *Tree) inMemory() memory {
	m := memory{filesys.MakeFsInMemory(), map[string][]byte{}, map[string]bool{}}
	for name, data := range t.files {
		m.files[t.path(name)] = data
	}
	for name := range t.folders {
		m.folders[t.path(name)] = true
	}
	return m
}

// CleanedAbs splits the path of a file into its folder and its name. The name is empty for a folder.
func (m memory) CleanedAbs(path string) (filesys.ConfirmedDir, string, error) {
	path = filepath.Clean(path)
	if m.folders[path] {
		return filesys.ConfirmedDir(path), "", nil
	}
	_, err := m.ReadFile(path)
	return filesys.ConfirmedDir(filepath.Dir(path)), filepath.Base(path), err
}

// ReadFile returns the content of a file.
func (m memory) ReadFile(path string) ([]byte, error) {
	data, found := m.files[filepath.Clean(path)]
	if !found {
		return nil, &fs.PathError{Op: "open", Path: path, Err: fs.ErrNotExist}
	}
	return data, nil
}
