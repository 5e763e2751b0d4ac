package kustomize

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"sync"
	"syscall"

	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// builds keeps the results by the digest of their trees, because a run asks for each many times. Its lock also
// protects the library, which has global state.
var builds = struct {
	sync.Mutex
	results     map[string]result
	interrupted bool
}{results: map[string]result{}}

type result struct {
	manifest string
	err      error
}

// Build checks the files of a tree that was read without an error, and returns its objects as kubectl kustomize prints
// them.
func (t *Tree) Build() ([]byte, error) {
	key := t.digest()
	builds.Lock()
	defer builds.Unlock()
	built, known := builds.results[key]
	if !known {
		built = t.buildUntilSignal()
		builds.results[key] = built
	}
	if built.err != nil {
		return nil, built.err
	}
	return []byte(built.manifest), nil
}

// buildUntilSignal builds a tree, but returns at once on Ctrl-C or SIGTERM. Neither the library nor the code that reads
// add-ons takes a context. The library goes on until the process ends, so no other build may start.
func (t *Tree) buildUntilSignal() result {
	if builds.interrupted {
		return t.interruption()
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if t.deprecated {
		defer muteStderr()()
	}

	done := make(chan result, 1)
	go func() { done <- t.build() }()
	select {
	case built := <-done:
		return built
	case <-ctx.Done():
		builds.interrupted = true
		return t.interruption()
	}
}

func (t *Tree) interruption() result {
	return result{err: &outcome.Error{Code: outcome.Interrupted, What: "the command was interrupted",
		Why: "the kustomization " + t.Folder + " was not built yet", Do: advice.Say("run it again"), Err: context.Canceled}}
}

// muteStderr hides the warnings about deprecated fields, which the library writes to os.Stderr and which name no file.
// bastide's own output is not affected, because it has its streams from the start.
func muteStderr() (restore func()) {
	stderr := os.Stderr
	null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	if err != nil {
		return func() {}
	}
	os.Stderr = null
	return func() {
		os.Stderr = stderr
		_ = null.Close() // nothing is kept of it
	}
}

func (t *Tree) build() result {
	files, err := t.checkedFiles()
	if err != nil {
		return result{err: err}
	}

	manifest, err := t.run(files)
	switch {
	case err != nil:
		return result{err: t.explain(err)}
	case manifest == "":
		return result{err: outcome.Refuse("the kustomization "+t.Folder+" has no objects", "up would remove what it made",
			"add resources to it, or remove it from addons.manifests")}
	}
	return result{manifest: manifest}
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
func (t *Tree) run(files map[string][]byte) (manifest string, err error) {
	defer func() {
		if cause := recover(); cause != nil { // the library panics on some malformed patches
			err = fmt.Errorf("it stopped with %v", cause)
		}
	}()

	options := krusty.MakeDefaultOptions()
	options.Reorder = krusty.ReorderOptionUnspecified
	objects, err := krusty.MakeKustomizer(options).Run(t.inMemory(files), t.path(t.Folder))
	if err != nil {
		return "", err
	}
	text, err := objects.AsYaml()
	return string(text), err
}

// memory is a file system with only the files of a tree. The library's own one refuses names with spaces or accents,
// so it is embedded only for the methods that a build does not call.
type memory struct {
	filesys.FileSystem
	files   map[string][]byte
	folders map[string]bool
}

func (t *Tree) inMemory(files map[string][]byte) memory {
	m := memory{filesys.MakeFsInMemory(), map[string][]byte{}, map[string]bool{}}
	for name, data := range files {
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
