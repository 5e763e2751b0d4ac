package talos

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/reach"
	"bastide/internal/talos/talostest"
)

// fullScene is a control plane whose databases have reached the default quota. The last member has
// raised the alarm.
func fullScene(t *testing.T, members int, inUse int64) *scene {
	t.Helper()
	s := &scene{t: t, estate: talostest.Estate(t), bundle: talostest.Bundle(t)}
	s.estate.ControlPlane.Count, s.estate.Pools = members, nil
	s.farm = newFarm(t, s.estate, s.bundle)
	s.rerun()
	for _, n := range s.farm.order {
		s.must("machine/" + n.name)
	}
	s.must(etcdUp, "etcd-members/staging")
	for _, n := range s.farm.order {
		s.farm.with(n.name, func(n *fakeNode) {
			n.size = 2047 << 20
			n.inUse = inUse
			n.farm.log = nil
		})
	}
	s.farm.with(s.farm.order[members-1].name, func(n *fakeNode) { n.alarm = machine.EtcdMemberAlarm_NOSPACE })
	return s
}

// upAgain is a new run of what up does in the cluster without Kubernetes.
func (s *scene) upAgain(ctx context.Context) error {
	s.t.Helper()
	live, err := s.rerun().observe()
	if err != nil {
		return err
	}
	p := plan.Make(s.graph, live).Only(func(a plan.Action) bool {
		return a.Step.Kind.Cluster() && a.Step.Kind != blueprint.KindKubernetesNodes
	})
	s.cluster.Expect(p)
	return run.New(p, plan.Live{Steps: cloud(s.estate)}).Run(ctx, func(blueprint.Kind) run.Executor { return s.cluster }, func(run.Event) {})
}

func (s *scene) goesUp() *scene {
	s.t.Helper()
	if err := s.upAgain(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
	if h := s.cluster.Etcd().Health(s.t.Context()); slices.ContainsFunc(h.Nodes, func(n etcd.Node) bool { return len(n.Alarms) > 0 }) {
		s.t.Fatalf("an alarm is left:\n%s", h.Picture())
	}
	return s
}

const reboots = " ApplyConfiguration REBOOT in configured"

func TestAnAlarmIsNotALostQuorum(t *testing.T) {
	t.Parallel()
	s := fullScene(t, 3, 2000<<20)
	h := s.cluster.Etcd().Health(t.Context())
	if h.Members.Spare() != 1 || h.Nodes[2].Problem != "" || !slices.Equal(h.Nodes[2].Alarms, []string{"NOSPACE"}) || len(h.Nodes[0].Alarms) > 0 {
		t.Errorf("%+v\n%s", h.Nodes, h.Picture())
	}
	_, reboot := s.cluster.CanReboot(t.Context(), "staging-cp-1")
	for _, err := range []error{reboot, s.upAgain(t.Context())} {
		s.refuses(err, outcome.Refused, "etcd is full", "kubernetes.etcd.quota: 4GiB")
		if strings.Contains(err.Error(), "restore") || strings.Contains(err.Error(), "quorum") {
			t.Errorf("it says: %v", err)
		}
	}
	s.transcript()

	// The alarm of a member that is down, or was removed, still stops all writes.
	s.farm.with("staging-cp-3", func(n *fakeNode) { n.state = reach.Unreachable })
	if h = s.cluster.Etcd().Health(t.Context()); len(h.Nodes[2].Alarms) != 1 {
		t.Errorf("of a member that is down: %+v", h.Nodes)
	}
	s.farm.with("staging-cp-3", func(n *fakeNode) {
		n.state, n.alarm = reach.Ours, machine.EtcdMemberAlarm_NONE
		n.farm.alarms = []*machine.EtcdMemberAlarm{{Alarm: machine.EtcdMemberAlarm_CORRUPT}}
	})
	if h = s.cluster.Etcd().Health(t.Context()); h.Members.Spare() != 1 || !slices.Equal(h.Nodes[0].Alarms, []string{"CORRUPT"}) {
		t.Errorf("of no member: %+v", h.Nodes)
	}
	_, err := s.cluster.Etcd().Snapshot(t.Context(), io.Discard)
	s.refuses(err, outcome.Refused, "CORRUPT", "run `bastide restore ")
}

// The rest of a change waits until Kubernetes can tell whether it works.
func TestALargerQuotaComesFirst(t *testing.T) {
	t.Parallel()
	s := fullScene(t, 3, 2000<<20)
	s.estate.Kubernetes.Etcd.Quota = 4 << 30
	s.change(immediate)
	first := func() string {
		live, err := s.observe()
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprint(plan.Make(s.graph, live).Actions[0])
	}
	shown := first()
	s.farm.with("staging-cp-1", func(n *fakeNode) { n.inUse -= 50 << 20 })
	if now := first(); now != shown || !strings.Contains(now, "etcd-alarm") {
		t.Errorf("the first step was\n%s\nand is\n%s", shown, now)
	}
	s.farm.with("staging-cp-1", func(n *fakeNode) {
		n.before = func(n *fakeNode, method string) error {
			n.farm.mu.Lock()
			defer n.farm.mu.Unlock()
			if method == "EtcdAlarmDisarm" && strings.Contains(string(n.active), "a: b") {
				t.Error("the node got more than the quota during the alarm")
			}
			return nil
		}
	})
	got := s.goesUp().farm.changes()
	want := []string{"staging-cp-2" + reboots, "staging-cp-3" + reboots, "staging-cp-1 EtcdForfeitLeadership", "staging-cp-1" + reboots,
		"staging-cp-1 EtcdAlarmDisarm"}
	if len(got) != 8 || !slices.Equal(got[:5], want) || s.count("NO_REBOOT") != 3 {
		t.Errorf("what changed the nodes:\n%s", strings.Join(got, "\n"))
	}
}

func TestALargerQuotaAfterAKill(t *testing.T) {
	t.Parallel()
	s := fullScene(t, 1, 2000<<20)
	s.estate.Kubernetes.Etcd.Quota = 4 << 30
	ctx, kill := context.WithCancel(t.Context())
	defer kill()
	s.farm.with("staging-cp-1", func(n *fakeNode) {
		n.before = func(_ *fakeNode, method string) error {
			if method == "EtcdAlarmDisarm" && ctx.Err() == nil {
				kill()
				return status.Error(codes.Unavailable, "killed")
			}
			return nil
		}
	})
	s.refuses(s.upAgain(ctx), outcome.Interrupted)
	s.goesUp().transcript("staging-cp-1"+reboots, "staging-cp-1 EtcdAlarmDisarm")
	s.goesUp().transcript("staging-cp-1"+reboots, "staging-cp-1 EtcdAlarmDisarm")
}
