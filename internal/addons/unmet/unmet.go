// Package unmet explains why a workload cannot work: from the file before it is applied, and from its claims while a
// rollout waits for it.
package unmet

import (
	"fmt"
	"maps"
	"regexp"
	"slices"

	autoscaling "k8s.io/api/autoscaling/v2"
	core "k8s.io/api/core/v1"
	storage "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/sets"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
)

// Supply is what an estate's file provides to workloads.
type Supply struct {
	complete      bool
	metrics       bool
	classes       classes
	staticClasses sets.Set[string] // of the file's PersistentVolumes
	otherDriver   bool             // it may create classes when it runs
	runtimes      sets.Set[string]
	poolLabels    map[string][]string // the values of each key
	nodePorts     nodePorts
}

// SupplyOf collects what the pools and the objects of all add-ons provide. Unless complete is true, the cluster gets
// further objects, so nothing is reported only because it is absent.
func SupplyOf(e *estate.Estate, objects []*kube.Object, complete bool) Supply {
	metrics := e.Addons.MetricsServer.Enabled
	s := Supply{
		complete: complete, metrics: metrics != nil && *metrics, nodePorts: nodePortsOf(e),
		staticClasses: sets.New[string](), runtimes: sets.New[string](), poolLabels: map[string][]string{},
	}

	for _, o := range objects {
		switch kindOf(o) {
		case "APIService.apiregistration.k8s.io":
			s.metrics = s.metrics || metricsAPI.MatchString(o.GetName())
		case "StorageClass.storage.k8s.io":
			s.classes = append(s.classes, as[storage.StorageClass](o))
		case "PersistentVolume":
			s.staticClasses.Insert(as[core.PersistentVolume](o).Spec.StorageClassName)
		case "CSIDriver.storage.k8s.io":
			s.otherDriver = s.otherDriver || o.GetName() != reclaim.Driver
		case "RuntimeClass.node.k8s.io":
			s.runtimes.Insert(o.GetName())
		}
	}

	for _, pool := range e.Pools { // also one without nodes, which may grow
		s.addLabels(pool.Labels)
	}
	for _, n := range e.Nodes() {
		s.addLabels(n.Labels)
	}
	return s
}

var metricsAPI = regexp.MustCompile(`^\w+\.metrics\.k8s\.io$`)

func (s Supply) addLabels(labels map[string]string) {
	for key, value := range labels {
		s.poolLabels[key] = append(s.poolLabels[key], value)
	}
}

// Lacks returns what an object asks for in vain, and what to do. Each text continues a sentence that begins with the
// object's name. pod is the object's pod template, and may be empty.
func (s Supply) Lacks(o *kube.Object, pod core.PodSpec) []string {
	texts := []string{s.lacksMetrics(o), s.lacksRuntime(pod), s.nodePorts.lacks(o), s.lacksArgoCD(o)}
	if o.GetKind() != "DaemonSet" { // it is ready without any pod
		texts = append(texts, s.lacksNode(pod))
	}
	for _, claim := range claimsOf(o, pod) {
		texts = append(texts, s.lacksVolume(claim))
	}

	return slices.Compact(slices.DeleteFunc(texts, func(text string) bool { return text == "" }))
}

// lacksArgoCD warns of Argo CD's hooks, unless the estate has Argo CD, or Helm knows them as hooks too.
func (s Supply) lacksArgoCD(o *kube.Object) string {
	notes := o.GetAnnotations()
	if notes["argocd.argoproj.io/hook"] == "" || notes["helm.sh/hook"] != "" || !s.complete {
		return ""
	}
	return "is a hook of Argo CD, which up applies like any other object, together with the rest; " +
		"to run it before or after them, put it into a chart with the annotation helm.sh/hook"
}

func (s Supply) lacksMetrics(o *kube.Object) string {
	if kindOf(o) != "HorizontalPodAutoscaler.autoscaling" || s.metrics || !s.complete {
		return ""
	}

	metrics := as[autoscaling.HorizontalPodAutoscaler](o).Spec.Metrics
	ofResources := func(m autoscaling.MetricSpec) bool { return m.Resource != nil || m.ContainerResource != nil }
	if len(metrics) > 0 && !slices.ContainsFunc(metrics, ofResources) { // the default is CPU
		return ""
	}
	return "scales on CPU or memory, which no add-on measures; " +
		"unless the cluster runs metrics-server, set `addons.metricsServer.enabled: true`"
}

// runtimeExtensions are the system extensions with which bastide creates a RuntimeClass, by the name of the class.
var runtimeExtensions = map[string]string{"gvisor": "siderolabs/gvisor", "kata": "siderolabs/kata-containers"}

// lacksRuntime checks only bastide's own classes, because Kubernetes operators create others when they run.
func (s Supply) lacksRuntime(pod core.PodSpec) string {
	name := pod.RuntimeClassName
	if name == nil || runtimeExtensions[*name] == "" || s.runtimes.Has(*name) || !s.complete {
		return ""
	}
	return "needs the RuntimeClass " + *name + ", which no add-on creates; " +
		"unless the cluster has it, add " + runtimeExtensions[*name] + " to a pool's extensions"
}

// lacksNode checks only the labels that the file sets, because controllers and patches add others.
func (s Supply) lacksNode(pod core.PodSpec) string {
	for _, key := range slices.Sorted(maps.Keys(pod.NodeSelector)) {
		values := sets.New(s.poolLabels[key]...)
		if len(values) > 0 && !values.Has(pod.NodeSelector[key]) {
			return fmt.Sprintf("selects nodes by a value of the label %s that no pool has; "+
				"select one of %q, or add the value to a pool's labels", key, sets.List(values))
		}
	}
	return ""
}

func kindOf(o *kube.Object) string { return o.GroupVersionKind().GroupKind().String() }

// as converts an object as far as it fits the type. Other checks report the fields that do not fit.
func as[T any](o *kube.Object) (typed T) {
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &typed)
	return typed
}
