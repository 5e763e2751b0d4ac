package addons

import (
	"slices"
	"strings"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/plan"
)

// A change is harmless only if this file knows that it restarts no pod and loses nothing. For all others, the plan says
// what happens, or who decides that.

// passiveKinds come with Kubernetes. They apply to later requests, and to the traffic of pods that keep running.
var passiveKinds = strings.Fields(`APIService ClusterRole ClusterRoleBinding ConfigMap CronJob CSIDriver
	CustomResourceDefinition Endpoints EndpointSlice FlowSchema Ingress IngressClass Lease LimitRange
	MutatingAdmissionPolicy MutatingAdmissionPolicyBinding MutatingWebhookConfiguration Namespace NetworkPolicy
	PersistentVolumeClaim PodDisruptionBudget PriorityClass PriorityLevelConfiguration ResourceQuota Role RoleBinding
	RuntimeClass Secret Service ServiceAccount StorageClass ValidatingAdmissionPolicy ValidatingAdmissionPolicyBinding
	ValidatingWebhookConfiguration VolumeAttributesClass`)

// passiveCustomKinds are the same among custom resources, by group. A group without kinds has no others.
var passiveCustomKinds = map[string][]string{
	"gateway.networking.k8s.io": nil,
	"cert-manager.io":           nil,
	"cilium.io":                 {"CiliumNetworkPolicy", "CiliumClusterwideNetworkPolicy", "CiliumCIDRGroup"},
	"monitoring.coreos.com":     {"ServiceMonitor", "PodMonitor", "PrometheusRule", "Probe"},
	"snapshot.storage.k8s.io":   {"VolumeSnapshotClass"},
	"talos.dev":                 {"ServiceAccount"},
}

func isPassive(r object.Ref) bool {
	if kinds, known := passiveCustomKinds[r.GroupKind().Group]; known {
		return kinds == nil || slices.Contains(kinds, r.Kind)
	}
	return !r.Custom() && slices.Contains(passiveKinds, r.Kind)
}

// effectsOfCreation are those of a new object of an add-on.
func (a addOn) effectsOfCreation(o *kube.Object) plan.Effects {
	switch r := object.RefOf(o); {
	case isPassive(r):
		return 0
	case r.Custom():
		return plan.ByOperator
	case r.Kind == "HorizontalPodAutoscaler":
		return plan.ByAutoscaler
	case r.Kind == "Job" && a.application:
		return plan.Runs
	}
	return 0 // it only adds pods, or offers them something
}

// effectsOf returns those of a change of an object.
func effectsOf(r object.Ref, c change) plan.Effects {
	path := c.Field.Path
	switch {
	case c.Op != plan.ObjectChanged:
		return c.Effects
	case below(path, "metadata.labels"):
		return 0
	case below(path, "metadata.ownerReferences"):
		return plan.Unforeseen // Kubernetes deletes an object whose owner is gone
	case r.Custom() && !isPassive(r) && !below(path, "metadata.annotations."+object.Managed):
		return plan.ByOperator // some operators act on annotations too
	case r.Kind == "Service" && !r.Custom():
		return effectsOnService(c)
	case below(path, "metadata"):
		return 0
	case r.Kind == "CronJob" && c.want != true &&
		below(path, "spec.suspend", "spec.schedule", "spec.timeZone", "spec.startingDeadlineSeconds"):
		return plan.Runs // it catches up on a run that it has missed by the new values
	case isPassive(r):
		return 0
	case r.Kind == "HorizontalPodAutoscaler":
		return plan.ByAutoscaler
	case slices.Contains([]string{"Deployment", "StatefulSet", "DaemonSet"}, r.Kind):
		return effectsOnWorkload(c)
	}
	return plan.Unforeseen
}

func effectsOnWorkload(c change) plan.Effects {
	path := c.Field.Path
	switch {
	case below(path, "spec.template", "spec.ordinals"):
		return plan.Restarts
	case path == "spec.replicas":
		have, _ := c.have.(int64)
		if want, _ := c.want.(int64); want < have {
			return plan.Stops
		}
		return 0
	case path == "spec.paused" && c.want == true,
		below(path, "spec.strategy", "spec.minReadySeconds", "spec.revisionHistoryLimit", "spec.progressDeadlineSeconds",
			"spec.updateStrategy.rollingUpdate.maxUnavailable", "spec.updateStrategy.rollingUpdate.maxSurge"):
		return 0
	case path == "spec.paused", below(path, "spec.updateStrategy"): // a rollout that was held back goes on
		return plan.Restarts
	}
	return plan.Unforeseen
}

// duringRollout marks the changes with which a rollout that is stuck can end the pods that still serve.
func duringRollout(lines plan.Lines) {
	for i, l := range lines {
		if l.Effects == 0 && slices.Contains(object.Workloads, l.Object.Kind) &&
			below(l.Field.Path, "spec.strategy", "spec.updateStrategy", "spec.minReadySeconds") {
			lines[i].Effects = plan.Restarts
		}
	}
}

// effectsOnService knows the fields for which the cloud controller gives up a load balancer or its address.
func effectsOnService(c change) plan.Effects {
	const annotation = "service.beta.kubernetes.io/scw-loadbalancer-"
	path := c.Field.Path
	moves := func(name string) bool {
		whole := path == "metadata.annotations" && strings.Contains(c.Field.From+c.Field.To, `"`+annotation+name+`"`)
		return whole || path == "metadata.annotations."+annotation+name
	}
	if (path == "spec.type" && c.have == "LoadBalancer") || path == "spec.loadBalancerIP" ||
		slices.ContainsFunc([]string{"id", "ip-ids", "private", "zone"}, moves) {
		return plan.Readdresses
	}
	// Scaleway migrates the load balancer, or other pods get the traffic.
	if moves("type") || below(path, "spec.selector") {
		return plan.Unforeseen
	}
	return 0
}

// below reports whether a path is that of one of some fields, or of a part of it.
func below(path string, fields ...string) bool {
	return slices.ContainsFunc(fields, func(field string) bool {
		rest, begins := strings.CutPrefix(path, field)
		return begins && (rest == "" || strings.ContainsAny(rest[:1], ".[ "))
	})
}

// replacesPods reports whether the changes of a workload give its pods another template.
func replacesPods(changes []change) bool {
	return slices.ContainsFunc(changes, func(c change) bool {
		return below(c.Field.Path, "spec.template", "spec.ordinals")
	})
}
