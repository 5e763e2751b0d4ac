package talos

import (
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/talos/health"
)

// A node that works with a change keeps it, and the next one follows.
func TestATriedChangeThatWorksStays(t *testing.T) {
	t.Parallel()
	s := newScene(t).up().change(immediate)
	limits := quick
	limits.Try = time.Hour
	s.with(limits)
	before := len(s.farm.changes())
	if err := s.carryOut(); err != nil {
		t.Fatal(err)
	}
	var want []string
	for _, name := range []string{"staging-cp-1", "staging-cp-2", "staging-cp-3"} {
		want = append(want, name+" ApplyConfiguration TRY in configured", name+" ApplyConfiguration NO_REBOOT in configured")
	}
	if got := s.farm.changes()[before:]; !slices.Equal(got, want) {
		t.Errorf("sent %s", strings.Join(got, "; "))
	}
}

func TestAChangeThatNodesUndo(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		try  time.Duration
		ails health.Ailment
		says string
	}{
		"a program fails":  {time.Hour, broken, "kube-apiserver"},
		"the time is over": {200 * time.Millisecond, health.Ailment{Part: "kube-apiserver", Why: "starting"}, "within 150ms"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t).up().change(immediate)
			limits := quick
			limits.Try, limits.Patience = c.try, time.Hour
			s.with(limits)
			for _, id := range controlPlane {
				s.farm.with(strings.TrimPrefix(id, "machine/"), func(n *fakeNode) { n.sickened = c.ails })
			}
			before := len(s.farm.changes())
			s.refuses(s.carryOut(), outcome.Failed, "did not work with its new configuration", "has undone it", c.says, "no other node was changed")
			if got := s.farm.changes()[before:]; len(got) != 1 {
				t.Errorf("sent %s", strings.Join(got, "; "))
			}
			for _, n := range s.farm.order {
				if string(n.active) != string(n.stored) {
					t.Errorf("%s still has the change", n.name)
				}
			}
		})
	}
}

func TestARebootCannotBeTried(t *testing.T) {
	t.Parallel()
	s := newScene(t).up().change("machine: {env: {A: b}}\n")
	limits := quick
	limits.Try = time.Hour
	s.with(limits)
	before := len(s.farm.changes())
	s.refuses(s.carryOut(), outcome.Refused, "needs a reboot, and Talos cannot undo that", "without --try")
	if got := s.farm.changes()[before:]; len(got) != 0 {
		t.Errorf("sent %s", strings.Join(got, "; "))
	}
}
