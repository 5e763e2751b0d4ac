package cli

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/command/rehearse"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/sim/metal"
	"bastide/internal/tier"
	"bastide/internal/ui"
)

// If programs are missing, or the image has a version that real nodes cannot run, the command
// refuses before it creates its folder. So does a rehearsal of an estate without a private network.
func TestRealNodesAreCheckedFirst(t *testing.T) {
	tools, scratch := t.TempDir(), t.TempDir()
	getenv := func(name string) string { return map[string]string{"BASTIDE_TOOLS": tools}[name] }
	f := simFlags{listen: "127.0.0.1:0", dir: filepath.Join(scratch, "region"), speed: 1, nodes: "real", seed: filepath.Join(scratch, "seed.json")}
	seed := `{"project": "11111111-1111-4111-8111-111111111111", "zones": ["fr-par-1"], "snapshot": "talos", "talosVersion": "v1.12.7"}`
	if err := os.WriteFile(f.seed, []byte(seed), 0o600); err != nil {
		t.Fatal(err)
	}
	refused := func(words ...string) {
		t.Helper()
		_, err := f.options(getenv)
		if outcome.CodeOf(err) != outcome.Refused {
			t.Fatalf("not refused: %v", err)
		}
		for _, w := range words {
			if !strings.Contains(err.Error(), w) {
				t.Errorf("%v\nlacks %q", err, w)
			}
		}
		if _, err := os.Stat(f.dir); err == nil {
			t.Error("the region's folder was created")
		}
	}
	private := &estate.Estate{Name: "edge", Pools: []estate.Pool{{Name: "big", Count: 1, Type: "EM-A116X-SSD", Metal: &estate.Metal{}}}}
	if err := (&rehearse.Options{Nodes: "real"}).Run(t.Context(), private); outcome.CodeOf(err) != outcome.Refused ||
		!strings.Contains(err.Error(), "no VLANs") {
		t.Errorf("Elastic Metal in a private estate on real nodes: %v", err)
	}
	path := os.Getenv("PATH")
	t.Setenv("PATH", "")
	refused("this machine cannot run real Talos nodes", "kubelet, containerd", "nft (package nftables)", "`make nodes`")

	if !tier.Soak { // the rest needs root and the programs of real nodes
		return
	}
	t.Setenv("PATH", path)
	if err := metal.Able(); err != nil {
		t.Skipf("this machine cannot run real Talos nodes: %v", err)
	}
	for _, name := range metal.Programs("v1.13.5") {
		file := filepath.Join(tools, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte("#!/bin/sh\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	refused("real nodes run Talos v1.13 and v1.14, and not v1.12.7")
}

// The region of a restore drill has the user's data. It deletes that when the drill ends, however it ends.
func TestARegionForgets(t *testing.T) {
	f := simFlags{listen: "127.0.0.1:0", dir: filepath.Join(t.TempDir(), "region"), speed: 1, nodes: "simulated", forget: true}
	closed, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = closed.Close() }()
	a := &app{Streams: Streams{In: closed}, getenv: func(string) string { return "" }, ui: ui.New(ui.Options{Out: io.Discard, Err: io.Discard})}
	if err := a.simServe(t.Context(), f); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(f.dir); err == nil {
		t.Error("the region's folder is still there")
	}
}
