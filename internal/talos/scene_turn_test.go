package talos

import (
	"context"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
	"bastide/internal/talos/talostest"
)

var broken = health.Ailment{Part: "kube-apiserver", Why: "CrashLoopBackOff", Final: true, Log: `invalid argument "forever"`}

// carryOut plans and runs as the command does, for nodes that have a configuration.
func (s *scene) carryOut() error {
	s.t.Helper()
	live, err := s.observe()
	if err != nil {
		s.t.Fatal(err)
	}
	p := plan.Make(s.graph, live).Only(func(a plan.Action) bool { return a.Step.Kind == blueprint.KindMachine && a.Op != plan.Create })
	s.cluster.Expect(p)
	return run.New(p, plan.Live{Steps: cloud(s.estate)}).Run(context.Background(), func(blueprint.Kind) run.Executor { return s.cluster }, func(run.Event) {})
}

func (s *scene) changedInOrder() string {
	var out []string
	for _, line := range s.farm.changes() {
		if strings.HasSuffix(line, "in configured") {
			out = append(out, strings.TrimPrefix(strings.Fields(line)[0], "staging-"))
		}
	}
	return strings.Join(out, " ")
}

// A node that does not come back is the last one that is changed, whichever it is.
func TestBrokenNodeStopsTheChange(t *testing.T) {
	t.Parallel()
	s := newScene(t).up().change(immediate)
	for _, id := range controlPlane {
		s.farm.with(strings.TrimPrefix(id, "machine/"), func(n *fakeNode) { n.sickened = broken })
	}
	err := s.carryOut()
	s.refuses(err, outcome.Failed, "is not back after its configuration was changed", "kube-apiserver", `invalid argument "forever"`,
		"no other node was changed", "run `bastide up ENV` again")
	if got := s.changedInOrder(); len(strings.Fields(got)) != 1 {
		t.Errorf("changed: %s", got)
	}
}

// The way back: the node that is not well comes first, and the others only when it
// is back.
func TestBrokenNodeIsRepairedFirst(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"cp-1", "cp-2", "cp-3"} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t).up().change(immediate)
			s.farm.with("staging-"+name, func(n *fakeNode) { n.unwell = broken })
			if err := s.carryOut(); err != nil {
				t.Fatal(err)
			}
			if got := s.changedInOrder(); !strings.HasPrefix(got, name) || len(strings.Fields(got)) != 3 {
				t.Errorf("changed: %s", got)
			}
		})
	}
}

// A node that an earlier run left broken, and that this one does not change, keeps
// the others from being changed.
func TestNoChangeWhileANodeIsBroken(t *testing.T) {
	t.Parallel()
	s := newScene(t).up().change(immediate).must("machine/staging-cp-3")
	s.farm.with("staging-cp-3", func(n *fakeNode) { n.unwell = broken })
	s.cluster.Reach.Limits.Patience = time.Hour // it knows enough at the first look
	before := s.changedInOrder()
	s.refuses(s.carryOut(), outcome.Refused, "staging-cp-3 is not healthy", "kube-apiserver", "nothing was changed")
	if got := s.changedInOrder(); got != before {
		t.Errorf("changed: %s", got)
	}
}

func TestAChangeWaitsForTheBackOffAfterAnOutage(t *testing.T) {
	t.Parallel()
	s := newScene(t).up().change(immediate).must("machine/staging-cp-3")
	s.farm.with("staging-cp-3", func(n *fakeNode) {
		n.unwell = health.Ailment{Part: "kube-scheduler", Why: "CrashLoopBackOff", Recovering: true}
	})

	limits := &s.cluster.Reach.Limits
	limits.Etcd = limits.Patience
	s.refuses(s.apply(controlPlane[0]), outcome.Refused, "shows that staging-cp-3 is healthy")

	limits.Etcd = time.Hour
	time.AfterFunc(5*limits.Patience, func() {
		s.farm.with("staging-cp-3", func(n *fakeNode) { n.unwell = health.Ailment{} })
	})
	s.must(controlPlane[0])
}

// Labels and the installer image restart nothing: no node waits for another.
func TestQuietChanges(t *testing.T) {
	t.Parallel()
	s := newScene(t).up().change("machine: {nodeLabels: {a: b}}\n")
	s.farm.with("staging-cp-3", func(n *fakeNode) { n.unwell, n.sickened = broken, broken })
	if err := s.carryOut(); err != nil {
		t.Fatal(err)
	}
	if got := s.changedInOrder(); len(strings.Fields(got)) != 3 {
		t.Errorf("changed: %s", got)
	}
}

// Workers that need no reboot change at the same time, once one of them is back.
func TestWorkersChangeAtTheSameTime(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.estate.Pools[0].Count = 3
	s.farm = newFarm(t, s.estate, talostest.Bundle(t))
	s.rerun().up()
	for _, name := range []string{"staging-system-1", "staging-system-2", "staging-system-3"} {
		s.must("machine/" + name)
		s.farm.with(name, func(n *fakeNode) { n.state = reach.Ours }) // its kubelet has joined
	}
	s.estate.Talos.Patches.Workers = []string{talostest.Write(t, s.estate, "workers.yaml", immediate)}
	s.rerun()
	var others sync.WaitGroup // each of them waits for the other
	others.Add(2)
	for _, name := range []string{"staging-system-2", "staging-system-3"} {
		var once sync.Once
		s.farm.with(name, func(n *fakeNode) {
			n.before = func(_ *fakeNode, method string) error {
				if method == "ApplyConfiguration" {
					once.Do(func() {
						if got := s.changedInOrder(); got != "system-1" {
							t.Errorf("changed before: %q", got)
						}
						others.Done()
						others.Wait()
					})
				}
				return nil
			}
		})
	}
	if err := s.carryOut(); err != nil {
		t.Fatal(err)
	}
	if got := s.changedInOrder(); len(strings.Fields(got)) != 3 {
		t.Errorf("changed: %s", got)
	}
}

// A new node may be unhealthy because another one's firewall shuts it out. That must not keep the firewall shut.
func TestAFirewallOpensForANodeThatIsNotHealthy(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	rule := regexp.MustCompile(`(?m)^ *- subnet: ` + s.cluster.Reach.At().Nodes["staging-cp-3"].String() + `/32\n`)
	s.farm.with("staging-cp-1", func(n *fakeNode) {
		n.active = rule.ReplaceAll(n.active, nil)
		n.stored = n.active
	})
	s.farm.with("staging-cp-3", func(n *fakeNode) { n.unwell = health.Ailment{Part: "kube-apiserver", Why: "it is not ready"} })
	if got := s.rerun().must("machine/staging-cp-1").changedInOrder(); got != "cp-1" {
		t.Errorf("changed: %q", got)
	}
}

func TestANodeThatRecoversDoesNotGetTheSettingThatBrokeAnother(t *testing.T) {
	t.Parallel()
	s := newScene(t).up().change(immediate).must("machine/staging-cp-3")
	s.farm.with("staging-cp-3", func(n *fakeNode) { n.unwell = broken })
	s.farm.with("staging-cp-1", func(n *fakeNode) {
		n.unwell = health.Ailment{Part: "kube-scheduler", Why: "CrashLoopBackOff", Recovering: true}
	})

	limits := &s.cluster.Reach.Limits
	limits.Etcd = time.Hour
	time.AfterFunc(5*limits.Patience, func() {
		s.farm.with("staging-cp-1", func(n *fakeNode) { n.unwell = health.Ailment{} })
	})
	s.refuses(s.apply("machine/staging-cp-1"), outcome.Refused, "staging-cp-3 is not healthy")
}
