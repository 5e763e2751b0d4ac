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

// otherGuards judge all but pods and workloads.
func otherGuards(e *estate.Estate) []guard {
	return []guard{serviceGuard(), claimGuard(), kindGuard(), nodeGuard(), networkPolicyGuard(e), rangeGuard(), namespaceGuard(), unlistedWarning(e)}
}

func serviceGuard() guard {
	const same = "oldObject != null && object.spec == oldObject.spec || "
	return guard{name: prefix + "-services", resources: []admission.NamedRuleWithOperations{writes("", "services")}, checks: []check{
		{same + `object.spec.type != 'ExternalName'`, "the edge's proxy would call that name for a tenant; use a Service with a selector"},
		{same + `object.spec.type == 'ClusterIP' && !has(object.spec.externalIPs)`,
			"a tenant gets no node port, load balancer or external address; write type: ClusterIP without externalIPs, and name the Service in edge.hosts"},
		{noAnnotation("object", "oldObject", ciliumAnnotations), "a tenant does not configure Cilium; remove its annotations"},
	}}
}

// claimGuard protects volumes of other classes. Kubernetes gives a claim with this annotation any free volume that it names.
func claimGuard() guard {
	const bound = `.metadata.?annotations[?'pv.kubernetes.io/bind-completed'].hasValue()`
	return guard{name: prefix + "-claims", resources: []admission.NamedRuleWithOperations{writes("", "persistentvolumeclaims", "persistentvolumeclaims/status")},
		checks: []check{{`!object` + bound + ` || oldObject != null && oldObject` + bound + ` && object.spec.?volumeName == oldObject.spec.?volumeName ||
			authorizer.group('').resource('persistentvolumes').check('update').allowed()`,
			"only Kubernetes binds a claim; remove the annotation pv.kubernetes.io/bind-completed"}}}
}

// endpointWriters are the controllers that write the addresses of a Service's pods.
var endpointWriters = []string{"system:kube-controller-manager", "system:serviceaccount:kube-system:endpoint-controller",
	"system:serviceaccount:kube-system:endpointslice-controller", "system:serviceaccount:kube-system:endpointslicemirroring-controller"}

// kindGuard refuses whole kinds. The metadata of an older object can change, or its finalizers would keep it for ever.
func kindGuard() guard {
	const resource, group, user = "request.resource.resource", "request.resource.group", "request.userInfo.username"
	same := "oldObject != null"
	for _, field := range []string{"spec", "specs", "status", "subsets", "endpoints", "ports"} {
		same += fmt.Sprintf(" && dyn(object).?%s == dyn(oldObject).?%[1]s", field)
	}
	return guard{
		name: prefix + "-kinds",
		resources: []admission.NamedRuleWithOperations{
			writes("", "endpoints", "pods/ephemeralcontainers"), writes("discovery.k8s.io", "endpointslices"), writes("apps", "daemonsets"),
			writes("cilium.io", "*"), writes("cert-manager.io", "*"), writes("acme.cert-manager.io", "*"),
			writes("gateway.networking.k8s.io", "gateways", "listenersets", "backendtlspolicies"), writes("gateway.networking.x-k8s.io", "xlistenersets"),
		},
		only: "!(" + same + ")",
		checks: []check{
			{resource + ` != 'pods'`, "a tenant's pod gets no ephemeral container; debug a copy with kubectl debug --copy-to and --profile baseline"},
			{resource + ` != 'daemonsets'`, "a tenant does not choose nodes; use a Deployment"},
			{`!(` + resource + ` in ['endpoints', 'endpointslices']) || ` + user + ` in ` + list(endpointWriters...),
				"the edge's proxy would call these addresses for a tenant; give the Service a selector"},
			{group + ` != 'cilium.io' || ` + resource + ` == 'ciliumendpoints' && ` + user + `.startsWith('system:serviceaccount:kube-system:')`,
				"a tenant does not configure Cilium; open ways with tenants.allow in the estate's file"},
			{`!` + group + `.endsWith('cert-manager.io')`,
				"cert-manager would call any address for a tenant, and order certificates for others' hosts; name the host in edge.hosts"},
			{resource + ` != 'backendtlspolicies'`, "the edge's proxy would read any file that its certificate names; serve plain HTTP to the edge"},
			{`!` + group + `.startsWith('gateway.networking.')`, "a tenant gets no listener of its own; name the host in edge.hosts, and write an HTTPRoute"},
		},
	}
}

// nodeGuard keeps the work of the scheduler and the kubelet from those who have rights in the namespace alone. A
// pod's address becomes an endpoint of its Services, and its status can carry annotations.
func nodeGuard() guard {
	everywhere := func(verb, subresource string) string {
		return fmt.Sprintf("authorizer.group('').resource('pods').subresource(%q).check(%q).allowed()", subresource, verb)
	}
	return guard{name: prefix + "-nodes", resources: []admission.NamedRuleWithOperations{writes("", "bindings", "pods/binding", "pods/status")},
		only: `!('system:nodes' in request.userInfo.groups)`,
		checks: []check{
			{`request.kind.kind != 'Binding' || ` + everywhere("create", "binding"), "only the scheduler chooses the node of a tenant's pod"},
			{`request.kind.kind == 'Binding' || dyn(object).?status.?podIPs == dyn(oldObject).?status.?podIPs &&
				object.metadata.?annotations == oldObject.metadata.?annotations || ` + everywhere("patch", "status"),
				"only the kubelet reports the address of a tenant's pod, and no annotation changes with its status"},
		}}
}

const (
	nameLabel = "kubernetes.io/metadata.name"
	// Cilium joins both selectors of a peer, so a pod's label with this prefix replaces that of the namespace.
	ciliumLabels = "io.cilium."
)

// noTenants are namespaces that a NetworkPolicy may name, because no tenant is there.
var noTenants = []string{"kube-system", estate.EdgeNamespace}

// networkPolicyGuard keeps apart the tenants that the file does not list. Cilium's policy cannot.
func networkPolicyGuard(e *estate.Estate) guard {
	near := func(direction, peers string) string {
		return fmt.Sprintf(`object.spec.?%s.orValue([]).all(rule, has(rule.%s) && rule.%[2]s.all(peer, !has(peer.namespaceSelector) ||
			peer.namespaceSelector.?matchLabels[?%q].orValue('') in [request.namespace] + %s &&
			peer.?podSelector.?matchLabels.orValue({}).all(key, !key.startsWith(%q))))`, direction, peers, nameLabel, list(noTenants...), ciliumLabels)
	}
	return guard{name: prefix + "-network-policies", resources: []admission.NamedRuleWithOperations{writes("networking.k8s.io", "networkpolicies")},
		only: `!(request.namespace in ` + list(e.Tenants.Names()...) + `) && (oldObject == null || object.spec != oldObject.spec)`,
		checks: []check{{near("ingress", "from") + " && " + near("egress", "to"),
			"this would open a way between tenants; give each rule a podSelector without a namespaceSelector, or list the namespace in tenants.namespaces"}}}
}

// anywhere are the ranges for which Cilium needs no identity.
var anywhere = []string{"0.0.0.0/0", "::/0"}

// rangeGuard protects the other tenants. Each range of any policy becomes an identity, and takes entries in the
// policy maps of all tenants' pods.
func rangeGuard() guard {
	none := func(direction, peers string) string {
		return fmt.Sprintf(`object.spec.?%s.orValue([]).all(rule, rule.?%s.orValue([]).all(peer,
			!has(peer.ipBlock) || peer.ipBlock.cidr in %s && peer.ipBlock.?except.orValue([]).size() == 0))`, direction, peers, list(anywhere...))
	}
	return guard{name: prefix + "-ranges", resources: []admission.NamedRuleWithOperations{writes("networking.k8s.io", "networkpolicies")},
		only: `oldObject == null || object.spec != oldObject.spec`,
		checks: []check{{none("ingress", "from") + " && " + none("egress", "to"),
			"a range opens nothing for a tenant, and fills Cilium's tables for all; remove the ipBlock, and name the range in tenants.allow"}}}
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
			return s != nil && (s.MatchLabels[nameLabel] != p.Namespace && !slices.Contains(noTenants, s.MatchLabels[nameLabel]) || namesCilium(peer.PodSelector))
		})
	}
	return !slices.Contains(e.Tenants.Names(), p.Namespace) &&
		(slices.ContainsFunc(p.Spec.Ingress, func(r networking.NetworkPolicyIngressRule) bool { return wide(r.From) }) ||
			slices.ContainsFunc(p.Spec.Egress, func(r networking.NetworkPolicyEgressRule) bool { return wide(r.To) }))
}

func namesCilium(s *metav1.LabelSelector) bool {
	return s != nil && slices.ContainsFunc(slices.Collect(maps.Keys(s.MatchLabels)), func(key string) bool { return strings.HasPrefix(key, ciliumLabels) })
}

func hasLabel(object string) string {
	return fmt.Sprintf("%s.metadata.?labels[?%q].hasValue()", object, estate.TenantLabel)
}

// namespaceWrites has the subresources, because labels can change with them.
func namespaceWrites() []admission.NamedRuleWithOperations {
	rule := writes("", "namespaces", "namespaces/status", "namespaces/finalize")
	rule.Scope = new(admission.AllScopes)
	return []admission.NamedRuleWithOperations{rule}
}

func namespaceGuard() guard {
	const admin = `authorizer.group('admissionregistration.k8s.io').resource('validatingadmissionpolicybindings').check('delete').allowed()`
	return guard{name: prefix + "-namespaces", resources: namespaceWrites(), itself: true, checks: []check{
		{hasLabel("object") + " || " + admin, "the label " + estate.TenantLabel + " confines this namespace; only an admin of the cluster removes it"},
		{fmt.Sprintf("!%s || !(object.metadata.name in %s) && !object.metadata.name.startsWith(%q)", hasLabel("object"), list(estate.SystemNamespaces...), estate.SystemPrefix),
			"the programs of this namespace do not work in a sandbox; give the tenant another namespace"},
		{noAnnotation("object", "oldObject", ciliumAnnotations), "a tenant does not configure Cilium; remove its annotations"},
	}}
}

func unlistedWarning(e *estate.Estate) guard {
	return guard{name: prefix + "-unlisted", resources: namespaceWrites(), itself: true, warns: true,
		only: "oldObject == null || !" + hasLabel("oldObject"),
		checks: []check{{"object.metadata.name in " + list(e.Tenants.Names()...),
			"the pods of this tenant do not reach each other yet; list it in tenants.namespaces, or give it a NetworkPolicy with the spec " +
				"{podSelector: {}, ingress: [{from: [{podSelector: {}}]}], egress: [{to: [{podSelector: {}}]}]}"}}}
}
