package workload

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll"
)

// removalOf is a plan that deletes web-1, which was in a zone, and says that some workloads stop.
func removalOf(zone string, stranded ...string) plan.Plan {
	node := blueprint.RemovedNode{Node: "web-1", Parts: []blueprint.RemovedPart{{Spec: blueprint.Server{Zone: zone}}}}
	return plan.Plan{Actions: []plan.Action{{Op: plan.Delete, Step: blueprint.Step{Spec: node}, Stranded: stranded}}}
}

// fullCluster has no room for the successor of db-0.
func fullCluster(t *testing.T) *fakeKube {
	k := newKube(t, readyPod("db-0", "StatefulSet", "web-1"), readyPod("batch-0", "StatefulSet", "web-2"))
	k.successor = func(next core.Pod) []core.Pod { return []core.Pod{unplaced(next)} }
	return k
}

func placedAfter(d time.Duration) func(*fakeKube) {
	return func(k *fakeKube) {
		began := time.Now()
		k.before = func(*http.Request) {
			if time.Since(began) > d {
				k.pods[1] = readyPod("db-0", "StatefulSet", "web-2")
			}
		}
	}
}

func lateSuccessor(k *fakeKube) {
	began := time.Now()
	k.pods[0].Status.Conditions = nil
	k.successor = nil
	k.before = func(*http.Request) {
		if len(k.pods) == 1 && time.Since(began) > 5*time.Second {
			k.pods = append(k.pods, unplaced(readyPod("db-0", "StatefulSet", "")))
		}
	}
}

func spreadOver(key string) func(*fakeKube) {
	return func(k *fakeKube) {
		for i, n := range k.nodes {
			k.nodes[i].Labels = map[string]string{"host": n.Name, "zone": "a"}
		}
		k.successor = func(next core.Pod) []core.Pod {
			next = unplaced(next)
			next.Spec.TopologySpreadConstraints = []core.TopologySpreadConstraint{{TopologyKey: key, WhenUnsatisfiable: core.DoNotSchedule}}
			next.Status.Conditions[0].Message += ", 1 node(s) didn't match pod topology spread constraints"
			return []core.Pod{next}
		}
	}
}

func preempts(k *fakeKube) {
	k.successor = func(core.Pod) []core.Pod {
		k.pods[0] = unplaced(k.pods[0])
		return []core.Pod{readyPod("db-0", "StatefulSet", "web-2")}
	}
}

func TestANodeStaysForPodsThatNobodyGaveUp(t *testing.T) {
	growing := removalOf("")
	growing.Actions = append(growing.Actions, plan.Action{Op: plan.Create, Step: blueprint.Step{Kind: blueprint.KindMachine}})

	for name, c := range map[string]struct {
		plan       plan.Plan
		skip, stay []string
		prepare    func(*fakeKube)
		stops      bool
		left       string // the workload without a node, and whether that is expected
	}{
		"the plan is silent":     {plan: removalOf(""), stops: true, left: "shop/db false"},
		"the plan names another": {plan: removalOf("", "shop/web"), stops: true, left: "shop/db false"},
		"the plan names it":      {plan: removalOf("", "shop/db"), left: "shop/db true"},
		"the user insists":       {plan: removalOf(""), skip: []string{PlacementCheck}, left: "shop/db false"},
		"the node comes back":    {plan: removalOf(""), stay: workers, left: "shop/db false"},
		"the node moves":         {plan: removalOf("fr-par-2"), stay: workers, stops: true, left: "shop/db false"},
		"a second attempt works": {plan: removalOf(""), prepare: placedAfter(10 * time.Second)},
		"a new node is slow":     {plan: growing, prepare: placedAfter(3 * time.Minute)},
		"its domain goes":        {plan: removalOf(""), prepare: spreadOver("host"), left: "shop/db false"},
		"its domain stays":       {plan: removalOf(""), prepare: spreadOver("zone"), stops: true, left: "shop/db false"},
		"it preempts another":    {plan: removalOf(""), prepare: preempts, stops: true, left: "shop/batch false"},
		"a placeholder":          {plan: removalOf(""), prepare: func(k *fakeKube) { k.pods[0].Spec.Priority = new(int32(-10)) }, left: "shop/db true"},
		"it was not ready":       {plan: removalOf(""), prepare: lateSuccessor, stops: true, left: "shop/db false"},
		"it had no node before":  {plan: removalOf(""), prepare: func(k *fakeKube) { k.pods[0] = unplaced(k.pods[0]) }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := fullCluster(t)
				if c.prepare != nil {
					c.prepare(k)
				}
				dr, api := k.run(endless, c.stay...)
				dr.Limits.Pauses = poll.Pauses{Min: time.Second, Max: time.Minute}
				dr.Expect(c.plan, c.skip)

				err := drainNamed(t, dr, api, "web-1", k.say)
				if (err != nil) != c.stops || k.nodes[0].Spec.Unschedulable == c.stops {
					t.Fatalf("error %v, cordoned %v", err, k.nodes[0].Spec.Unschedulable)
				}
				if c.stops {
					wantWords(t, err.Error(), "web-1 is not deleted", "Insufficient cpu", "--skip-check placement")
				}

				all, err := dr.unplaced(t.Context(), api)
				left := ""
				for _, u := range all {
					left += fmt.Sprint(u.Name, " ", u.Expected)
				}
				if err != nil || left != c.left {
					t.Errorf("without a node: %q, %v", left, err)
				}
			})
		})
	}
}

// The run after a kill needs its own consent, so its plan also judges the pods that have left the node already.
func TestConsentEndsWithItsRun(t *testing.T) {
	for _, deleted := range [][]string{workers, workers[:1]} {
		k := fullCluster(t)
		dr, api := k.run(endless)
		dr.Expect(removalOf("", "shop/db"), []string{PlacementCheck})
		if err := dr.empty(t.Context(), api, kube.NodeOf(k.nodes[0]), k.say); err != nil {
			t.Fatal(err)
		}

		dr, api = k.run(instant)
		has := dr.ReadContents(t.Context(), api, []kube.Node{kube.NodeOf(k.nodes[0]), kube.NodeOf(k.nodes[1])}, "web-1", Deleted)
		has.Scope.Deleted = deleted
		dr.Expect(removalOf("", has.Losses().Stranded...), nil)

		if err := drainNamed(t, dr, api, "web-1", k.say); (err == nil) != slices.Equal(deleted, workers) {
			t.Errorf("the second plan deletes %v: %v", deleted, err)
		}
	}
}

func TestThePlanCountsOnlyNodesThatStay(t *testing.T) {
	k := fullCluster(t)
	for _, c := range []struct {
		scope Scope
		want  []string
	}{
		{Scope{Deleted: workers[:1]}, nil},
		{Scope{Deleted: workers}, []string{"shop/db"}},
		{Scope{Deleted: workers, AddsNodes: true}, nil},
	} {
		has := Contents{Impact: Deleted, Evicts: true, Scope: c.scope, Node: kube.NodeOf(k.nodes[0]), pods: []pod{{k.pods[0]}},
			others: []kube.Node{kube.NodeOf(k.nodes[1])}}
		if got := has.Losses().Stranded; !slices.Equal(got, c.want) {
			t.Errorf("%+v: %v", c.scope, got)
		}
	}
	if removalOf("").ID() == removalOf("", "shop/db").ID() {
		t.Error("an approval covers a workload that its plan did not name")
	}
}

func TestABudgetThatThePlanDeletesHoldsNoRemoval(t *testing.T) {
	b := disruptionBudget{Metadata: metav1.ObjectMeta{Namespace: "edge", Name: "proxy"}}
	deletion := plan.Action{Detail: plan.Lines{
		{Op: plan.ObjectDeleted, Object: plan.Object{Kind: "PodDisruptionBudget", Namespace: "edge", Name: "proxy"}}}}
	reboot := plan.Action{Op: plan.Update, Disruption: plan.Reboot, Step: blueprint.Step{Kind: blueprint.KindMachine}}
	goes := func(more ...plan.Action) bool {
		return b.deletedBeforeDrains(plan.Plan{Actions: append(removalOf("").Actions, more...)})
	}

	if goes() || !goes(deletion) || goes(deletion, reboot) {
		t.Errorf("kept: %v, deleted: %v, deleted after a reboot: %v", goes(), goes(deletion), goes(deletion, reboot))
	}
}

func TestANodeStaysCordonedUntilItsKubeletHasReported(t *testing.T) {
	k := newKube(t)
	k.killedAfterDrain()
	dr, api := k.run(instant, workers...)
	dr.BootID = func(context.Context, estate.Node) string { return "new" }

	for _, reported := range []string{"old", "new"} {
		k.nodes[0].Status.NodeInfo.BootID = reported
		err := dr.Uncordon(t.Context(), api, "web-1")
		if stale := reported == "old"; errors.Is(err, ErrStaleStatus) != stale || k.nodes[0].Spec.Unschedulable != stale {
			t.Errorf("with the %s status: %v, cordoned %v", reported, err, k.nodes[0].Spec.Unschedulable)
		}
	}
}
