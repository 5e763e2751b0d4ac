package talos

import (
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	coordination "k8s.io/api/coordination/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/diagnosis"
)

func TestSilentKubelets(t *testing.T) {
	type kubelet struct {
		ready core.ConditionStatus
		lease time.Duration // its age
	}
	well := kubelet{core.ConditionTrue, 10 * time.Second}
	notReady := kubelet{core.ConditionFalse, 10 * time.Second}
	dead := kubelet{core.ConditionUnknown, time.Hour}
	unnoticed := kubelet{core.ConditionTrue, 2 * time.Minute}
	for name, c := range map[string]struct {
		a, b    kubelet
		silent  []string
		stalled bool
	}{
		"a kubelet that is not ready still reports": {a: well, b: notReady},
		"Kubernetes has noticed a dead node":        {a: well, b: dead, silent: []string{"b"}},
		"the controller manager is down":            {a: well, b: unnoticed, silent: []string{"b"}},
		"etcd takes no writes":                      {a: unnoticed, b: unnoticed, stalled: true},
		"it takes none, and a node died before":     {a: unnoticed, b: dead, stalled: true},
	} {
		now := time.Now()
		var nodes []kube.Node
		var leases []coordination.Lease
		for node, k := range map[string]kubelet{"a": c.a, "b": c.b} {
			meta := metav1.ObjectMeta{Name: node}
			status := core.NodeStatus{Conditions: []core.NodeCondition{{Type: core.NodeReady, Status: k.ready}}}
			nodes = append(nodes, kube.NodeOf(core.Node{ObjectMeta: meta, Status: status}))
			renewed := metav1.NewMicroTime(now.Add(-k.lease))
			leases = append(leases, coordination.Lease{ObjectMeta: meta, Spec: coordination.LeaseSpec{RenewTime: &renewed}})
		}
		silent, err := silentKubelets(nodes, leases, now)
		if got := slices.Sorted(maps.Keys(silent)); !slices.Equal(got, c.silent) || errors.Is(err, ErrStalled) != c.stalled {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

// Without Talos, bastide must not guess a cause whose advice is a restore.
func TestControlPlaneWithoutTalos(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	noDiagnosis := problem.StatusUnread // stands for a state without nodes
	for _, c := range []struct {
		off               []string
		kubernetesAnswers bool
		want              problem.Cause
	}{
		{nil, true, problem.None},
		{[]string{"staging-cp-3"}, true, problem.MemberDown},
		{nil, false, noDiagnosis},
		{[]string{"staging-cp-3"}, false, noDiagnosis},
		{[]string{"staging-cp-2", "staging-cp-3"}, false, problem.NodesDown},
		{[]string{"staging-cp-1", "staging-cp-2", "staging-cp-3"}, false, problem.NodesDown},
	} {
		live := plan.Live{Steps: cloud(s.estate)}
		for _, node := range c.off {
			id := blueprint.ID(blueprint.KindPower, node)
			live.Steps[id] = plan.Observed{Step: id, Settled: true, Spec: blueprint.Power{State: "stopped"}}
		}
		got := noDiagnosis
		if state := s.cluster.controlPlaneWithoutTalos(live, c.kubernetesAnswers); len(state.Nodes) > 0 {
			got = diagnosis.Of(state).Cause
		}
		if got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

// The nodes are well, and Kubernetes does not answer. Nothing is then called absent or up to date.
func TestReaderWithoutTalosAndKubernetes(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	s.asReader(s.bundle, nil)
	s.cluster.reader.WithoutTalos = true
	planned := s.planned()
	for _, id := range []string{"machine/staging-cp-1", "machine/staging-system-1", etcdUp, "etcd-members/staging", "kubernetes-nodes/staging"} {
		if got := planned[id]; got.Op != plan.Unknown {
			t.Errorf("%s is %s (%s), want unknown", id, got.Op, got.Reason)
		}
	}
}
