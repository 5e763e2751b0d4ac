package supply

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"bastide/internal/sim/program"
)

const module = "k8s.io/kubernetes"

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
	title := "building Kubernetes " + version + " from source, about 7 minutes on two cores"
	return k.Show(title, program.Kubernetes, func(name string, _ func(int64, int64)) error {
		if _, err := k.runGo(ctx, work, "build", "-mod=mod", "-trimpath", "-buildvcs=false", "-ldflags", stamps, "-o", name, module+"/cmd/"+name); err != nil {
			return err
		}
		return os.Rename(filepath.Join(work, name), filepath.Join(dir, name))
	})
}

// staged finds the modules that Kubernetes keeps in its own repository. Those of v1.36.3 are released as v0.36.3.
var staged = regexp.MustCompile(`(k8s\.io/\S+) => \./staging/`)

// writeModule writes a go.mod that can build Kubernetes.
func (k *Kubernetes) writeModule(ctx context.Context, work, version string) error {
	file, text := filepath.Join(work, "go.mod"), []byte("module programs\n")
	if err := os.WriteFile(file, text, 0o644); err != nil {
		return err
	}
	out, err := k.runGo(ctx, work, "list", "-m", "-f", "{{.GoVersion}} {{.GoMod}}", module+"@"+version)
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

func (k *Kubernetes) runGo(ctx context.Context, dir string, args ...string) (string, error) {
	var said bytes.Buffer
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir, cmd.Stderr, cmd.WaitDelay = dir, &said, time.Second
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off", "GOOS=", "GOARCH=")
	if k.Offline { // Go's cache may have the source, and has verified it before
		cmd.Env = append(cmd.Env, "GOPROXY=off", "GONOPROXY=none", "GOSUMDB=off")
	}
	out, err := cmd.Output()
	if text := strings.TrimSpace(said.String()); err != nil && text != "" {
		err = errors.New(text[strings.LastIndex(text, "\n")+1:])
	}
	return strings.TrimSpace(string(out)), err
}
