//go:build cluster || soak

package judge_test

import (
	"os"
	"strings"
	"testing"

	"bastide/internal/sim/judge"
)

// Simulated nodes answer as real ones did when they were last asked.
func TestSimulatedNodesAnswerLikeRealOnes(t *testing.T) {
	recorded := map[string]judge.Answers{}
	for _, place := range places {
		text, err := os.ReadFile(file(place))
		if err != nil {
			t.Fatal(err)
		}
		recorded[place] = strings.Split(strings.TrimSpace(string(text)), "\n")
	}
	hold(t, recorded, newStage(t, simulated).hearings())
}
