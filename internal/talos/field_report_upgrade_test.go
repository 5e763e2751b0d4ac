package talos

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// A node that returned to its old system is not upgraded to the same image again by itself.
func TestFieldReport24FailedUpgradeIsNotRepeated(t *testing.T) {
	for _, c := range []struct {
		name string
		last attempt
		back bool
	}{
		{"none", attempt{}, false},
		{"its reboot is missing", attempt{Boot: "now", Image: "new", Done: true}, false},
		{"the installer failed", attempt{Boot: "before", Image: "new"}, false},
		{"another image", attempt{Boot: "before", Image: "older", Done: true}, false},
		{"it booted and went back", attempt{Boot: "before", Image: "new", Done: true}, true},
	} {
		if got := c.last.wentBack("new", "now"); got != c.back {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}

// upgrade is the plan of `bastide upgrade` for the nodes of a scene.
func (s *scene) upgrade() plan.Plan {
	s.t.Helper()
	s.rerun()
	s.graph.Upgrade(s.estate)
	live, err := s.observe()
	if err != nil {
		s.t.Fatal(err)
	}
	return plan.Make(s.graph, live)
}

func TestFieldReport27TalosDoesNotGoBack(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	for _, id := range controlPlane {
		s.farm.with(strings.TrimPrefix(id, "machine/"), func(n *fakeNode) { n.version = "v1.13.10" })
	}
	refused := func() int {
		return len(slices.DeleteFunc(s.upgrade().Having(plan.Refuse), func(a plan.Action) bool {
			return a.Reason != "it runs Talos v1.13.10 and the file says v1.13.5, an earlier release" || a.Remedy.Text != "write v1.13.10 back into the file"
		}))
	}
	if got := refused(); got != 3 {
		t.Errorf("%d nodes are refused, want 3", got)
	}
	s.farm.with("staging-cp-3", func(n *fakeNode) { n.version = s.estate.Talos.Version })
	if got := refused(); got != 0 {
		t.Errorf("an upgrade that has only begun cannot be undone: %d nodes are refused", got)
	}
}

// What an upgrade of Kubernetes does is derived from each program of each node. One that lags behind is
// named, and comes first.
func TestFieldReport29NamesWhatLags(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.estate.Kubernetes.Version = "1.34.5"
	s.rerun().up()
	s.farm.with("staging-cp-2", func(n *fakeNode) {
		n.active = bytes.Replace(n.active, []byte("kube-scheduler:v1.34.5"), []byte("kube-scheduler:v1.33.1"), 1)
		n.stored = n.active
	})
	s.estate.Kubernetes.Version = "1.36.3"
	for _, a := range s.rerun().refused() {
		if !strings.Contains(a.Remedy.Text, "run `bastide upgrade ") {
			t.Errorf("up refuses %s and says: %s", a.Step.ID, a.Remedy.Text)
		}
	}
	var steps []string
	for _, a := range s.upgrade().Actions {
		switch {
		case a.Step.Kind == blueprint.KindKubernetes && a.Op == plan.Update:
			steps = append(steps, fmt.Sprintf("%s to %s: %s", a.Changes[0].Have, a.Changes[0].Want, strings.Join(a.Detail.Texts(), "; ")))
		case slices.Contains(controlPlane, a.Step.ID) && a.Op != plan.Keep:
			t.Errorf("%s: %s, %s", a.Step.ID, a.Op, a.Reason)
		}
	}
	want := []string{"1.33.1 to 1.34.13: kube-scheduler: staging-cp-2", "1.34.13 to 1.35.12: ", "1.35.12 to 1.36.3: "}
	if !slices.Equal(steps, want) {
		t.Errorf("the steps are\n%s\nwant\n%s", strings.Join(steps, "\n"), strings.Join(want, "\n"))
	}
}

func TestAnAPIIsGoneFromTheReleaseThatRemovesIt(t *testing.T) {
	for version, gone := range map[string]bool{"v1.31.14": false, "v1.32.0": true, "v1.36.3": true} {
		if got := lacksAPIsOf(version)("1.32"); got != gone {
			t.Errorf("%s: %v, want %v", version, got, gone)
		}
	}
}
