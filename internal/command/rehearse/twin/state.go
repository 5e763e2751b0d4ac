package twin

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/edge"
	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/workload"
)

// The kinds of workloads that have rules of their own.
const (
	kindCronJob     = "CronJob"
	kindDaemonSet   = "DaemonSet"
	kindPod         = "Pod"
	kindStatefulSet = "StatefulSet"
)

// key names a workload.
type key struct{ kind, namespace, name string }

func (k key) String() string { return k.kind + " " + k.namespace + "/" + k.name }

// keyOf finds the workload of a pod. A pod without a controller is its own. Those of Jobs and static pods have none.
func keyOf(p core.Pod) (key, bool) {
	if k, has := originalOwner(&p); has {
		return k, true
	}
	if metav1.GetControllerOf(&p) == nil {
		return key{kindPod, p.Namespace, p.Name}, p.Spec.RestartPolicy == core.RestartPolicyAlways
	}
	kind, name, has := workload.Owner(p)
	return key{kind, p.Namespace, name}, has && kind != "Node"
}

// State is the nodes and workloads of a cluster at one moment.
type State struct {
	nodes     map[string]kube.Node
	workloads map[key]*status
	hosts     map[string]edge.HostPaths // see ReadHosts
}

// status is one workload.
type status struct {
	pods       []core.Pod
	ready      int
	stranded   int // pods on nodes that are not Ready
	wanted     int
	controller *kube.Object // nil for a pod without one, and in a snapshot

	cause   string // why it lacks pods
	restart obstacles
	absent  references // see absentSupplies
}

func newState(nodes []core.Node, pods []core.Pod) *State {
	s := &State{nodes: map[string]kube.Node{}, workloads: map[key]*status{}}
	for _, n := range nodes {
		s.nodes[n.Name] = kube.NodeOf(n)
	}
	for _, p := range pods {
		k, has := keyOf(p)
		if !has || kube.Finished(p) {
			continue
		}
		w := s.add(k)
		w.pods = append(w.pods, p)
		switch {
		case s.strands(p):
			w.stranded++
		case reason.Ready(p):
			w.ready++
		}
		if p.DeletionTimestamp == nil {
			w.wanted++ // until its controller says more
		}
	}
	return s
}

func (s *State) add(k key) *status {
	s.workloads[k] = cmp.Or(s.workloads[k], &status{})
	return s.workloads[k]
}

// strands says that a pod's node is not Ready or gone. Such a pod can still look ready.
func (s *State) strands(p core.Pod) bool {
	return p.Spec.NodeName != "" && !s.nodes[p.Spec.NodeName].Ready
}

func (s *State) keys() []key {
	return slices.SortedFunc(maps.Keys(s.workloads), func(a, b key) int {
		return cmp.Or(strings.Compare(a.namespace, b.namespace), strings.Compare(a.name, b.name),
			strings.Compare(a.kind, b.kind))
	})
}

// Ready counts the workloads that have a ready pod, and those pods.
func (s *State) Ready() (workloads, pods int) {
	for _, w := range s.workloads {
		workloads += min(w.ready, 1)
		pods += w.ready
	}
	return workloads, pods
}

// idle reports whether a workload wants no pod now, and may want one later.
func (w *status) idle(k key) bool {
	return w.controller != nil && w.wanted == 0 && w.ready == 0 && k.kind != kindDaemonSet
}

// lacksPods says that a workload is worse off than it was. One that lacked pods then may lack as many now.
func (w *status) lacksPods(before *status) bool {
	if before == nil {
		return false
	}
	return w.ready < w.wanted && (w.ready < before.ready || before.ready >= before.wanted)
}

// fromFile says that bastide or Talos has applied the workload.
func (w *status) fromFile() bool {
	return w.controller != nil && slices.ContainsFunc(w.controller.GetManagedFields(),
		func(f metav1.ManagedFieldsEntry) bool { return f.Manager == kube.Manager || f.Manager == "talos" })
}
