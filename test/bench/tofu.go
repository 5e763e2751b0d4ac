package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

const providerVariable = "BASTIDE_TOFU_PROVIDER"

// openTofu imports the estate's cloud resources into OpenTofu, and returns what runs its plan; nil without OpenTofu.
func (s *scene) openTofu(ctx context.Context) (func() (sample, error), error) {
	provider := os.Getenv(providerVariable)
	if _, err := exec.LookPath("tofu"); err != nil || provider == "" {
		fmt.Fprintln(os.Stderr,
			"bench: no comparison with OpenTofu: it needs tofu, and the path of Scaleway's provider in "+providerVariable)
		return nil, nil
	}
	out := filepath.Join(s.Stage.Dir, "tofu")
	mirror := filepath.Join(s.Stage.Dir, "providers")
	settings := filepath.Join(s.Stage.Dir, "tofurc")
	// A mirror needs a version, and the binary does not say its own.
	dir := filepath.Join(mirror, "registry.opentofu.org/scaleway/scaleway/2.999.0", runtime.GOOS+"_"+runtime.GOARCH)
	provider, err := filepath.Abs(provider)
	if err := errors.Join(err, os.MkdirAll(dir, 0o700),
		os.Symlink(provider, filepath.Join(dir, "terraform-provider-scaleway")),
		os.WriteFile(settings, fmt.Appendf(nil, "provider_installation {\n  filesystem_mirror { path = %q }\n}\n", mirror),
			0o600)); err != nil {
		return nil, err
	}
	environ := append(s.Command(ctx).Env, "TF_CLI_CONFIG_FILE="+settings, "TF_CLI_ARGS=-no-color", "TF_INPUT=0")
	for _, variable := range s.Access.Shell() {
		// a name alone is unset
		environ = slices.DeleteFunc(environ, func(have string) bool { return strings.HasPrefix(have, variable+"=") })
		if strings.Contains(variable, "=") {
			environ = append(environ, variable)
		}
	}
	tofu := func(args ...string) (outcomeOf, error) {
		cmd := exec.CommandContext(ctx, "tofu", args...)
		cmd.Dir, cmd.Env = out, environ
		return timed(cmd)
	}
	if _, err := s.bastide(ctx, "export", "tofu", s.Stage.Env, "--out", out); err != nil {
		return nil, err
	}
	for _, args := range [][]string{{"init"}, {"apply", "-auto-approve"}} {
		if _, err := tofu(args...); err != nil {
			return nil, err
		}
	}
	return func() (sample, error) {
		if _, err := s.calls(ctx); err != nil { // those before
			return sample{}, err
		}

		before := treeCPU(s.Access.PID)
		o, err := tofu("plan", "-detailed-exitcode") // 0 means that it is empty
		if err != nil {
			return sample{}, err
		}
		regionCPU := treeCPU(s.Access.PID) - before

		calls, err := s.calls(ctx)
		var spans []span
		for _, call := range calls {
			spans = append(spans, call.span())
		}
		_, slowest := chain(spans)
		counts := map[string]int{"scaleway": len(calls)}
		return sample{outcomeOf: o, calls: counts, chain: slowest, regionCPU: regionCPU}, err
	}, nil
}
