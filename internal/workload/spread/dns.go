package spread

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

// CoreDNS belongs to Talos, and never to an add-on, which could prune it. So bastide sets the rule as a single field,
// under a field manager of its own. Renewing Talos's manifests leaves that field alone.
const dnsManager = "bastide-spread"

// DNSChange is what has to happen to the rule of CoreDNS.
type DNSChange int

// Both changes restart the pods, one at a time.
const (
	DNSUnknown DNSChange = iota // the Deployment was not read, or does not exist
	DNSKeep
	DNSAdd
	DNSRemove
)

// Due reports whether there is something to change.
func (c DNSChange) Due() bool { return c == DNSAdd || c == DNSRemove }

// String returns the change as a line of a plan.
func (c DNSChange) String() string {
	switch c {
	case DNSAdd:
		return "Deployment coredns restarts, and keeps its pods on different nodes from then on"
	case DNSRemove:
		return "Deployment coredns restarts, and lets its pods share a node from then on"
	default:
		return ""
	}
}

// PlanDNS compares CoreDNS with what the file's nodes allow. talos is the owner of Talos's own objects.
func PlanDNS(ctx context.Context, api *kube.Client, e *estate.Estate, talos kube.Owner) (DNSChange, error) {
	var d apps.Deployment
	err := api.Get(ctx, DNS.uri(), &d)
	if apierrors.IsNotFound(err) {
		return DNSUnknown, nil
	}
	if err != nil {
		return DNSUnknown, err
	}

	metadata := &kube.Object{}
	metadata.SetManagedFields(d.ManagedFields)
	return dnsChange(d, dnsHasTwoNodes(e) && talos.Owns(metadata)), nil
}

func dnsChange(d apps.Deployment, possible bool) DNSChange {
	isSet := slices.ContainsFunc(d.ManagedFields, func(m metav1.ManagedFieldsEntry) bool {
		return m.Manager == dnsManager && setsConstraints(m)
	})
	wanted := possible && !placedByUser(d)

	switch {
	case wanted && !isSet:
		return DNSAdd
	case !wanted && isSet:
		return DNSRemove
	}
	return DNSKeep
}

// placedByUser reports whether the user has chosen nodes or a spread for the pods. The rule yields to that.
func placedByUser(d apps.Deployment) bool {
	isOfTalos := func(label string) bool { return label == core.LabelOSStable || label == core.LabelArchStable }
	choosesNodes := len(slices.DeleteFunc(requiredLabels(d.Spec.Template.Spec), isOfTalos)) > 0

	return choosesNodes || slices.ContainsFunc(d.ManagedFields, func(m metav1.ManagedFieldsEntry) bool {
		return m.Manager != dnsManager && setsConstraints(m)
	})
}

// requiredLabels returns the labels and fields of nodes on which a pod's selector and required affinity depend.
func requiredLabels(pod core.PodSpec) []string {
	keys := slices.Collect(maps.Keys(pod.NodeSelector))
	if pod.Affinity == nil || pod.Affinity.NodeAffinity == nil {
		return keys
	}

	required := cmp.Or(pod.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution, &core.NodeSelector{})
	for _, term := range required.NodeSelectorTerms {
		for _, r := range slices.Concat(term.MatchExpressions, term.MatchFields) {
			keys = append(keys, r.Key)
		}
	}
	return keys
}

func setsConstraints(m metav1.ManagedFieldsEntry) bool {
	return m.FieldsV1 != nil && bytes.Contains(m.FieldsV1.GetRawBytes(), []byte(`"f:topologySpreadConstraints"`))
}

// Apply makes the change, and returns the Deployment. It does not wait for the pods.
func (c DNSChange) Apply(ctx context.Context, api *kube.Client) (*kube.Object, error) {
	o := &kube.Object{}
	o.SetGroupVersionKind(apps.SchemeGroupVersion.WithKind("Deployment"))
	o.SetNamespace(DNS.Namespace)
	o.SetName(DNS.Name)

	if c == DNSAdd {
		rule, err := runtime.DefaultUnstructuredConverter.ToUnstructured(new(Rule(DNS.Labels)))
		if err != nil {
			return nil, err
		}
		err = unstructured.SetNestedSlice(o.Object, []any{rule}, "spec", "template", "spec", "topologySpreadConstraints")
		if err != nil {
			return nil, err
		}
	}
	return api.Apply(ctx, o, kube.Applying{As: dnsManager})
}
