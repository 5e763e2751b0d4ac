//go:build soak

package e2e

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The estate keeps no copies of its secrets bundle, so only the nodes can show that a checkout's bundle is outdated.
func TestOutdatedSecretsCostNoNode(t *testing.T) {
	t.Parallel()
	p, _ := performOn(t, "testdata/estates/worker")
	env := p.Stage.Env
	checkout := func() string {
		dir := filepath.Join(t.TempDir(), "env")
		succeeds(t, exec.Command("cp", "-a", env, dir).Run())
		return dir
	}

	play(t, p, 0, "up", env, "--yes")
	play(t, p, 0, "door", env, "--", "kubectl", "create", "namespace", "early")
	play(t, p, 0, "etcd", "snapshot", env)
	before := checkout()
	if !strike(t, p, kill{1, "after", "~/ApplyConfiguration$"}, "secrets", "rotate-ca", env, "--yes").killed {
		t.Fatal("the rotation was not killed")
	}
	during := checkout()
	play(t, p, 0, "secrets", "rotate-ca", env, "--yes")
	play(t, p, 0, "door", env, "--", "kubectl", "create", "namespace", "precious")

	repairs := regexp.MustCompile(`server reboot|--lost|node replace`)
	for when, dir := range map[string]string{"before": before, "during": during} {
		for _, command := range []string{"status ENV", "doctor ENV", "etcd snapshot ENV", "restore ENV --lost scene-cp-1 --confirm scene"} {
			args := strings.Fields(command)
			args[slices.Index(args, "ENV")] = dir

			out, err := p.Command(t.Context(), args...).CombinedOutput()
			if err == nil || !bytes.Contains(out, []byte("git pull")) || repairs.Match(out) {
				t.Errorf("with the bundle from %s the rotation, %s has to advise a pull, and no repair: %v\n%s", when, command, err, out)
			}
		}
	}

	play(t, p, 0, "status", env)
	play(t, p, 0, "door", env, "--", "kubectl", "get", "namespace", "precious")

	// The refusal ends when the servers stop, so it cannot block a recovery.
	inRecords(t, p, `scw instance server stop --wait $(scw instance server list -o template={{.ID}})
		scw instance server delete with-volumes=all $(scw instance server list -o 'template={{.ID}} {{.Name}}' | awk '!/-cp-/ {print $1}')`)
	play(t, p, 0, "restore", before, "--lost", "scene-cp-1", "--confirm", "scene")
	play(t, p, 0, "door", before, "--", "kubectl", "get", "namespace", "early")
}
