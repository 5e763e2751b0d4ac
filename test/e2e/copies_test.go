//go:build cluster || soak

package e2e

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/rehearsal"
	"bastide/internal/sim/api"
	"bastide/internal/vault"
)

// After a SIGKILL before or after each write of a copy, the next run continues. In the end
// both stores have one copy of the bundle.
func TestKilledWhileCopying(t *testing.T) {
	t.Parallel()
	p, e := performOn(t, small)
	const copies = "~/secrets/[0-9]{6}-"
	kills := 0
	for _, k := range []kill{{1, "before", copies}, {1, "after", copies}, {1, "before", copies}, {1, "after", copies}} {
		if s := strike(t, p, k, "up", p.Stage.Env, "--yes"); s.killed {
			kills++
		}
	}
	// Two of them are writes to the estate's bucket, two to the replica: the next run
	// finds what was written before a kill.
	t.Logf("%d kills", kills)
	if kills != 4 {
		t.Errorf("%d of 4 kills hit the write of a copy", kills)
	}
	if s := strike(t, p, kill{1, "before", ofTheEstate}, "up", p.Stage.Env, "--yes"); !s.killed {
		t.Error("the copies done, up changed nothing of the estate")
	}
	file := filepath.Join(p.Stage.Env, vault.FileName)
	bundle, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, from := range []string{"store", "replica"} {
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
		play(t, p, 0, "secrets", "restore", p.Stage.Env, "--from", from)
		if back, err := os.ReadFile(file); err != nil || !bytes.Equal(back, bundle) {
			t.Errorf("from the %s came %d bytes, %v", from, len(back), err)
		}
	}
	// The last run may have created a disk before its journal said that etcd had not started.
	play(t, p, 0, append(wipe(p, e), "--no-last-snapshot")...)
	play(t, p, 3, "secrets", "restore", p.Stage.Env) // no copy is left
}

// If the bundle of a running estate changes, up copies it and changes nothing else.
// Without a change it writes nothing, and lists the replica once.
func changedBundleIsCopied(t *testing.T, p *rehearsal.Play, e *estate.Estate) {
	play(t, p, 0, "plan", p.Stage.Env, "--exit-code")
	file := filepath.Join(p.Stage.Env, vault.FileName)
	bundle, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	// As if it was encrypted again: age accepts it, and its digest differs.
	if err := os.WriteFile(file, append(bundle, '\n'), 0o600); err != nil {
		t.Fatal(err)
	}
	before := len(requests(t, p))
	if out := play(t, p, 3, "up", p.Stage.Env); !strings.Contains(out, "save an encrypted copy of secrets.age") {
		t.Errorf("up does not say what it would do:\n%s", out)
	}
	for _, r := range requests(t, p)[before:] {
		if r.Mutating {
			t.Errorf("an up that was not confirmed called %s %s%s", r.Method, r.Host, r.Path)
		}
	}
	before = len(requests(t, p))
	play(t, p, 0, "up", p.Stage.Env, "--yes")
	copied := 0
	for _, r := range requests(t, p)[before:] {
		switch {
		case !r.Mutating:
		case strings.Contains(r.Path, "/secrets/000002-"):
			copied++
		case r.Host != "s3": // lock and journal are there
			t.Errorf("up called %s %s%s", r.Method, r.Host, r.Path)
		}
	}
	if copied != 2 {
		t.Errorf("%d copies were written, want 2", copied)
	}
	before = len(requests(t, p))
	play(t, p, 0, "up", p.Stage.Env, "--yes")
	asked := 0
	for _, r := range requests(t, p)[before:] {
		if r.Mutating {
			t.Errorf("a second up called %s %s%s", r.Method, r.Host, r.Path)
		}
		if r.Host == "elsewhere" {
			asked++
		}
	}
	if asked != 1 {
		t.Errorf("the replica was asked %d times, want once", asked)
	}
	play(t, p, 0, wipe(p, e)...)
}

func requests(t *testing.T, p *rehearsal.Play) (out []api.Request) {
	t.Helper()
	if err := p.Page(t.Context(), "/sim/requests", &out); err != nil {
		t.Fatal(err)
	}
	return out
}
