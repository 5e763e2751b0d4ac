//go:build soak

package main

import (
	"os"
	"testing"
)

// TestMeasurePlan keeps the benchmark working.
func TestMeasurePlan(t *testing.T) {
	binary := os.Getenv("BASTIDE")
	if binary == "" {
		t.Fatal("BASTIDE names no binary to measure: make soak sets it")
	}
	r, err := measurePlan(t.Context(), config{binary: binary, env: "../../examples/private", dir: t.TempDir(), runs: 1, raise: 20}, 5)
	if err != nil {
		t.Fatal(err)
	}
	for _, round := range r.rounds {
		if round.calls == 0 || round.rpcs == 0 || round.chain == 0 {
			t.Errorf("nothing was measured with slow answers of %s: %+v", round.what, round)
		}
	}
}
