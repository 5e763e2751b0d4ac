package judge_test

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/judge"
	"bastide/internal/sim/metal"
	"bastide/internal/sim/nodetest"
	"bastide/internal/sim/program"
)

var (
	real   = flag.Bool("real", false, "ask real nodes too, as make judge does")
	record = flag.Bool("record", false, "with -real: keep what they say in testdata")
)

// places are where questions are asked.
var places = []string{"maintenance", "controlplane", "worker"}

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

// Real and simulated nodes give the same answers now.
func TestRealNodes(t *testing.T) {
	if !*real {
		t.Skip("make judge asks real nodes")
	}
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

func file(place string) string { return filepath.Join("testdata", place+".txt") }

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

// hold compares the nodes' answers at each place, and reports accepted differences that no
// longer occur.
func hold(t *testing.T, real, simulated map[string]judge.Answers) {
	used := map[string]bool{}
	accepted := 0
	for _, place := range places {
		all := judge.Compare(real[place], simulated[place])
		open := judge.Judge(place, all, used)
		for _, d := range all {
			if !slices.Contains(open, d) {
				accepted++
				t.Logf("accepted: %s: %s", place, d.Question)
			}
		}
		for _, d := range open {
			t.Errorf("%s: %s", place, d)
		}
	}
	for _, q := range judge.Unused(used) {
		t.Errorf("no difference is like this any more, so it leaves the list: %s", q)
	}
	t.Logf("%d accepted differences, for the reasons in docs/fidelity.md", accepted)
}

// The documentation has every reason for an accepted difference.
func TestReasonsAreDocumented(t *testing.T) {
	text, err := os.ReadFile("../../../docs/fidelity.md")
	if err != nil {
		t.Fatal(err)
	}
	words := strings.Join(strings.Fields(string(text)), " ")
	for _, r := range judge.Accepted {
		if !strings.Contains(words, r.Why) {
			t.Errorf("docs/fidelity.md does not say: %s", r.Why)
		}
	}
}
