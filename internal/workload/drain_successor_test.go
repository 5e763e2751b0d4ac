package workload

import (
	"fmt"
	"net/http"
	"path"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// A controller puts a new pod on the cordoned node. The drain evicts only the one that was there.
func TestDrainLeavesSuccessors(t *testing.T) {
	for name, change := range map[string]func(*core.Pod){
		"it tolerates everything": func(p *core.Pod) { p.Spec.Tolerations = []core.Toleration{{Operator: core.TolerationOpExists}} },
		"it tolerates the cordon": func(p *core.Pod) {
			p.Spec.Tolerations = []core.Toleration{{Key: core.TaintNodeUnschedulable, Effect: core.TaintEffectNoSchedule}}
		},
		"its template names the node": func(p *core.Pod) {
			p.ManagedFields = []metav1.ManagedFieldsEntry{managed("kube-controller-manager", `{"f:spec":{"f:nodeName":{}}}`)}
		},
		"of a Job": func(p *core.Pod) {
			p.OwnerReferences[0].Kind, p.Spec.RestartPolicy = "Job", core.RestartPolicyNever
			p.Spec.Tolerations = []core.Toleration{{Operator: core.TolerationOpExists, Effect: core.TaintEffectNoSchedule}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := readyPod("db-0", "StatefulSet", "web-1")
			change(&p)
			k := newKube(t, p)
			k.successor = func(next core.Pod) []core.Pod { return []core.Pod{next} } // with the same name
			if err := k.remove(endless, "web-1"); err != nil || fmt.Sprint(k.evicted) != "[db-0]" {
				t.Fatalf("error %v, evicted %v", err, k.evicted)
			}
			wantWords(t, strings.Join(k.said, "\n"), "in spite of the cordon", "shop/db-0")
		})
	}
}

// A scheduler can place a pod before it learns of the cordon. That pod has to go too, but a scheduler
// that never learns of it does not keep the drain going.
func TestDrainTakesLateArrivalsOnce(t *testing.T) {
	k := newKube(t, readyPod("db-0", "StatefulSet", "web-1"))
	k.successor = func(next core.Pod) []core.Pod { return []core.Pod{next} }
	if err := k.remove(endless, "web-1"); err != nil || fmt.Sprint(k.evicted) != "[db-0 db-0+]" {
		t.Fatalf("error %v, evicted %v", err, k.evicted)
	}
}

func TestDrainSparesANewPodOfTheSameName(t *testing.T) {
	k := newKube(t, readyPod("db-0", "StatefulSet", "web-1"))
	k.before = func(r *http.Request) {
		if path.Base(r.URL.Path) == "eviction" && len(k.pods) > 0 {
			k.pods[0].UID, k.pods[0].Spec.NodeName = "elsewhere", "web-2"
		}
	}
	if err := k.remove(endless, "web-1"); err != nil || len(k.evicted) > 0 {
		t.Fatalf("error %v, evicted %v", err, k.evicted)
	}
}

const evictionOfDB = "/api/v1/namespaces/shop/pods/db-0/eviction"

func TestDrainWaitsForANamespaceThatIsDeleted(t *testing.T) {
	k := newKube(t, readyPod("db-0", "StatefulSet", "web-1"))
	k.answers[evictionOfDB] = failure(http.StatusForbidden, "Forbidden", "it is being terminated",
		`,"details":{"causes":[{"reason":"NamespaceTerminating"}]}`)
	k.answers["/apis/apps/v1/namespaces/shop/statefulsets/db"] = notThere
	k.before = func(r *http.Request) {
		if r.URL.Path == evictionOfDB {
			k.pods = nil
		}
	}
	if err := k.remove(endless, "web-1"); err != nil {
		t.Fatal(err)
	}
}

// Only a kubelet reports the end of a pod, also of one that the user deleted as bastide advised.
func TestDrainOfANodeThatDies(t *testing.T) {
	bare := readyPod("bare", "", "web-1")
	bare.OwnerReferences = nil
	bare.DeletionTimestamp = new(metav1.Now())
	k := newKube(t, bare)
	k.before = func(*http.Request) {
		if len(k.said) > 0 {
			k.nodes[0].Status.Conditions[0].Status = core.ConditionUnknown
		}
	}
	if err := k.remove(endless, "web-1"); err != nil {
		t.Fatal(err)
	}
}

func TestDrainSaysWhatHoldsIt(t *testing.T) {
	for name, c := range map[string]struct {
		cause func(*fakeKube)
		says  []string
	}{
		"a finalizer": {func(k *fakeKube) {
			k.pods[0].DeletionTimestamp = new(metav1.Now())
			k.pods[0].Finalizers = []string{"example.org/backup"}
		}, []string{"shop/db-0", "finalizer example.org/backup"}},
		"a container that does not stop": {func(k *fakeKube) {
			k.pods[0].DeletionTimestamp = new(metav1.Now())
			k.answers["/api/v1/namespaces/shop/events"] = `{"items":[{"reason":"FailedKillPod","message":"error killing pod: deadline exceeded"}]}`
		}, []string{"FailedKillPod: error killing pod"}},
		"a budget, and the replica that it misses": {func(k *fakeKube) {
			k.answers[evictionOfDB] = budget
			k.pods = append(k.pods, unplaced(readyPod("db-1", "StatefulSet", "")))
		}, []string{"budget web needs 2 healthy pods", "Insufficient cpu"}},
		"two budgets": {func(k *fakeKube) {
			k.answers[evictionOfDB] = failure(http.StatusInternalServerError, "",
				"This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.", "")
		}, []string{"more than one PodDisruptionBudget", "let only one"}},
	} {
		t.Run(name, func(t *testing.T) {
			k := newKube(t, readyPod("db-0", "StatefulSet", "web-1"))
			c.cause(k)
			text := fmt.Sprint(k.remove(instant, "web-1"))
			wantWords(t, text, c.says...)
			if strings.Contains(text, "bastide up") {
				t.Errorf("the advice names a command that was not run: %s", text)
			}
		})
	}
}

func TestDrainSaysWhyAVolumeStays(t *testing.T) {
	k := newKube(t)
	k.answers["/apis/storage.k8s.io/v1/volumeattachments"] = `{"items":[{"spec":{"nodeName":"web-1","source":{"persistentVolumeName":"pvc-1"}},
		"status":{"detachError":{"message":"the server is locked"}}}]}`
	if err := k.remove(instant, "web-1"); err != nil {
		t.Fatal(err)
	}
	wantWords(t, strings.Join(k.said, "\n"), "pvc-1: the server is locked")
}

func unplaced(p core.Pod) core.Pod {
	p.Spec.NodeName = ""
	p.Status = core.PodStatus{Phase: core.PodPending, Conditions: []core.PodCondition{{Type: core.PodScheduled, Status: core.ConditionFalse,
		Reason: core.PodReasonUnschedulable, Message: "0/2 nodes are available: 1 Insufficient cpu"}}}
	return p
}

func crashing(p core.Pod) core.Pod {
	p.Spec.NodeName = "web-2"
	p.Status = core.PodStatus{Phase: core.PodRunning, ContainerStatuses: []core.ContainerStatus{{Name: "app",
		State: core.ContainerState{Waiting: &core.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}}}}
	return p
}

func TestRemovalWaitsForWorkloads(t *testing.T) {
	k := newKube(t, readyPod("db-0", "StatefulSet", "web-1"))
	k.successor = func(next core.Pod) []core.Pod { return []core.Pod{crashing(next)} }
	for range 2 { // the second run finds no pod on the node, and still waits
		wantWords(t, fmt.Sprint(k.remove(instant, "web-1")), "StatefulSet shop/db", "0 of 1", "CrashLoopBackOff", "web-1 takes pods again")
	}
	k.pods = []core.Pod{readyPod("db-0", "StatefulSet", "web-2")}
	if err := k.remove(endless, "web-1"); err != nil || len(k.moved) > 0 {
		t.Fatalf("error %v, left %v", err, k.moved)
	}
}

// The next node would wait a minute for a pod that came in spite of the cordon.
func TestPodsEndWithTheirDeletedNode(t *testing.T) {
	k := newKube(t, readyPod("db-0", "StatefulSet", "web-1"), readyPod("db-1", "StatefulSet", "web-2"))
	c, api := k.run(endless)
	if err := c.forget(t.Context(), api, "web-1", true, k.say); err != nil || fmt.Sprint(k.evicted) != "[db-0]" {
		t.Errorf("error %v, deleted %v", err, k.evicted)
	}
}

func TestForgetSaysWhyANodeStays(t *testing.T) {
	k := newKube(t)
	k.answers["/api/v1/nodes/web-1"] = failure(http.StatusForbidden, "Forbidden", "a webhook denied the request", "")
	c, api := k.run(instant)
	wantWords(t, fmt.Sprint(c.forget(t.Context(), api, "web-1", true, k.say)), "a webhook denied the request")
}
