package tenant

import (
	"strings"

	rbac "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
)

// roleOf returns the name of a listed tenant's ClusterRole. The empty name stands for all other tenants.
func roleOf(namespace string) string { return strings.TrimSuffix(SharedRole+":"+namespace, ":") }

const (
	readVerbs = "get list watch"
	allVerbs  = readVerbs + " create update patch delete deletecollection"
)

// fixedRights are what every tenant may do in its namespace. They cover what Kubernetes's role admin has with bastide's
// own add-ons, because a tenant can create or bind a role only if it holds all of that role's rights. So they include
// kinds that admission refuses, such as cert-manager's, and the group extensions, which old charts still name.
var fixedRights = []struct{ group, manage, read string }{
	{"", `configmaps events persistentvolumeclaims pods pods/attach pods/exec pods/portforward pods/proxy
		replicationcontrollers replicationcontrollers/scale secrets serviceaccounts services services/proxy`,
		`bindings endpoints limitranges namespaces namespaces/status persistentvolumeclaims/status pods/log pods/status
		replicationcontrollers/status resourcequotas resourcequotas/status services/status`},
	{"acme.cert-manager.io", "challenges orders", ""},
	{"apps", `daemonsets deployments deployments/rollback deployments/scale replicasets replicasets/scale statefulsets
		statefulsets/scale`,
		"controllerrevisions daemonsets/status deployments/status replicasets/status statefulsets/status"},
	{"autoscaling", "horizontalpodautoscalers", "horizontalpodautoscalers/status"},
	{"batch", "cronjobs jobs", "cronjobs/status jobs/status"},
	{"cert-manager.io", "certificaterequests certificates issuers", ""},
	{"coordination.k8s.io", "leases", ""},
	{"discovery.k8s.io", "", "endpointslices"},
	{"events.k8s.io", "events", ""},
	{"extensions", "*", ""},              // no cluster serves it, and a custom kind needs a group with a dot
	{"metrics.k8s.io", "", "nodes pods"}, // a RoleBinding opens no nodes, because they are in no namespace
	{"networking.k8s.io", "ingresses networkpolicies", "ingresses/status"},
	{"policy", "poddisruptionbudgets", "poddisruptionbudgets/status"},
	{rbac.GroupName, "rolebindings roles", ""},
	{"resource.k8s.io", "resourceclaims resourceclaimtemplates", "resourceclaims/status"},
}

// memberRole has the rights of those who work in a tenant's namespace. No chart can extend it. It is a ClusterRole,
// because a tenant could take the name of a Role first.
func memberRole(e *estate.Estate, namespace string) rbac.ClusterRole {
	role := rbac.ClusterRole{
		TypeMeta:   metav1.TypeMeta{APIVersion: rbac.SchemeGroupVersion.String(), Kind: "ClusterRole"},
		ObjectMeta: metav1.ObjectMeta{Name: roleOf(namespace)},
	}
	allow := func(verbs, group, resources string) {
		if resources != "" {
			role.Rules = append(role.Rules, rbac.PolicyRule{
				Verbs: strings.Fields(verbs), APIGroups: []string{group}, Resources: strings.Fields(resources),
			})
		}
	}
	for _, r := range fixedRights {
		allow(allVerbs, r.group, r.manage)
		allow(readVerbs, r.group, r.read)
	}
	allow("create", "", "pods/eviction serviceaccounts/token")
	allow("update", "cert-manager.io", "certificates/status") // a renewal needs a request, which admission refuses
	allow("impersonate", "", "serviceaccounts")
	allow("create", "authorization.k8s.io", "localsubjectaccessreviews")
	if e.Edge.Serves() {
		allow(allVerbs, gatewayGroup, "httproutes")
	}
	for _, kind := range AddedKinds(e, namespace) {
		plural, group, _ := strings.Cut(kind, ".")
		allow(allVerbs, group, plural)
	}
	return role
}
