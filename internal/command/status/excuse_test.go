package status

import (
	"slices"
	"testing"
	"time"

	"bastide/internal/plan/blueprint"
	"bastide/internal/store"
	"bastide/internal/talos/diagnosis"
)

// unexcused are the subjects of the problems that another run does not explain.
func (w world) unexcused(e Excuse) (subjects []string) {
	for _, p := range w.judge().Causes {
		if !e.Covers(w.Status, p) {
			subjects = append(subjects, p.Subject)
		}
	}
	return subjects
}

func TestARunExcusesOnlyItsOwnNodes(t *testing.T) {
	for how := range losses {
		w := newWorld(t)
		w.lose("staging-cp-3", how)
		w.lose("staging-system-1", how)
		for _, c := range []struct{ changing, left []string }{
			{nil, []string{diagnosis.Subject, "staging-system-1"}},
			{[]string{"staging-cp-2", "staging-system-2"}, []string{diagnosis.Subject, "staging-system-1"}},
			{[]string{"staging-cp-3"}, []string{"staging-system-1"}},
			{[]string{"staging-system-1"}, []string{diagnosis.Subject}},
			{[]string{"staging-cp-3", "staging-system-1"}, nil},
		} {
			if left := w.unexcused(Excuse{Nodes: c.changing, Kubernetes: true}); !slices.Equal(left, c.left) {
				t.Errorf("%s, while %q change: %q, want %q", how, c.changing, left, c.left)
			}
		}
	}
}

func TestNoRunExcusesALostQuorum(t *testing.T) {
	for how := range losses {
		w := newWorld(t)
		w.loseQuorum(how)
		if len(w.unexcused(Excuse{Nodes: []string{"staging-cp-1", "staging-cp-2", "staging-cp-3"}})) == 0 {
			t.Errorf("%s: it is excused", how)
		}
		// A single node takes the cluster with it when it reboots, but it must not lose its data.
		w.ControlPlane.Nodes = w.ControlPlane.Nodes[2:]
		lost := w.judge().Causes[0]
		w.Nodes = w.Nodes[2:]
		if (Excuse{Nodes: []string{"staging-cp-3"}}).Covers(w.Status, lost) == (how == diagnosis.Gone) {
			t.Errorf("%s: a single node has the problem %s", how, lost.Cause)
		}
		if (Excuse{Nodes: []string{"staging-system-1"}}).Covers(w.Status, lost) {
			t.Errorf("%s: the change of a worker excuses %s", how, lost.Cause)
		}
	}
}

func TestARunExcusesOnlyTheStepsOfItsPlan(t *testing.T) {
	w := newWorld(t)
	w.change(func(s blueprint.Step) bool { return s.ID == "add-on/storage" || s.ID == "add-on/tenants" }, edited)
	left := w.unexcused(Excuse{Nodes: []string{"staging-system-1"}, Steps: []string{"add-on/storage"}})
	if !slices.Equal(left, []string{"add-on/tenants"}) {
		t.Errorf("left: %q", left)
	}
}

func TestAnExcuseRunsOut(t *testing.T) {
	written := time.Date(2001, 1, 1, 0, 0, 0, 0, time.UTC) // the holder's clock is wrong
	lock := &store.State{Lock: store.Lock{Acquired: written.Add(-3 * time.Hour), Expires: written.Add(2 * time.Minute), Life: "2m0s"}}
	lock.Changing = store.Changing{Steps: []string{"talos/new"}, Kubernetes: written.Add(-2 * time.Hour),
		Nodes: map[string]time.Time{"new": written.Add(-59 * time.Minute), "stuck": written.Add(-61 * time.Minute)}}
	if e := ExcuseOf(lock, nil); !slices.Equal(e.Nodes, []string{"new"}) || e.Kubernetes || !e.Upgrades() {
		t.Errorf("%+v", e)
	}
	lock.Age = 2 * time.Minute
	if e := ExcuseOf(lock); e.Any() {
		t.Errorf("two minutes later: %+v", e)
	}
}
