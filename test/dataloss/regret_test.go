//go:build soak

package dataloss

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/rehearsal"
	"bastide/internal/sim/program"
	"bastide/test/dataloss/script"
)

// The real scw deletes the API keys and runs the script of iam, and the storage driver has to work with its new key.
func TestADestroyIsRegretted(t *testing.T) {
	p := startCluster(t, oneNode)

	v := play(t.Context(), p, script.History{"backup", "write", "destroy keys=1 file=1", "recover"})
	t.Log("\n" + v.log)
	must(t, v.err)

	for _, kind := range []string{keysDeleted, iamFollowed, filesRestored} {
		if p.Counts[kind] == 0 {
			t.Errorf("the count of %s is 0", kind)
		}
	}
}

// accountWithScw gives printed commands to a shell, whose scw knows only the simulated region.
type accountWithScw struct {
	t    *testing.T
	play *rehearsal.Play
}

func (a accountWithScw) Delete(ctx context.Context, line string) error { return a.run(ctx, line) }

func (a accountWithScw) Create(ctx context.Context, script string) error { return a.run(ctx, script) }

func (a accountWithScw) run(ctx context.Context, commands string) error {
	home := a.t.TempDir()
	config := filepath.Join(home, "scw.yaml")
	if err := os.WriteFile(config, nil, 0o600); err != nil {
		return err
	}

	sh := a.play.Command(ctx)
	sh.Path = "/bin/sh"
	sh.Args = []string{"sh", "-e"}
	sh.Stdin = strings.NewReader(commands + "\n")
	sh.Env = append(sh.Env, "HOME="+home, "SCW_CONFIG_PATH="+config, "SCW_DISABLE_CHECK_VERSION=true",
		"SCW_SEND_TELEMETRY=false", "PATH="+filepath.Dir(program.Need(a.t, "scw"))+":"+os.Getenv("PATH"))

	if said, err := sh.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, said)
	}
	return nil
}
