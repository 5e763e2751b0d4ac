package talos

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/talos/reach"
)

// restores is a new process that restores a snapshot.
func (s *scene) restores(snapshot string) *scene {
	s.t.Helper()
	s.rerun().graph.Restore(snapshot)
	s.cluster.recovery = &Recovery{Snapshot: snapshot, Token: snapshot, Database: func() io.Reader { return strings.NewReader(snapshot) }}
	s.cluster.marked = func(_ context.Context, n estate.Node) (map[string]string, error) {
		fake := s.farm.node(n.Name)
		s.farm.mu.Lock()
		defer s.farm.mu.Unlock()
		if c := s.farm.clusters[fake.cluster]; c != nil && !fake.learner {
			return c.data, nil
		}
		return nil, errors.New("its API server does not answer")
	}
	return s
}

// restore plans and carries out as the command does: resets come first.
func (s *scene) restore(ctx context.Context) error {
	for {
		live, err := s.cluster.Observe(ctx, s.graph, plan.Live{Steps: cloud(s.estate)})
		if err != nil {
			return err
		}
		p := plan.Make(s.graph, live)
		resets := p.Resets()
		if resets.Empty() {
			for _, a := range p.Actions {
				if a.Op == plan.Keep || a.Step.ID != etcdUp && a.Step.ID != "etcd-members/staging" {
					continue
				}
				if _, err := s.cluster.Apply(ctx, a, cloud(s.estate)); err != nil {
					return err
				}
			}
			return ctx.Err()
		}
		for _, a := range resets.Actions {
			if a.Op == plan.Unknown {
				return outcome.CannotTell(a.Reason, "", "")
			}
			if a.Op != plan.Keep {
				if _, err := s.cluster.Apply(ctx, a, cloud(s.estate)); err != nil {
					return err
				}
			}
		}
	}
}

// restored fails unless there is one cluster of three voters with the data of a snapshot.
func (s *scene) restored(snapshot string) {
	s.t.Helper()
	h := s.cluster.Etcd().Health(s.t.Context())
	if len(s.farm.clusters) != 1 || len(h.Voters()) != 3 || h.Split != "" {
		s.t.Errorf("%d clusters, voters %v %s", len(s.farm.clusters), h.Voters(), h.Split)
	}
	for _, c := range s.farm.clusters {
		if c.data[MarkSnapshot] != snapshot {
			s.t.Errorf("the data is of %q, not of %s", c.data[MarkSnapshot], snapshot)
		}
	}
}

func TestRestoreOverARunningCluster(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	before := len(s.farm.changes())
	if err := s.restores("s1").restore(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.restored("s1")
	log := s.farm.changes()[before:]
	if strings.Join(log[3:], ", ") != "staging-cp-1 EtcdRecover, staging-cp-1 Bootstrap" || s.count("Reset") != 3 {
		t.Errorf("what changed the nodes: %v", log)
	}
	if err := s.restores("s1").restore(t.Context()); err != nil || len(s.farm.changes()) != before+5 {
		t.Errorf("a run that continues restored again: %v %v", err, s.farm.changes())
	}
	if err := s.restores("s2").restore(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.restored("s2")
}

// A run can end after each call that changes a node, with or without an answer. The next one
// continues: there is one cluster in the end, with the snapshot, and nothing is restored twice.
func TestARestoreIsKilledAtEveryCall(t *testing.T) {
	t.Parallel()
	for kill := 1; ; kill++ {
		s := newScene(t).up()
		calls, done := 0, false
		ctx, cancel := context.WithCancel(t.Context())
		die := func(_ *fakeNode, method string) error {
			if method != "Reset" && method != "Bootstrap" && method != "EtcdRecover" {
				return nil
			}
			s.farm.mu.Lock()
			defer s.farm.mu.Unlock()
			if calls++; calls != kill {
				return nil
			}
			done = true
			cancel()
			return status.Error(codes.Unavailable, "the connection broke")
		}
		for _, n := range s.farm.order {
			s.farm.with(n.name, func(n *fakeNode) { n.after = die })
		}
		err := s.restores("s1").restore(ctx)
		cancel()
		if !done {
			if err != nil || kill < 6 {
				t.Errorf("after %d calls: %v", kill-1, err)
			}
			return
		}
		if err := s.restores("s1").restore(t.Context()); err != nil {
			t.Fatalf("killed at call %d: %v\n%v", kill, err, s.farm.changes())
		}
		s.restored("s1")
		if n := s.count("Bootstrap"); n != 2 {
			t.Errorf("killed at call %d, %d bootstraps: %v", kill, n, s.farm.changes())
		}
	}
}

// Field report 02: a node that restarts after the restore was accepted has forgotten it.
func TestFieldReport02ARestoreThatIsForgottenIsSentOnceMore(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	s.forgets("staging-cp-1", 1)
	if err := s.restores("s1").restore(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.restored("s1")
}

// A member that nobody can ask may come back with the old data. So nothing is deleted.
func TestNoResetWhileANodeIsUnreachable(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	s.farm.with("staging-cp-3", func(n *fakeNode) { n.state = reach.Unreachable })
	err := s.restores("s1").restore(t.Context())
	s.refuses(err, outcome.Unknown, "staging-cp-3", "must not come back")
	if s.count("Reset") != 0 {
		t.Errorf("reset: %v", s.farm.changes())
	}
}

// Two of three members are gone with their servers, and etcd has no quorum.
func TestRestoreAfterTheLossOfTheMajority(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	for _, name := range []string{"staging-cp-2", "staging-cp-3"} {
		s.farm.with(name, func(n *fakeNode) { n.leave() }) // new servers
	}
	s.farm.with("staging-cp-1", func(n *fakeNode) { n.sick = "it sees no leader" })
	s.restores("s1")
	s.farm.with("staging-cp-1", func(n *fakeNode) {
		n.after = func(n *fakeNode, method string) error {
			if method == "Reset" {
				n.sick = ""
			}
			return nil
		}
	})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := s.restore(ctx); err != nil {
		t.Fatal(err)
	}
	s.restored("s1")
}

// An earlier restore failed on the node: it has no data, and does not try again by itself.
func TestRestoreAfterOneThatFailed(t *testing.T) {
	t.Parallel()
	s := newScene(t).must(controlPlane...)
	s.farm.with("staging-cp-1", func(n *fakeNode) { n.etcd, n.message = "Failed", "Failed to run pre stage: error verifying snapshot" })
	if err := s.restores("s1").restore(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.restored("s1")
}

// After the resets there is no etcd. A dead worker must not stop the restore there.
func TestADeadWorkerDoesNotBlockARestore(t *testing.T) {
	t.Parallel()
	s := newScene(t).must(controlPlane...)
	s.farm.with("staging-system-1", func(n *fakeNode) { n.state = reach.Unreachable })
	live, err := s.restores("a").observe()
	if unknown := plan.Make(s.graph, live).Having(plan.Unknown); err != nil || len(unknown) > 0 {
		t.Errorf("%v: %+v", err, unknown)
	}
}

func TestOnlyItsOwnMarkLetsARestoreContinue(t *testing.T) {
	now := time.Now().Format(time.RFC3339)
	for name, c := range map[string]struct {
		mark map[string]string
		want bool
	}{
		"its own":         {map[string]string{MarkToken: "a", MarkFinished: now}, true},
		"another restore": {map[string]string{MarkToken: "b", MarkRestored: now}, false},
		"no token":        {map[string]string{MarkRestored: now}, false},
		"no mark":         {nil, false},
	} {
		if have := (&Recovery{Token: "a"}).wrote(c.mark); have != c.want {
			t.Errorf("%s: %v", name, have)
		}
	}
}
