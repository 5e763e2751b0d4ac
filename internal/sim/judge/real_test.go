//go:build soak

package judge_test

import (
	"flag"
	"os"
	"testing"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/metal"
	"bastide/internal/sim/nodetest"
	"bastide/internal/sim/program"
)

var record = flag.Bool("record", false, "keep what real nodes say in testdata")

// Real and simulated nodes give the same answers now.
func TestRealNodes(t *testing.T) {
	said := newStage(t, realNodes).hearings()
	if *record {
		for place, answers := range said {
			if err := os.WriteFile(file(place), []byte(answers.String()), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	hold(t, said, newStage(t, simulated).hearings())
}

// realNodes are Talos's own programs. The test is skipped where they cannot run.
func realNodes(t *testing.T, f *fabric.Fabric) farm {
	programs, err := metal.Find(func(name string) (string, error) { return program.Find(os.Getenv, name) })
	if err != nil {
		t.Skipf("this machine cannot run real Talos nodes: %v", err)
	}
	made, err := metal.New(metal.Options{Fabric: f, Dir: t.TempDir(), Self: nodetest.Program(), Programs: programs})
	if err != nil {
		t.Fatal(err)
	}
	return made
}
