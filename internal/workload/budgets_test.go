package workload

import (
	"encoding/json"
	"maps"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestBudgetsThatHoldUpADrain(t *testing.T) {
	budget := func(name, app string, pods, healthy int) (b disruptionBudget) {
		b.Metadata.Namespace, b.Metadata.Name = "shop", name
		b.Spec.Selector = &metav1.LabelSelector{MatchLabels: map[string]string{"app": app}}
		b.Status.ExpectedPods, b.Status.DesiredHealthy = pods, healthy
		return b
	}
	on := func(node, app string) pod {
		return pod{core.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Labels: map[string]string{"app": app}},
			Spec: core.PodSpec{NodeName: node}, Status: core.PodStatus{Phase: core.PodRunning}}}
	}
	budgets := []disruptionBudget{budget("db", "db", 2, 2), budget("web", "web", 3, 2), budget("stays", "far", 1, 1), budget("a", "twice", 3, 1),
		budget("b", "twice", 3, 1)}
	pods := []pod{on("w1", "db"), on("w1", "db"), on("w1", "web"), on("w2", "far"), on("w1", "twice"), on("w1", "free")}
	got := (&Drainer{}).blockingBudgets(budgetState{budgets: budgets, pods: pods}, map[string]int{"w1": 2})
	if len(got) != 2 || !strings.Contains(got[0], "shop/db would hold up the drain of w1") || !strings.Contains(got[1], "shop/a and shop/b") {
		t.Errorf("found:\n%s", strings.Join(got, "\n"))
	}
}

func TestNodesThatAPlanDrains(t *testing.T) {
	worker := func(name string) estate.Node { return estate.Node{Name: name, Role: estate.RoleWorker} }
	c := &Drainer{Nodes: []estate.Node{{Name: "cp", Role: estate.RoleControlPlane}, worker("reboots"), worker("restarts"), worker("dead")}}
	c.Candidates = c.Nodes[1:]
	var p plan.Plan
	var known []kube.Node
	for node, a := range map[string]plan.Action{"reboots": {Op: plan.Update, Disruption: plan.Reboot},
		"restarts": {Op: plan.Update, Disruption: plan.Restart},
		"dead":     {Op: plan.Delete, Disruption: plan.Drain}, "leaves": {Op: plan.Delete, Disruption: plan.Drain}} {
		a.Step.Node, a.Step.Kind = node, map[plan.Op]blueprint.Kind{plan.Update: blueprint.KindMachine, plan.Delete: blueprint.KindRemovedNode}[a.Op]
		p.Actions = append(p.Actions, a)
		known = append(known, kube.Node{Name: node, Ready: node != "dead"})
	}
	if got := c.EmptiedBy(p, known); !maps.Equal(got, map[string]int{"reboots": 3, "leaves": 4}) {
		t.Errorf("drained: %v", got)
	}

	c.Candidates = c.Nodes
	if got := c.EmptiedBy(p, known); got["reboots"] != 4 {
		t.Errorf("drained: %v, want the control plane node to count as room", got)
	}
}

func TestFieldReport34BudgetsThatNeverOpen(t *testing.T) {
	for status, shut := range map[string]bool{
		`{"expectedPods": 1, "desiredHealthy": 1, "currentHealthy": 1, "disruptionsAllowed": 0}`: true,
		`{"expectedPods": 3, "desiredHealthy": 3, "currentHealthy": 3, "disruptionsAllowed": 0}`: true,
		`{"expectedPods": 3, "desiredHealthy": 2, "currentHealthy": 2, "disruptionsAllowed": 0}`: false, // a pod is starting
		`{"expectedPods": 3, "desiredHealthy": 2, "currentHealthy": 3, "disruptionsAllowed": 1}`: false,
		`{"expectedPods": 0, "desiredHealthy": 0, "currentHealthy": 0, "disruptionsAllowed": 0}`: false, // it protects nothing
	} {
		var b disruptionBudget
		if err := json.Unmarshal([]byte(`{"metadata": {"name": "web"}, "status": `+status+`}`), &b); err != nil {
			t.Fatal(err)
		}
		if b.blocksDrain(2) != shut {
			t.Errorf("%s: %v, want %v", status, !shut, shut)
		}
		if protects := b.Status.DesiredHealthy > 0; b.blocksDrain(1) != protects {
			t.Errorf("%s with one worker: %v, want %v", status, !protects, protects)
		}
	}
}

func TestBudgetsThatNeverOpen(t *testing.T) {
	const moreReplicas = "; give the application more replicas than the budget needs, or let the budget allow one pod to go"
	for _, c := range []struct {
		pods, healthy, workers int
		cure                   string // empty if the budget opens
	}{
		{0, 0, 1, ""}, {3, 2, 2, ""}, {2, 0, 1, ""},
		{2, 2, 3, moreReplicas}, {1, 1, 1, moreReplicas},
		{3, 2, 1, ", and there is no other worker for them; add one"},
	} {
		var b disruptionBudget
		b.Status.ExpectedPods, b.Status.DesiredHealthy = c.pods, c.healthy
		if b.blocksDrain(c.workers) != (c.cure != "") || (c.cure != "" && b.remedy() != c.cure) {
			t.Errorf("%+v: %v %q", c, b.blocksDrain(c.workers), b.remedy())
		}
	}
}
