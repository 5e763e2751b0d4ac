package talos

import (
	"strings"
	"testing"

	"bastide/internal/plan"
)

// Nodes with another patch version are for a person to upgrade, and change nothing
// in the plan; another minor version is refused.
func TestFieldReport32NodesWithAnotherVersion(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	run := func(version string) {
		for _, id := range controlPlane {
			s.farm.with(strings.TrimPrefix(id, "machine/"), func(n *fakeNode) { n.version = version })
		}
	}
	run("v1.13.4")
	if s.estate.Talos.Version != "v1.13.5" {
		t.Fatal("the scene asks for another version")
	}

	pending := func() string {
		t.Helper()
		live, err := s.observe()
		if err != nil {
			t.Fatal(err)
		}
		return strings.Join(live.Pending, "\n")
	}
	text := pending()
	for _, want := range []string{
		"3 nodes run another Talos image than the file says", "staging-cp-2 v1.13.4",
		"to upgrade, run: bastide upgrade ENV",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("lacks %q:\n%s", want, text)
		}
	}
	if got := s.machines(plan.Keep); got != 3 {
		t.Errorf("%d control plane nodes are as wanted, want 3", got)
	}
	run("v1.12.7")
	if got := s.machines(plan.Refuse); got != 3 {
		t.Errorf("%d control plane nodes are refused, want 3", got)
	}
	run("v1.14.1")
	live, err := s.observe()
	if err != nil {
		t.Fatal(err)
	}
	for _, id := range controlPlane {
		if o := live.Steps[id]; o.Broken == "" || o.Remedy.Text != "write v1.14.1 back into the file; an earlier one needs a new cluster" {
			t.Errorf("%s: %q, %q", id, o.Broken, o.Remedy.Text)
		}
	}
	if text := pending(); text != "" {
		t.Errorf("the way back is advised:\n%s", text)
	}
}

// machines counts the control plane's machine steps with an operation.
func (s *scene) machines(op plan.Op) int {
	s.t.Helper()
	live, err := s.observe()
	if err != nil {
		s.t.Fatal(err)
	}
	n := 0
	for _, a := range plan.Make(s.graph, live).Having(op) {
		if strings.HasPrefix(a.Step.ID, "machine/staging-cp-") {
			n++
		}
	}
	return n
}
