package workload

import (
	"context"
	"fmt"
	"slices"
	"strings"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome"
	"bastide/internal/outcome/words"
	"bastide/internal/workload/spread"
)

// workload is the controller of pods that run until they are deleted. It can be of any kind, so bastide
// counts the pods, and does not read its status.
type workload struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Namespace  string `json:"namespace"`
	Name       string `json:"name"`
}

func (w workload) String() string { return w.Kind + " " + w.path() }

func (w workload) path() string { return w.Namespace + "/" + w.Name }

// workloadOf finds the workload of a pod. A pod that ends by itself, as that of a Job, has none.
func workloadOf(p pod) (workload, bool) {
	owner := metav1.GetControllerOf(&p.Pod)
	if owner == nil || p.Spec.RestartPolicy != core.RestartPolicyAlways {
		return workload{}, false
	}
	w := workload{owner.APIVersion, owner.Kind, p.Namespace, owner.Name}
	// A rollout can replace the ReplicaSet meanwhile. Its name is that of its Deployment and the hash.
	name, cut := strings.CutSuffix(w.Name, "-"+p.Labels[apps.DefaultDeploymentUniqueLabelKey])
	if cut && w.Kind == "ReplicaSet" {
		w.Kind, w.Name = "Deployment", name
	}
	return w, true
}

// census counts pods at one moment. It reads each list once.
type census struct {
	api   *kube.Client
	pods  map[string][]core.Pod // by namespace
	nodes map[string]bool       // whether each is Ready
	known []kube.Node
}

func newCensus(api *kube.Client) *census { return &census{api: api, pods: map[string][]core.Pod{}} }

// podsOf lists the pods of a workload, on all nodes.
func (s *census) podsOf(ctx context.Context, w workload) ([]core.Pod, error) {
	all, read := s.pods[w.Namespace]
	if !read {
		var err error
		if all, err = s.api.List[core.Pod](ctx, kube.In(w.Namespace)); err != nil {
			return nil, err
		}
		s.pods[w.Namespace] = all
	}
	return slices.DeleteFunc(slices.Clone(all), func(p core.Pod) bool {
		its, _ := workloadOf(pod{p})
		return its != w
	}), nil
}

// readNodes reads which nodes are Ready. It has to be called before ready and lacks.
func (s *census) readNodes(ctx context.Context) error {
	if s.nodes != nil {
		return nil
	}
	nodes, err := s.api.List[core.Node](ctx)
	if err != nil {
		return err
	}
	s.nodes = map[string]bool{}
	for _, n := range nodes {
		s.known = append(s.known, kube.NodeOf(n))
		s.nodes[n.Name] = kube.NodeOf(n).Ready
	}
	return nil
}

// ready counts the pods that serve, except those on one node. It asks whether their node is Ready too, because the
// pods of a deleted node look ready for a minute.
func (s *census) ready(pods []core.Pod, except string) (n int) {
	for _, p := range pods {
		if reason.Ready(p) && s.nodes[p.Spec.NodeName] && p.Spec.NodeName != except {
			n++
		}
	}
	return n
}

// withheld counts the pods whose local volume no node offers, because its disk is gone. Only the user can start them.
// If on is not empty, only the volumes of that node count. After an error it counts none.
func (s *census) withheld(ctx context.Context, w workload, on string) (n int) {
	pods, _ := s.podsOf(ctx, w)
	volumes, _ := s.api.List[core.PersistentVolume](ctx)
	volumes = slices.DeleteFunc(volumes, func(v core.PersistentVolume) bool {
		node, _, local := estate.LocalVolumeOf(v.Name, pathOf(v))
		return !local || (on != "" && on != node) || v.Spec.NodeAffinity == nil ||
			slices.ContainsFunc(s.known, func(k kube.Node) bool { return selects(v.Spec.NodeAffinity.Required, k.Object) })
	})
	for _, p := range pods {
		if slices.ContainsFunc(volumes, pod{p}.uses) {
			n++
		}
	}
	return n
}

// shortage is what a workload lacks.
type shortage struct {
	why         string // empty if it lacks nothing
	unplaceable bool   // no node that stays takes one of its pods
}

// lacks compares the ready pods of a workload with a number. leaving is a node whose pods do not count. A
// workload that was deleted or scaled down since needs fewer.
func (s *census) lacks(ctx context.Context, w workload, want int, leaving string) (shortage, error) {
	pods, err := s.podsOf(ctx, w)
	if err != nil {
		return shortage{}, err
	}
	ready := s.ready(pods, leaving)
	if ready >= want {
		return shortage{}, nil
	}
	o := &kube.Object{}
	o.SetAPIVersion(w.APIVersion)
	o.SetKind(w.Kind)
	o.SetNamespace(w.Namespace)
	o.SetName(w.Name)
	if o, err = s.api.Find(ctx, o); err != nil || o == nil || o.GetDeletionTimestamp() != nil {
		return shortage{}, err
	}
	if replicas, given, _ := unstructured.NestedInt64(o.Object, "spec", "replicas"); given {
		want = min(want, int(replicas))
	}
	if ready >= want || (leaving == "" && spread.LacksOnlyANode(ctx, s.api, o)) {
		return shortage{}, nil
	}
	cause := reason.OfPods(ctx, s.api, pods)
	i := slices.IndexFunc(pods, func(p core.Pod) bool { return p.Spec.NodeName != "" && !s.nodes[p.Spec.NodeName] })
	if i >= 0 && cause == "" {
		cause = fmt.Sprintf("pod %s is on %s, which is not Ready or gone", pods[i].Name, pods[i].Spec.NodeName)
	}
	if cause == "" {
		cause = reason.OfController(ctx, s.api, o)
	}
	return shortage{
		why: outcome.And(fmt.Sprintf("%s has %d of %s ready", w, ready, words.Count(want, "pod")), cause),
		unplaceable: slices.ContainsFunc(pods, func(p core.Pod) bool {
			return pod{p}.unschedulable() || (p.Spec.NodeName == leaving && leaving != "")
		}),
	}, nil
}
