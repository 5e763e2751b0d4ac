package twin

import (
	"fmt"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

var db = key{kindStatefulSet, "shop", "db"}

func readyPod(uid types.UID, node string) core.Pod {
	return core.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: db.namespace, UID: uid,
			OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: db.kind, Name: db.name, Controller: new(true)}}},
		Spec:   core.PodSpec{NodeName: node, RestartPolicy: core.RestartPolicyAlways},
		Status: core.PodStatus{Conditions: []core.PodCondition{{Type: core.PodReady, Status: core.ConditionTrue}}}}
}

func readyNode(name string, info core.NodeSystemInfo) core.Node {
	return core.Node{ObjectMeta: metav1.ObjectMeta{Name: name},
		Status: core.NodeStatus{NodeInfo: info, Conditions: []core.NodeCondition{{Type: core.NodeReady, Status: core.ConditionTrue}}}}
}

func effects(c Comparison) string {
	var all []string
	for _, f := range c.Findings() {
		all = append(all, fmt.Sprint(f.Effect, " ", f.Fails))
	}
	return strings.Join(all, ", ")
}

func TestFindings(t *testing.T) {
	applied := &kube.Object{}
	applied.SetManagedFields([]metav1.ManagedFieldsEntry{{Manager: kube.Manager}})
	whole := status{ready: 3, wanted: 3, controller: &kube.Object{}}
	idle := status{controller: applied}
	refused := status{ready: 3, wanted: 3, restart: obstacles{admission: "no"}}
	for _, c := range []struct {
		name, kind, event string
		before, after     status
		want              string
	}{
		{"unchanged", db.kind, AfterChange, whole, whole, ""},
		{"one pod fewer", db.kind, AfterChange, whole, status{ready: 2, wanted: 3}, "not-ready true"},
		{"short before", db.kind, AfterChange, status{ready: 2, wanted: 3}, status{ready: 2, wanted: 3}, ""},
		{"shorter", db.kind, AfterChange, status{ready: 2, wanted: 3}, status{ready: 1, wanted: 3}, "not-ready true"},
		{"fewer nodes", kindDaemonSet, AfterChange, whole, status{ready: 2, wanted: 2}, ""},
		{"no node", kindDaemonSet, AfterChange, whole, status{controller: applied}, "not-ready true"},
		{"left the file", db.kind, AfterChange, status{ready: 1, wanted: 1, controller: applied}, status{}, "removed false"},
		{"went with its namespace", db.kind, AfterChange, whole, status{}, "not-ready true"},
		{"newly refused", db.kind, AfterChange, whole, refused, "cannot-restart true"},
		{"refused before", db.kind, AfterChange, refused, refused, "cannot-restart false"},
		{"a second obstacle", db.kind, AfterChange, refused,
			status{ready: 3, restart: obstacles{admission: "no", placement: "no"}}, "cannot-restart true"},
		{"unknown cause", db.kind, AfterFault, whole, status{ready: 2, wanted: 3, cause: "FailedMount"}, "not-ready true"},
		{"scaled to zero", db.kind, AfterChange, idle, idle, ""},
		{"no node to wake up on", db.kind, AfterChange, idle, status{controller: applied, restart: obstacles{placement: "no"}}, "cannot-restart true"},
		{"nightly", kindCronJob, AfterChange, idle, status{controller: applied, restart: obstacles{admission: "no"}}, "cannot-restart true"},
		{"one for each zone", db.kind, AfterFault, whole, status{ready: 2, wanted: 3, cause: "0/3 nodes are available"}, "degraded false"},
		{"no room", db.kind, AfterFault, whole, status{ready: 2, wanted: 3, cause: "0/3 nodes are available: 2 Insufficient cpu"}, "not-ready true"},
		{"all in one zone", db.kind, AfterFault, whole, status{wanted: 3}, "not-ready true"},
	} {
		state := func(w status) *State { return &State{workloads: map[key]*status{{kind: c.kind}: &w}} }
		if got := effects(Comparison{c.event, state(c.before), state(c.after), newGaps()}); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestAGapBeginsWithTheLastReadyPod(t *testing.T) {
	g := newGaps()
	g.replace([]core.Pod{readyPod("1", "a")})
	g.observe(readyPod("2", "b"), false)
	g.observe(readyPod("1", "a"), true)
	g.replace([]core.Pod{readyPod("2", "b")})
	if cause := g.cause(db); cause != "" {
		t.Errorf("the new pod came first: %s", cause)
	}
	g.replace([]core.Pod{readyPod("3", "c")})
	if cause := g.cause(db); !strings.Contains(cause, "deleted on b") {
		t.Errorf("the pod was replaced while the API was down: %q", cause)
	}
}

func TestPodsShareTheFateOfTheirNode(t *testing.T) {
	pods := []core.Pod{readyPod("1", "a")}
	booted := func(id string) *State {
		return newState([]core.Node{readyNode("a", core.NodeSystemInfo{BootID: id})}, pods)
	}
	for want, after := range map[string]*State{"": booted("1"), "interrupted false": booted("2"), "not-ready true": newState(nil, pods)} {
		if got := effects(Comparison{AfterChange, booted("1"), after, newGaps()}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if len(Unjudged(booted("1"), newState(nil, pods))) != 1 || len(Unjudged(booted("1"), booted("2"))) != 0 {
		t.Error("only a workload that the restore did not bring back cannot be judged")
	}
}

func TestATwinBeginsAsTheClusterRan(t *testing.T) {
	e, err := estate.Parse("estate.yaml", []byte(shared+"name: prod\nfrozen: [prod-web-1]\n"))
	must(t, err)
	s := newState([]core.Node{
		readyNode("prod-cp-1", core.NodeSystemInfo{OSImage: "Talos (v1.13.10)", KubeletVersion: "v1.35.12"}),
		readyNode("prod-web-1", core.NodeSystemInfo{OSImage: "Talos (v1.13.1)", KubeletVersion: "v1.34.0"}),
		readyNode("prod-web-4", core.NodeSystemInfo{OSImage: "Talos (v1.13.5)", KubeletVersion: "v1.35.12"}),
	}, nil)
	got := s.AsRunning(e)
	if got.Talos.Version != "v1.13.5" || got.Kubernetes.Version != "1.35.12" || got.Pools[0].Count != 4 || got.Frozen != nil || e.Pools[0].Count != 2 {
		t.Errorf("Talos %s, Kubernetes %s, %d workers, frozen %v", got.Talos.Version, got.Kubernetes.Version, got.Pools[0].Count, got.Frozen)
	}
}

func TestAFaultTakesTheBusiestPlaceThatLeavesTheQuorum(t *testing.T) {
	e, err := estate.Parse("estate.yaml", []byte(shared+"name: prod\n"))
	must(t, err)
	for text, want := range map[string]string{"lose-node": "prod-web-2", "lose-node=prod-cp-3": "prod-cp-3", "lose-control-plane": "prod-cp-1",
		"lose-zone": "fr-par-2", "lose-zone=fr-par-1": "would not survive", "lose-node=": "cannot play", "api-storm": "cannot play"} {
		f, err := ParseFault(text, e)
		got := fmt.Sprint(err)
		if err == nil {
			got = f.Busiest(newState(nil, []core.Pod{readyPod("1", "prod-web-2")})).Name
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestADaemonSetNeedsEachOfItsNodes(t *testing.T) {
	nodes := []core.Node{readyNode("a", core.NodeSystemInfo{}), readyNode("b", core.NodeSystemInfo{})}
	pods := []core.Pod{readyPod("1", "a"), readyPod("2", "b")}
	for _, p := range pods {
		p.OwnerReferences[0].Kind = kindDaemonSet
	}
	for want, after := range map[string]*State{"not-ready true": newState(nodes, pods[:1]), "": newState(nodes[:1], pods[:1])} {
		if got := effects(Comparison{AfterChange, newState(nodes, pods), after, newGaps()}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	nodes[1].Spec.Taints = []core.Taint{{Key: "own", Effect: core.TaintEffectNoSchedule}}
	if got := newState(nodes, pods).untoleratedTaint(&status{pods: pods}); !strings.HasSuffix(got, "taint of b") {
		t.Errorf("after a new taint: %q", got)
	}
}

func TestALostSidecarCountsIfThePodWouldNotFitWithIt(t *testing.T) {
	cpu := func(text string) core.ResourceList {
		return core.ResourceList{core.ResourceCPU: resource.MustParse(text)}
	}
	state := func(room string, containers int) *State {
		n := readyNode("a", core.NodeSystemInfo{})
		n.Status.Allocatable = cpu(room)
		p := readyPod("1", "a")
		for range containers {
			p.Spec.Containers = append(p.Spec.Containers, core.Container{Resources: core.ResourceRequirements{Requests: cpu("1")}})
		}
		s := newState([]core.Node{n}, []core.Pod{p})
		s.workloads[db].controller = &kube.Object{}
		return s
	}
	for room, want := range map[string]int{"2": 0, "1950m": 1} {
		if got := (Comparison{Before: state("4", 2), After: state(room, 1)}).Shrunk(); len(got) != want {
			t.Errorf("with room for %s: %v", room, got)
		}
	}
}
