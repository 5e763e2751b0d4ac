package twin

import (
	"slices"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
)

// nextPod is what the workload would create next. It has the containers of a running pod, which include what the real
// webhooks have injected. Its placement is that of the template, because admission adds to it again.
func (w *status) nextPod(k key) (core.PodTemplateSpec, bool) {
	if k.kind == kindCronJob {
		return w.template("spec", "jobTemplate", "spec", "template")
	}
	if w.idle(k) {
		return w.firstPod()
	}
	if k.kind == kindPod || w.ready == 0 {
		return core.PodTemplateSpec{}, false
	}
	next := templateOf(slices.MaxFunc(w.pods, func(a, b core.Pod) int {
		return a.CreationTimestamp.Compare(b.CreationTimestamp.Time)
	}))
	if own, has := w.template("spec", "template"); has {
		next.Spec.NodeName = own.Spec.NodeName
		next.Spec.NodeSelector = own.Spec.NodeSelector
		next.Spec.Affinity = own.Spec.Affinity
		next.Spec.Tolerations = own.Spec.Tolerations
		next.Spec.ImagePullSecrets = own.Spec.ImagePullSecrets // admission adds those of the service account
	}
	return next, true
}

// firstPod returns the template of a workload that is scaled to zero, with an emptyDir for each claim template.
func (w *status) firstPod() (core.PodTemplateSpec, bool) {
	t, has := w.template("spec", "template")
	for name := range claimTemplates(w.controller) {
		t.Spec.Volumes = slices.DeleteFunc(t.Spec.Volumes, func(v core.Volume) bool { return v.Name == name })
		t.Spec.Volumes = append(t.Spec.Volumes, core.Volume{Name: name})
	}

	for _, containers := range [][]core.Container{t.Spec.InitContainers, t.Spec.Containers} {
		for i := range containers {
			containers[i].VolumeDevices = nil // an emptyDir is no device
		}
	}
	return t, has
}

func newPod(k key, t core.PodTemplateSpec) *core.Pod {
	return &core.Pod{Spec: t.Spec, ObjectMeta: metav1.ObjectMeta{Namespace: k.namespace, GenerateName: k.name + "-",
		Labels: t.Labels, Annotations: t.Annotations}}
}

func (w *status) template(path ...string) (t core.PodTemplateSpec, has bool) {
	if w.controller == nil {
		return t, false
	}
	fields, has, _ := unstructured.NestedMap(w.controller.Object, path...)
	err := runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &t)
	return t, has && err == nil
}

// templateOf is a pod without what Kubernetes sets for each new one.
func templateOf(p core.Pod) core.PodTemplateSpec {
	p = *p.DeepCopy()
	p.Spec.NodeName = ""
	p.Spec.Priority = nil
	p.Spec.PreemptionPolicy = nil
	p.Spec.Overhead = nil
	p.Spec.EphemeralContainers = nil
	p.Spec.ActiveDeadlineSeconds = nil
	// The API server has merged these keys into the selectors, and refuses to do that twice.
	for i := range p.Spec.TopologySpreadConstraints {
		p.Spec.TopologySpreadConstraints[i].MatchLabelKeys = nil
	}
	if a := p.Spec.Affinity; a != nil {
		dropLabelKeys(a.PodAffinity)
		dropLabelKeys((*core.PodAffinity)(a.PodAntiAffinity))
	}
	return core.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: p.Labels, Annotations: p.Annotations}, Spec: p.Spec}
}

func dropLabelKeys(a *core.PodAffinity) {
	if a == nil {
		return
	}
	for i := range a.RequiredDuringSchedulingIgnoredDuringExecution {
		a.RequiredDuringSchedulingIgnoredDuringExecution[i].MatchLabelKeys = nil
	}
	for i := range a.PreferredDuringSchedulingIgnoredDuringExecution {
		a.PreferredDuringSchedulingIgnoredDuringExecution[i].PodAffinityTerm.MatchLabelKeys = nil
	}
}
