package estate

import (
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
)

var taintEffects = []string{"NoSchedule", "PreferNoSchedule", "NoExecute"}

// validateLabels applies Kubernetes' syntax, and refuses labels that a node cannot set on
// itself or that Kubernetes sets.
func (s *source) validateLabels(path string, labels map[string]string, worker bool) {
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		here := keyed(path, key)
		if faults := validation.IsQualifiedName(key); len(faults) > 0 {
			s.refuse(here, quoted(key)+" cannot be a label's key", "Kubernetes would refuse it",
				"write name or domain/name, such as example.org/tier")
			continue
		}
		if faults := validation.IsValidLabelValue(labels[key]); len(faults) > 0 {
			s.refuse(here, quoted(labels[key])+" cannot be a label's value", "Kubernetes would refuse it",
				"write at most 63 letters, digits, dashes, dots and underscores, with a letter or digit at both ends")
			continue
		}
		if why := reservedLabel(key, worker); why != "" {
			s.refuse(here, "is a reserved label", why, "use a key without a domain, or with a domain of your own")
		}
	}
}

// reservedLabel is why a label cannot be set, or "". The API server's NodeRestriction
// plug-in allows a worker only kubelet.kubernetes.io and node.kubernetes.io of Kubernetes'
// own domains.
func reservedLabel(key string, worker bool) string {
	domain, name, found := strings.Cut(key, "/")
	if !found {
		return ""
	}
	switch {
	case key == "kubernetes.io/hostname", key == "kubernetes.io/arch", key == "kubernetes.io/os",
		domain == "topology.kubernetes.io", key == "node.kubernetes.io/instance-type":
		return "the kubelet and the cloud controller set " + name + " themselves"
	case domain == "node-role.kubernetes.io" && name == "control-plane":
		return "bastide sets it on control plane nodes, and only there"
	case domain == "node-role.kubernetes.io" && name != "master": // bastide sets it as an admin
		return ""
	case !worker, within(domain, "kubelet.kubernetes.io"), within(domain, "node.kubernetes.io"):
		return ""
	case within(domain, "kubernetes.io"), within(domain, "k8s.io"):
		return "the API server does not let a worker set labels of the domain " + domain + " on itself"
	}
	return ""
}

func within(domain, parent string) bool {
	return domain == parent || strings.HasSuffix(domain, "."+parent)
}

func (s *source) validateTaints(path string, taints []Taint) {
	first := map[string]int{}
	for i, t := range taints {
		here := indexed(path, i)
		if t.Key != "" && len(validation.IsQualifiedName(t.Key)) > 0 {
			s.refuse(here+".key", quoted(t.Key)+" cannot be a taint's key", "Kubernetes would refuse it",
				"write name or domain/name, such as example.org/tier")
		}
		if len(validation.IsValidLabelValue(t.Value)) > 0 {
			s.refuse(here+".value", quoted(t.Value)+" cannot be a taint's value", "Kubernetes would refuse it",
				"write at most 63 letters, digits, dashes, dots and underscores")
		}
		s.oneOf(here+".effect", t.Effect, taintEffects, "Kubernetes has three effects: "+strings.Join(taintEffects, ", "))
		if at, twice := first[t.Key]; twice {
			s.refuse(here, "has the same key as "+indexed(path, at), "Talos gives a node one taint for each key", "remove one of the two")
			continue
		}
		first[t.Key] = i
	}
}
