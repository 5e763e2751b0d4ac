package twin

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"bastide/internal/estate"
)

// repository checks commits out into a scratch folder with its own index. It changes nothing in the user's clone.
type repository struct {
	root    string
	file    string // the estate file, from the root
	scratch string
}

func openRepository(ctx context.Context, file, scratch string) (*repository, error) {
	r := &repository{root: filepath.Dir(file), scratch: scratch}
	out, err := r.git(ctx, "rev-parse", "--show-toplevel", "--show-prefix")
	if err != nil {
		return nil, err
	}
	root, prefix, _ := strings.Cut(out, "\n")
	r.root = root
	r.file = filepath.Join(prefix, filepath.Base(file))
	return r, os.MkdirAll(r.tree(), 0o700)
}

func (r *repository) tree() string { return filepath.Join(r.scratch, "tree") }

func (r *repository) git(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "git", append([]string{"-C", r.root, "--literal-pathspecs",
		"-c", "core.fsmonitor=false", "-c", "core.splitIndex=false", "-c", "core.hooksPath=" + os.DevNull}, args...)...)
	// In a hook of git, these variables would make any folder the root of the repository.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, "GIT_DIR=") || strings.HasPrefix(v, "GIT_WORK_TREE=")
	})
	cmd.Env = append(cmd.Env, "GIT_INDEX_FILE="+filepath.Join(r.scratch, "index"), "GIT_LFS_SKIP_SMUDGE=1",
		"GIT_TERMINAL_PROMPT=0")
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git: %s", cmp.Or(strings.TrimSpace(stderr.String()), err.Error()))
	}
	return strings.TrimSuffix(string(out), "\n"), nil
}

func (r *repository) resolve(ctx context.Context, revision string) (string, error) {
	return r.git(ctx, "rev-parse", "--verify", "--short", "--end-of-options", revision+"^{commit}")
}

// commitsOf lists the last commits of any branch that changed a folder with files of the estate, the newest first.
func (r *repository) commitsOf(ctx context.Context, e *estate.Estate) ([]string, error) {
	whole, err := estate.ReadWhole(e.File)
	if err != nil {
		return nil, err
	}
	files := whole.Files
	for _, name := range e.RelativeFiles() {
		files = append(files, e.Path(name))
	}
	folders := []string{filepath.Dir(r.file)}
	for _, file := range files {
		absolute, _ := filepath.Abs(file)
		target, _ := filepath.EvalSymlinks(absolute)
		if folder, err := filepath.Rel(r.root, filepath.Dir(target)); err == nil && filepath.IsLocal(folder) {
			folders = append(folders, folder)
		}
	}
	slices.Sort(folders)
	out, err := r.git(ctx, append([]string{"rev-list", "--abbrev-commit", "--max-count=200", "--all", "--reflog",
		"--full-history", "--"}, slices.Compact(folders)...)...)
	return strings.Fields(out), err
}

// load reads the estate of a commit. Its files stay until the next call.
func (r *repository) load(ctx context.Context, commit string) (*estate.Estate, error) {
	_, err := r.git(ctx, "--work-tree="+r.tree(), "read-tree", "--reset", "-u", "--no-recurse-submodules", commit)
	if err != nil {
		return nil, err
	}
	return estate.Load(filepath.Join(r.tree(), r.file))
}
