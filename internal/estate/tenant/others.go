package tenant

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	admission "k8s.io/api/admissionregistration/v1"

	"bastide/internal/estate"
)

// otherGuards returns the guards that every estate with tenants has, apart from podGuard and memberGuards.
func otherGuards(e *estate.Estate) []guard {
	return []guard{priorityGuard(e), deletionGuard(), serviceGuard(e), claimGuard(), kindGuard(e.Edge),
		managedGuard(), nodeGuard(),
		networkPolicyGuard(e), rangeGuard(), uselessPolicyWarning(e), namespaceGuard()}
}

// serviceGuard limits a tenant to Services of the type ClusterIP, without an external or reserved address and
// without Cilium's annotations.
func serviceGuard(e *estate.Estate) guard {
	const same = "oldObject != null && object.spec == oldObject.spec || "
	g := guard{name: prefix + "-services", resources: []admission.NamedRuleWithOperations{writes("", "services")},
		checks: []check{
			{same + `object.spec.type != 'ExternalName'`,
				"the edge's proxy would call that name for a tenant; use a Service with a selector"},
			{same + `object.spec.type == 'ClusterIP' && !has(object.spec.externalIPs)`,
				"a tenant gets no node port, load balancer or external address; write type: ClusterIP without externalIPs, " +
					"and name the Service in edge.hosts"},
			{`oldObject != null && object.spec.?clusterIP == oldObject.spec.?clusterIP || !(` +
				hasReservedAddress(e.Network.Services.Prefix) + `)`,
				"that address is kept for the cluster's own Services, such as DNS; remove clusterIP and clusterIPs, " +
					"or write clusterIP: None"},
			{noAnnotation("object", "oldObject", ciliumAnnotations),
				"a tenant does not configure Cilium; remove its annotations"},
		}}
	if e.Edge.ServesIngresses() {
		g.checks = append(g.checks, check{noAnnotation("object", "oldObject", "^traefik[.]ingress[.]kubernetes[.]io/"),
			"an annotation of Traefik could lead the edge's proxy to any address; remove it"})
	}
	return g
}

// hasReservedAddress returns a CEL expression that holds for a Service whose address is in the low band of the
// range. Kubernetes keeps that band for fixed addresses; it is a sixteenth of the range, but from 16 to 256
// addresses. Admission runs after the allocation, so it cannot tell whether the user chose the address. But
// Kubernetes allocates from this band last. The range's first address is exempt, because a dry run gets it.
func hasReservedAddress(services netip.Prefix) string {
	if !services.Addr().Is4() {
		return "false"
	}
	size := min(max(1<<(32-services.Bits())/16, 16), 256)
	network := services.Masked().Addr().String()
	start := network[:strings.LastIndex(network, ".")+1]
	return fmt.Sprintf(`object.spec.?clusterIP.orValue('').startsWith(%s) && object.spec.clusterIP != %s &&
		int(object.spec.clusterIP.split('.')[3]) < %d`, strconv.Quote(start), strconv.Quote(network), size)
}

// claimGuard keeps a tenant's claims from taking the volumes and data of others. Kubernetes gives a claim with the
// annotation bind-completed any free volume that it names, whatever its class. An admin may choose a volume for a
// tenant, for example to restore it.
func claimGuard() guard {
	const bound = `.metadata.?annotations[?'pv.kubernetes.io/bind-completed'].hasValue()`
	const mayBind = ` || authorizer.group('').resource('persistentvolumes').check('update').allowed()`
	const protected = `.metadata.?finalizers.orValue([]).exists(f, f == 'kubernetes.io/pvc-protection')`
	const sameVolume = `object.spec.?volumeName == oldObject.spec.?volumeName`
	return guard{
		name:      prefix + "-claims",
		resources: []admission.NamedRuleWithOperations{writes("", "persistentvolumeclaims", "persistentvolumeclaims/status")},
		checks: []check{
			{`!object` + bound + ` || oldObject != null && oldObject` + bound + ` && ` + sameVolume + mayBind,
				"only Kubernetes binds a claim; remove the annotation pv.kubernetes.io/bind-completed"},
			{`(oldObject != null ? ` + sameVolume + ` : !has(object.spec.volumeName) &&
				!object.spec.?selector.?matchLabels.hasValue() && !object.spec.?selector.?matchExpressions.hasValue())` + mayBind,
				"a free volume may hold the data of others, so a tenant does not choose one; " +
					"remove volumeName and selector, and let an admin reserve the volume with its claimRef"},
			{`oldObject != null || object.spec.?dataSourceRef[?'namespace'].orValue('') in ['', request.namespace]`,
				"a tenant copies only its own volumes and snapshots; remove namespace from dataSourceRef"},
			{`oldObject == null || !oldObject` + protected + ` || object` + protected + ` || ` + mayEverywhere("update"),
				"without its finalizer, a claim leaves the quota while its volume is in use; " +
					"delete the pods that use it, and Kubernetes removes the finalizer"},
		},
	}
}

// endpointWriters are the controllers that write the addresses of a Service's pods.
var endpointWriters = []string{"system:kube-controller-manager",
	"system:serviceaccount:kube-system:endpoint-controller",
	"system:serviceaccount:kube-system:endpointslice-controller",
	"system:serviceaccount:kube-system:endpointslicemirroring-controller"}

// kindGuard refuses the kinds of objects that a tenant must not write at all. The metadata of an existing object
// may still change, because otherwise nobody could remove its finalizers.
func kindGuard(g estate.Edge) guard {
	const resource, group, user = "request.resource.resource", "request.resource.group", "request.userInfo.username"
	same := "oldObject != null"
	for _, field := range []string{"spec", "specs", "status", "subsets", "endpoints", "ports"} {
		same += fmt.Sprintf(" && dyn(object).?%s == dyn(oldObject).?%[1]s", field)
	}
	if g.ServesIngresses() {
		same += " && object." + ingressClassAnnotation + " == oldObject." + ingressClassAnnotation
	}
	return guard{
		name: prefix + "-kinds",
		resources: []admission.NamedRuleWithOperations{
			writes("", "endpoints", "pods/ephemeralcontainers"), writes("discovery.k8s.io", "endpointslices"),
			writes("apps", "daemonsets"),
			writes("networking.k8s.io", "ingresses"),
			writes("cilium.io", "*"), writes("cert-manager.io", "*"), writes("acme.cert-manager.io", "*"),
			writes("gateway.networking.k8s.io", "gateways", "listenersets", "backendtlspolicies"),
			writes("gateway.networking.x-k8s.io", "xlistenersets"),
		},
		only: "!(" + same + ")",
		checks: []check{
			{resource + ` != 'pods'`,
				"a tenant's pod gets no ephemeral container; debug a copy with kubectl debug --copy-to and --profile baseline"},
			{resource + ` != 'daemonsets'`, "a tenant does not choose nodes; use a Deployment"},
			ingressCheck(g),
			{`!(` + resource + ` in ['endpoints', 'endpointslices']) || ` + user + ` in ` + list(endpointWriters...),
				"the edge's proxy would call these addresses for a tenant; give the Service a selector"},
			{group + ` != 'cilium.io' || ` + resource + ` == 'ciliumendpoints' && ` + user +
				`.startsWith('system:serviceaccount:kube-system:')`,
				"a tenant does not configure Cilium; open ways with tenants.allow in the estate's file"},
			{`!` + group + `.endsWith('cert-manager.io')`,
				"cert-manager would call any address for a tenant, and order certificates for others' hosts; " +
					"name the host in edge.hosts"},
			{resource + ` != 'backendtlspolicies'`,
				"the edge's proxy would read any file that its certificate names; serve plain HTTP to the edge"},
			{`!` + group + `.startsWith('gateway.networking.')`,
				"a tenant gets no listener of its own; name the host in edge.hosts, and write an HTTPRoute"},
		},
	}
}

// clusterAdmin holds for a user who could remove the policies anyway.
const clusterAdmin = `authorizer.group('admissionregistration.k8s.io').resource('validatingadmissionpolicybindings').check('delete').allowed()`

// managedGuard protects what up writes into a tenant's namespace. A change would make the estate differ from its file,
// and maintain upgrades no such estate. The controllers in kube-system pass, because they empty a deleted namespace.
func managedGuard() guard {
	rules := []admission.NamedRuleWithOperations{writes("", "limitranges", "resourcequotas", "resourcequotas/status"),
		writes("gateway.networking.k8s.io", "httproutes"), writes("rbac.authorization.k8s.io", "rolebindings", "roles")}
	for i := range rules {
		rules[i].Operations = []admission.OperationType{admission.Update, admission.Delete}
	}
	return guard{
		name:      prefix + "-managed",
		resources: rules,
		only:      `oldObject.metadata.?managedFields.orValue([]).exists(f, f.?manager.orValue('') == 'bastide')`,
		checks:    []check{onlyAdmins},
	}
}

var onlyAdmins = check{`request.userInfo.username == 'system:kube-controller-manager' ||
	request.userInfo.username.startsWith('system:serviceaccount:kube-system:') || ` + clusterAdmin,
	"bastide writes this object from the estate's file; ask an admin to change the file, " +
		"or create an object with another name"}

// loginGuards protect the Secrets of database users. They go by name, so that no tenant can take the place of one.
func loginGuards(e *estate.Estate) []guard {
	var secrets []string
	for _, u := range e.Logins() {
		for _, namespace := range u.Namespaces {
			secrets = append(secrets, namespace+"/"+u.SecretName())
		}
	}
	if len(secrets) == 0 {
		return nil
	}

	rule := writes("", "secrets")
	rule.Operations = append(rule.Operations, admission.Delete)
	return []guard{{name: prefix + "-logins", resources: []admission.NamedRuleWithOperations{rule},
		only: `request.namespace + '/' + (request.operation == 'DELETE' ? oldObject : object).metadata.name in ` +
			list(secrets...),
		checks: []check{onlyAdmins}}}
}

// nodeGuard keeps a user who has rights only in the namespace from binding a pod to a node, and from changing a
// pod's address or annotations through its status. The address matters because it becomes an endpoint of the pod's
// Services.
func nodeGuard() guard {
	everywhere := func(verb, subresource string) string {
		return fmt.Sprintf("authorizer.group('').resource('pods').subresource(%q).check(%q).allowed()", subresource, verb)
	}
	return guard{name: prefix + "-nodes",
		resources: []admission.NamedRuleWithOperations{writes("", "bindings", "pods/binding", "pods/status")},
		only:      `!('system:nodes' in request.userInfo.groups)`,
		checks: []check{
			{`request.kind.kind != 'Binding' || ` + everywhere("create", "binding"),
				"only the scheduler chooses the node of a tenant's pod"},
			{`request.kind.kind == 'Binding' || dyn(object).?status.?podIPs == dyn(oldObject).?status.?podIPs &&
				object.metadata.?annotations == oldObject.metadata.?annotations || ` + everywhere("patch", "status"),
				"only the kubelet reports the address of a tenant's pod, and no annotation changes with its status"},
		}}
}

func hasLabel(object string) string {
	return fmt.Sprintf("%s.metadata.?labels[?%q].hasValue()", object, estate.TenantLabel)
}

// namespaceWrites matches writes to namespaces. It includes their subresources, because a write to those can change
// labels too.
func namespaceWrites() []admission.NamedRuleWithOperations {
	rule := writes("", "namespaces", "namespaces/status", "namespaces/finalize")
	rule.Scope = new(admission.AllScopes)
	return []admission.NamedRuleWithOperations{rule}
}

// namespaceGuard lets only an admin of the cluster remove the tenant label. It also refuses that label on system
// namespaces, and Cilium's annotations on a tenant's namespace.
func namespaceGuard() guard {
	return guard{name: prefix + "-namespaces", resources: namespaceWrites(), labelOnObject: true, checks: []check{
		{hasLabel("object") + " || " + clusterAdmin,
			"the label " + estate.TenantLabel + " confines this namespace; only an admin of the cluster removes it"},
		{fmt.Sprintf("!%s || !(object.metadata.name in %s) && !object.metadata.name.startsWith(%q)", hasLabel("object"),
			list(estate.SystemNamespaces...), estate.SystemPrefix),
			"the programs of this namespace do not work in a sandbox; give the tenant another namespace"},
		{noAnnotation("object", "oldObject", ciliumAnnotations),
			"a tenant does not configure Cilium; remove its annotations"},
	}}
}
