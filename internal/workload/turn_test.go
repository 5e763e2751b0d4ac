package workload

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

var workers = []string{"web-1", "web-2"}

// killedAfterDrain is a run that empties web-1 for a reboot, and ends there.
func (k *fakeKube) killedAfterDrain() {
	k.t.Helper()
	c, api := k.run(endless, workers...)
	if err := c.empty(k.t.Context(), api, kube.NodeOf(k.nodes[0]), k.say); err != nil {
		k.t.Fatal(err)
	}
}

// turn is a new run that asks whether the last node may go.
func (k *fakeKube) turn(checks ...estate.HealthCheck) error {
	c, api := k.run(instant, workers...)
	c.Command = "bastide upgrade envs/staging"
	c.HealthChecks = checks
	return c.awaitTurn(k.t.Context(), api, kube.NodeOf(k.nodes[len(k.nodes)-1]), k.say)
}

func TestWhatHoldsTheNextNode(t *testing.T) {
	const db = "/apis/apps/v1/namespaces/shop/statefulsets/db"
	for name, c := range map[string]struct {
		before, after func(*fakeKube)
		holds         []string // nil if the next node may go
	}{
		"a pod that crashes": {holds: []string{"web-2 is not drained", "StatefulSet shop/db has 1 of 2 pods ready", "CrashLoopBackOff",
			"run `bastide upgrade envs/staging` again", "bastide kubectl ENV delete configmap -n kube-system bastide-moved"}},
		"a pod without room": {after: func(k *fakeKube) { k.pods[1] = unplaced(k.pods[1]) }, holds: []string{"Insufficient cpu"}},
		"a pod that is not created": {after: func(k *fakeKube) {
			k.pods = k.pods[:1]
			k.answers["/api/v1/namespaces/shop/events"] = `{"items":[{"reason":"FailedCreate","message":"exceeded quota"}]}`
		}, holds: []string{"FailedCreate: exceeded quota"}},
		"a pod that looks ready on a deleted node": {after: func(k *fakeKube) {
			k.pods[1] = readyPod("db-0", "StatefulSet", "web-1")
			k.nodes = k.nodes[1:]
		}, holds: []string{"db-0 is on web-1, which is not Ready or gone"}},
		"an API that cannot say": {after: func(k *fakeKube) {
			k.answers["/api/v1/namespaces/shop/pods"] = failure(http.StatusInternalServerError, "", "etcd is slow", "")
		}, holds: []string{"etcd is slow"}},

		"it is ready again":       {after: func(k *fakeKube) { k.pods[1] = readyPod("db-0", "StatefulSet", "web-2") }},
		"it was not ready before": {before: func(k *fakeKube) { k.pods[0].Status.Conditions = nil }},
		"another pod of it was not ready before": {before: func(k *fakeKube) { k.pods[1] = crashing(k.pods[1]) },
			after: func(k *fakeKube) { k.pods[1] = readyPod("db-0", "StatefulSet", "web-2") }},
		"it is a Job": {before: func(k *fakeKube) { k.pods[0].Spec.RestartPolicy = core.RestartPolicyOnFailure }},
		"it is scaled down": {after: func(k *fakeKube) {
			k.answers[db] = `{"apiVersion":"apps/v1","kind":"StatefulSet","spec":{"replicas":1}}`
		}},
		"it is deleted":    {after: func(k *fakeKube) { k.answers[db] = notThere }},
		"the user goes on": {after: func(k *fakeKube) { k.moved = nil }},
		"the note is old": {after: func(k *fakeKube) {
			k.moved["web-1"] = `{"at":"2020-01-01T00:00:00Z",` + k.moved["web-1"][strings.Index(k.moved["web-1"], `"workloads"`):]
		}},
		"the next node is down": {after: func(k *fakeKube) { k.nodes[1].Status.Conditions = nil }},
		"its node is deleted, and no other can run it": {
			before: func(k *fakeKube) { k.pods[0].Spec.NodeSelector = map[string]string{core.LabelHostname: "web-1"} },
			after:  func(k *fakeKube) { k.nodes = k.nodes[1:] }},
	} {
		t.Run(name, func(t *testing.T) {
			k := newKube(t, readyPod("db-0", "StatefulSet", "web-1"), readyPod("db-1", "StatefulSet", "web-2"))
			k.successor = func(next core.Pod) []core.Pod { return []core.Pod{crashing(next)} }
			if c.before != nil {
				c.before(k)
			}
			k.killedAfterDrain()
			if c.after != nil {
				c.after(k)
			}
			err := k.turn()
			if (err != nil) != (c.holds != nil) {
				t.Fatalf("got %v", err)
			}
			wantWords(t, fmt.Sprint(err), c.holds...)
		})
	}
}

// A pod that only one node takes does not hold up that node's reboot or replacement. It is waited for afterwards.
func TestPinnedPodsAreAwaitedWhenTheirNodeIsBack(t *testing.T) {
	pinned := readyPod("db-0", "StatefulSet", "web-1")
	pinned.Spec.NodeSelector = map[string]string{core.LabelHostname: "web-1"}
	k := newKube(t, pinned)
	k.successor = func(next core.Pod) []core.Pod { return []core.Pod{unplaced(next)} }
	c, api := k.run(instant, workers...)
	if err := drainNamed(t, c, api, "web-1", k.say); err != nil {
		t.Fatal(err)
	}
	wantWords(t, fmt.Sprint(c.awaitReturn(t.Context(), api, "web-1", k.say)), "web-1 is back, but", "StatefulSet shop/db has 0 of 1 pod ready")
	k.pods = []core.Pod{pinned}
	if err := c.awaitReturn(t.Context(), api, "web-1", k.say); err != nil || len(k.moved) > 0 {
		t.Errorf("error %v, left %v", err, k.moved)
	}
}

// The pods of a killed run may need the node that it left cordoned.
func TestTheNextNodeEndsALeftCordon(t *testing.T) {
	k := newKube(t)
	k.killedAfterDrain()
	if !k.nodes[0].Spec.Unschedulable {
		t.Fatal("the drain did not cordon")
	}
	if err := k.turn(); err != nil || k.nodes[0].Spec.Unschedulable {
		t.Errorf("error %v, cordoned %v", err, k.nodes[0].Spec.Unschedulable)
	}
}

func TestADrainGoesOnWithoutItsNote(t *testing.T) {
	k := newKube(t, readyPod("db-0", "StatefulSet", "web-1"))
	k.answers["/api/v1/namespaces/kube-system/configmaps"] = failure(http.StatusInternalServerError, "", "failed calling webhook", "")
	k.successor = func(next core.Pod) []core.Pod { return []core.Pod{crashing(next)} }
	drainer, api := k.run(instant)
	drainer.Warn = k.say

	err := drainNamed(t, drainer, api, "web-1", func(string) {})
	wantWords(t, fmt.Sprint(err), "web-1 is not deleted", "CrashLoopBackOff")
	wantWords(t, strings.Join(k.said, "\n"), "a later run will not know", "failed calling webhook")
}

func TestPodsOfARolloutHaveOneWorkload(t *testing.T) {
	for _, hash := range []string{"5d4f", "77c9"} {
		p := readyPod("x", "ReplicaSet", "web-1")
		p.OwnerReferences[0].Name, p.Labels = "web-app-"+hash, map[string]string{apps.DefaultDeploymentUniqueLabelKey: hash}
		if w, _ := workloadOf(pod{p}); w.String() != "Deployment shop/web-app" {
			t.Errorf("got %s", w)
		}
	}
}

func TestHealthChecksHoldTheNextNode(t *testing.T) {
	const ceph = `{"metadata":{"name":"%s","namespace":"rook"},"spec":{"mons":3,"key":"Zr8"},"status":{"mons":2,"ceph":{"health":%q},
		"conditions":[{"type":"Ready","status":"False","message":"12 groups are degraded"}]}}`
	good := fmt.Sprintf(ceph, "a", "HEALTH_OK")
	bad := fmt.Sprintf(ceph, "b", "HEALTH_WARN")
	for name, c := range map[string]struct {
		kind, expr, items string
		holds             []string // nil if the node may go
	}{
		"it is true":    {"CephCluster", `status.ceph.health == "HEALTH_OK"`, good, nil},
		"whole numbers": {"CephCluster", `status.mons >= spec.mons - 1`, good, nil},
		"it is false for one": {"CephCluster", `status.ceph.health == "HEALTH_OK" && spec.key != ""`, good + "," + bad,
			[]string{"web-2 is not drained", "false for rook/b; status.ceph.health is HEALTH_WARN", "remove it from healthChecks"}},
		"a condition": {
			"CephCluster", `status.conditions.exists(c, c.type == "Ready" && c.status == "True")`, good, []string{"Ready is False: 12 groups are degraded"},
		},
		"a missing field":  {"CephCluster", `status.phase == "Ready"`, good, []string{"rook/a: no such key: phase"}},
		"no true or false": {"CephCluster", `status.mons`, good, []string{"not true or false"}},
		"no object":        {"CephCluster", `true`, "", []string{"no such object"}},
		"no kind":          {"Ceph", `true`, good, []string{"no kind Ceph"}},
	} {
		t.Run(name, func(t *testing.T) {
			k := newKube(t)
			k.answers["/apis/ceph.rook.io/v1"] = `{"resources":[{"name":"cephclusters","kind":"CephCluster","namespaced":true}]}`
			k.answers["/apis/ceph.rook.io/v1/cephclusters"] = `{"items":[` + c.items + `]}`
			err := k.turn(estate.HealthCheck{APIVersion: "ceph.rook.io/v1", Kind: c.kind, Expr: estate.Expression(c.expr), Timeout: time.Millisecond.String()})
			if (err != nil) != (c.holds != nil) || strings.Contains(fmt.Sprint(err), "Zr8") {
				t.Fatalf("got %v", err)
			}
			wantWords(t, fmt.Sprint(err), c.holds...)
		})
	}
}

// A check must not refuse the plan that repairs what it checks.
func TestWhichPlansAskTheHealthChecksFirst(t *testing.T) {
	action := func(kind blueprint.Kind, node string, op plan.Op, cost plan.Disruption) plan.Action {
		return plan.Action{Step: blueprint.Step{Kind: kind, Node: node}, Op: op, Disruption: cost}
	}
	nodes := []kube.Node{{Name: "web-1", Ready: true}, {Name: "web-2"}}
	for name, c := range map[string]struct {
		plan.Action
		asks, repairs bool
	}{
		"a reboot":                   {Action: action(blueprint.KindMachine, "web-1", plan.Update, plan.Reboot), asks: true},
		"an upgrade of Talos":        {Action: action(blueprint.KindTalos, "web-1", plan.Update, plan.Reboot), asks: true},
		"an upgrade of Kubernetes":   {Action: action(blueprint.KindKubernetes, "", plan.Update, plan.Restart), asks: true},
		"another type":               {Action: action(blueprint.KindServer, "web-1", plan.Update, plan.Reboot), asks: true},
		"a removal":                  {Action: action(blueprint.KindRemovedNode, "web-1", plan.Delete, plan.Drain), asks: true},
		"the removal of a dead node": {Action: action(blueprint.KindRemovedNode, "web-2", plan.Delete, plan.Drain)},
		"a change without a reboot":  {Action: action(blueprint.KindMachine, "web-1", plan.Update, plan.Restart)},
		"a new node":                 {Action: action(blueprint.KindMachine, "web-3", plan.Create, plan.None), repairs: true},
		"a changed add-on":           {Action: action(blueprint.KindAddOn, "", plan.Update, plan.Restart), repairs: true},
	} {
		asks := AsksHealth(c.Action, nodes)
		repairs := mayRepair(plan.Plan{Actions: []plan.Action{c.Action}})
		if asks != c.asks || repairs != c.repairs {
			t.Errorf("%s: asks %v, may repair %v", name, asks, repairs)
		}
	}
}
