package supply

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"bastide/internal/outcome/activity"
	"bastide/internal/sim/program"
)

const module = "k8s.io/kubernetes"

// Script is the environment variable in which make rehearse names tools/build.sh. That script then replaces
// bastide's own build, because make test-all needs the script's programs and would compile Kubernetes again.
const Script = "BASTIDE_BUILD_SCRIPT"

// buildWith lets make's script build the programs. The script shows its own progress and errors. It may use a Go
// module proxy in spite of --offline, as make did for bastide itself.
func (k *Kubernetes) buildWith(ctx context.Context, script, dir string) error {
	k.Notice("Kubernetes is not on this machine and was not downloaded, so it is compiled once, into " + dir)
	cmd := exec.CommandContext(ctx, script, slices.Concat(program.Kubernetes, []string{dir})...)
	cmd.Stderr = os.Stderr
	defer activity.Pause(ctx)()
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w", script, err)
	}
	return nil
}

// build compiles the programs from Kubernetes's Go module. Go verifies the checksums of the source.
func (k *Kubernetes) build(ctx context.Context, dir, version string) error {
	if _, err := exec.LookPath("go"); err != nil {
		return errors.New("the go command is not installed")
	}
	work := filepath.Join(dir, ".build")
	if err := errors.Join(os.RemoveAll(work), os.Mkdir(work, 0o755)); err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(work) }()
	if err := k.writeModule(ctx, work, version); err != nil {
		return err
	}
	stamps := fmt.Sprintf("-s -w -X %[1]s.gitVersion=%s -X %[1]s.gitMajor=1 -X %[1]s.gitMinor=%[3]s",
		"k8s.io/component-base/version", version, strings.Split(version, ".")[1])
	title := "building Kubernetes " + version + " for the simulated nodes, about 6 minutes on two cores"
	return k.Show(title, program.Kubernetes, func(name string, progress Progress) error {
		if err := k.compile(ctx, work, name, stamps, progress); err != nil {
			return err
		}
		return os.Rename(filepath.Join(work, name), filepath.Join(dir, name))
	})
}

// compile builds one program in the folder work. It first counts the packages that Go's cache lacks, which also
// downloads their modules.
func (k *Kubernetes) compile(ctx context.Context, work, name, stamps string, progress Progress) error {
	// With the compiler flags of make, the build reuses what make install has compiled.
	target := []string{"-mod=mod", "-trimpath", "-buildvcs=false", "-gcflags=all=-dwarf=false", "-ldflags", stamps,
		module + "/cmd/" + name}
	list := slices.Concat([]string{"list", "-deps", "-f", "{{if .Stale}}{{.ImportPath}}{{end}}"}, target)
	stale, err := k.runGo(ctx, work, &messages{note: progress.Note}, list...)
	if err != nil {
		return err
	}
	stderr := &messages{note: progress.Note, total: len(strings.Fields(stale))}
	_, err = k.runGo(ctx, work, stderr, slices.Concat([]string{"build", "-v", "-o", name}, target)...)
	return err
}

// staged finds the modules that Kubernetes keeps in its own repository. Those of v1.36.3 are released as v0.36.3.
var staged = regexp.MustCompile(`(k8s\.io/\S+) => \./staging/`)

// writeModule writes a go.mod that can build Kubernetes.
func (k *Kubernetes) writeModule(ctx context.Context, work, version string) error {
	file := filepath.Join(work, "go.mod")
	text := []byte("module programs\n")
	if err := os.WriteFile(file, text, 0o644); err != nil {
		return err
	}
	out, err := k.runGo(ctx, work, &messages{note: func(string) {}}, "list", "-m", "-f", "{{.GoVersion}} {{.GoMod}}",
		module+"@"+version)
	if err != nil {
		return err
	}
	language, path, _ := strings.Cut(out, " ")
	theirs, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	text = fmt.Appendf(text, "go %s\nrequire %s %s\n", language, module, version)
	for _, m := range staged.FindAllSubmatch(theirs, -1) {
		text = fmt.Appendf(text, "replace %s => %[1]s v0%s\n", m[1], strings.TrimPrefix(version, "v1"))
	}
	return os.WriteFile(file, text, 0o644)
}

// runGo returns the standard output of the go command. Its error has all that go stderr, apart from its progress.
func (k *Kubernetes) runGo(ctx context.Context, dir string, stderr *messages, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = dir
	cmd.Stderr = stderr
	cmd.WaitDelay = time.Second
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off", "GOOS=", "GOARCH=")
	if k.Offline { // Go's cache may have the source, and has verified it before
		cmd.Env = append(cmd.Env, "GOPROXY=off", "GONOPROXY=none", "GOSUMDB=off")
	}
	out, err := cmd.Output()
	if text := stderr.others(); err != nil && text != "" {
		err = errors.New(text)
	}
	return strings.TrimSpace(string(out)), err
}
