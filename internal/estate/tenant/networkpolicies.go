package tenant

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	admission "k8s.io/api/admissionregistration/v1"
	networking "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
)

const (
	nameLabel = "kubernetes.io/metadata.name"
	// Cilium joins both selectors of a peer, so a pod's label with this prefix replaces that of the namespace.
	ciliumLabels = "io.cilium."
)

// noTenants are namespaces that a NetworkPolicy may name, because no tenant is there.
var noTenants = []string{"kube-system", estate.EdgeNamespace}

// networkPolicyGuard refuses a NetworkPolicy that would connect tenants that the file does not list. Cilium's
// policy cannot keep these apart, because they all share one.
func networkPolicyGuard(e *estate.Estate) guard {
	near := func(direction, peers string) string {
		return fmt.Sprintf(
			`object.spec.?%s.orValue([]).all(rule, has(rule.%s) && rule.%[2]s.all(peer, !has(peer.namespaceSelector) ||
			peer.namespaceSelector.?matchLabels[?%q].orValue('') in [request.namespace] + %s &&
			peer.?podSelector.?matchLabels.orValue({}).all(key, !key.startsWith(%q))))`, direction, peers, nameLabel,
			list(noTenants...), ciliumLabels)
	}
	return guard{name: prefix + "-network-policies",
		resources: []admission.NamedRuleWithOperations{writes("networking.k8s.io", "networkpolicies")},
		only: `!(request.namespace in ` + list(e.Tenants.Names()...) +
			`) && (oldObject == null || object.spec != oldObject.spec)`,
		checks: []check{{near("ingress", "from") + " && " + near("egress", "to"),
			"this would open a way between tenants; give each rule a podSelector without a namespaceSelector, " +
				"or list the namespace in tenants.namespaces"}}}
}

// anywhere are the ranges for which Cilium needs no identity.
var anywhere = []string{"0.0.0.0/0", "::/0"}

// rangeGuard refuses ranges of addresses in a tenant's NetworkPolicy, to protect the other tenants. In Cilium each
// range of any policy becomes an identity, which takes entries in the policy maps of all tenants' pods.
func rangeGuard() guard {
	none := func(direction, peers string) string {
		return fmt.Sprintf(`object.spec.?%s.orValue([]).all(rule, rule.?%s.orValue([]).all(peer,
			!has(peer.ipBlock) || peer.ipBlock.cidr in %s && peer.ipBlock.?except.orValue([]).size() == 0))`, direction, peers,
			list(anywhere...))
	}
	return guard{name: prefix + "-ranges",
		resources: []admission.NamedRuleWithOperations{writes("networking.k8s.io", "networkpolicies")},
		only:      `oldObject == null || object.spec != oldObject.spec`,
		checks: []check{{none("ingress", "from") + " && " + none("egress", "to"),
			"a range opens nothing for a tenant, and fills Cilium's tables for all; remove the ipBlock, " +
				"and name the range in tenants.allow"}}}
}

// HasRanges says whether a NetworkPolicy has a range that admission refuses to tenants.
func HasRanges(p networking.NetworkPolicy) bool {
	var peers []networking.NetworkPolicyPeer
	for _, r := range p.Spec.Ingress {
		peers = append(peers, r.From...)
	}
	for _, r := range p.Spec.Egress {
		peers = append(peers, r.To...)
	}
	return slices.ContainsFunc(peers, func(peer networking.NetworkPolicyPeer) bool {
		return peer.IPBlock != nil && (!slices.Contains(anywhere, peer.IPBlock.CIDR) || len(peer.IPBlock.Except) > 0)
	})
}

// Opens says whether a NetworkPolicy in a tenant's namespace can open a way to another tenant. Admission refuses those.
func Opens(e *estate.Estate, p networking.NetworkPolicy) bool {
	wide := func(peers []networking.NetworkPolicyPeer) bool {
		return len(peers) == 0 || slices.ContainsFunc(peers, func(peer networking.NetworkPolicyPeer) bool {
			s := peer.NamespaceSelector
			return s != nil && ((s.MatchLabels[nameLabel] != p.Namespace &&
				!slices.Contains(noTenants, s.MatchLabels[nameLabel])) || namesCilium(peer.PodSelector))
		})
	}
	return !slices.Contains(e.Tenants.Names(), p.Namespace) &&
		(slices.ContainsFunc(p.Spec.Ingress, func(r networking.NetworkPolicyIngressRule) bool { return wide(r.From) }) ||
			slices.ContainsFunc(p.Spec.Egress, func(r networking.NetworkPolicyEgressRule) bool { return wide(r.To) }))
}

func namesCilium(s *metav1.LabelSelector) bool {
	return s != nil && slices.ContainsFunc(slices.Collect(maps.Keys(s.MatchLabels)), func(key string) bool {
		return strings.HasPrefix(key, ciliumLabels)
	})
}

// uselessPolicyWarning tells a tenant that its NetworkPolicy closes nothing: Cilium adds up what all policies allow. In
// a namespace that the file does not list, a policy with rules has a use, because only it lets the pods reach each
// other.
func uselessPolicyWarning(e *estate.Estate) guard {
	const hasRules = `(object.spec.?ingress.orValue([]) + object.spec.?egress.orValue([])).size() > 0`
	return guard{
		name:      prefix + "-narrowing",
		resources: []admission.NamedRuleWithOperations{writes("networking.k8s.io", "networkpolicies")},
		warns:     true,
		only:      `oldObject == null || object.spec != oldObject.spec`,
		checks: []check{{`!(request.namespace in ` + list(e.Tenants.Names()...) + `) && ` + hasRules,
			"this NetworkPolicy closes nothing, because the estate's policy for the tenant still allows its traffic; " +
				"to close a way, change internet, allow or allowFrom under tenants in the estate's file, or use two tenants"}},
	}
}
