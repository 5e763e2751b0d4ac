//go:build soak

package e2e

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/rehearsal"
)

// laterOperation is an operation of a running estate: a change of the file, if it has one, and a command.
type laterOperation struct {
	name     string
	old, new string // of the file
	command  string
}

var laterOperations = []laterOperation{
	{"kubernetes", "version: 1.35.12", "version: 1.36.3", "upgrade ENV --yes"},
	{"talos", "version: v1.13.5", "version: v1.14.1", "upgrade ENV --yes"},
	{"reboot-worker", "", "", "node reboot ENV staging-web-1 --yes"},
	{"replace-worker", "", "", "node replace ENV staging-web-1 --yes"},
	{"configuration", "kubernetes: {", "kubernetes: {etcd: {quota: 4GiB}, ", "up ENV --yes"},
	{"type", "PLAY2-NANO", "PLAY2-MICRO", "up ENV --yes"},
	{"reboot-control-plane", "", "", "node reboot ENV staging-cp-3 --yes"},
	{"reset-worker", "", "", "node reset ENV staging-web-1 --yes"},
	{"reset-control-plane", "", "", "node reset ENV staging-cp-2 --yes"},
	{"replace-control-plane", "", "", "node replace ENV staging-cp-1 --yes"},
	{"autoscale-up", "name: web,", "name: web, maxCount: 2,", "autoscale ENV -- --size=1"},
	{"autoscale-down", "", "", "autoscale ENV -- --size=0"},
	{"rotate-ca", "", "", "secrets rotate-ca ENV --yes"},
	{"grow", "controlPlane: {count: 3", "controlPlane: {count: 5", "up ENV --yes"},
	{"shrink", "controlPlane: {count: 5", "controlPlane: {count: 3", "up ENV --yes"},
	{"snapshot", "", "", "etcd snapshot ENV"},
	{"restore", "", "", "restore ENV --snapshot latest --confirm staging"},
}

// Operations of a running estate are killed at their first change again and again until they succeed.
// Afterwards the estate is as the file says, and etcd still has what was written at the start.
func TestKilledInLaterOperations(t *testing.T) {
	t.Parallel()
	dir := changed(t, "testdata/estates/year", func(text []byte) []byte {
		return bytes.Replace(text, []byte("controlPlane: {count: 1"), []byte("controlPlane: {count: 3"), 1)
	})
	p, _ := performOn(t, dir)
	play(t, p, 0, "up", p.Stage.Env, "--yes")
	play(t, p, 0, "door", p.Stage.Env, "--", "kubectl", "create", "namespace", "precious")
	for _, op := range laterOperations {
		passed := t.Run(op.name, func(t *testing.T) {
			op.edit(t, p)
			kills := op.survive(t, p)
			if t.Logf("%d kills survived", kills); kills == 0 {
				t.Error("nothing was killed")
			}
			play(t, p, 0, "plan", p.Stage.Env, "--exit-code")
			play(t, p, 0, "door", p.Stage.Env, "--", "kubectl", "get", "namespace", "precious")
			if op.name != "restore" {
				oneBootstrap(t, p)
			}
		})
		if !passed {
			return
		}
	}
}

func (op laterOperation) edit(t *testing.T, p *rehearsal.Play) {
	file := filepath.Join(p.Stage.Env, estate.FileName)
	text, err := os.ReadFile(file)
	if err != nil || !strings.Contains(string(text), op.old) {
		t.Fatalf("%v\n%s", err, text)
	}
	if err := os.WriteFile(file, []byte(strings.Replace(string(text), op.old, op.new, 1)), 0o600); err != nil {
		t.Fatal(err)
	}
}

// survive kills the command until it succeeds.
func (op laterOperation) survive(t *testing.T, p *rehearsal.Play) (kills int) {
	args := strings.Fields(op.command)
	args[slices.Index(args, "ENV")] = p.Stage.Env
	when := []string{"before", "after"}
	switch args[1] {
	case "snapshot": // it changes only the bucket, and each run writes another object
		for kills < 50 && strike(t, p, kill{1 + kills/2, when[kills%2], ""}, args...).killed {
			kills++
		}
		play(t, p, 0, "etcd", "check", p.Stage.Env)
		return kills
	case "replace": // a second one begins from the start, so up finishes what the killed ones left
		kills = chainUntil(t, p, func(_ int, at string) bool {
			return strings.HasPrefix(at, "POST ") && strings.HasSuffix(at, "/volumes")
		}, args...)
		args = []string{"up", p.Stage.Env, "--yes"}
	}
	return kills + chain(t, p, args...)
}
