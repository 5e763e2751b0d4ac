package tenant

import (
	"fmt"
	"hash/crc32"
	"strings"

	admission "k8s.io/api/admissionregistration/v1"
	rbac "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
)

// RBAC cannot select namespaces by label. So a provisioner's role covers all of them, and a policy limits it to those
// of customers. Without that policy, a provisioner could bind itself in kube-system.
const (
	ProvisionerPolicy = prefix + "-provisioners"
	ProvisionerRole   = "bastide:provisioner" // and its binding
)

// Provisioners returns the ServiceAccounts of tenants.provisioners.
func Provisioners(e *estate.Estate) (accounts []rbac.Subject) {
	if e.Tenants == nil {
		return nil
	}
	for _, account := range e.Tenants.Provisioners {
		namespace, name, _ := strings.Cut(account, "/")
		accounts = append(accounts, rbac.Subject{Kind: rbac.ServiceAccountKind, Namespace: namespace, Name: name})
	}
	return accounts
}

// Username is the name under which a ServiceAccount sends its requests.
func Username(account rbac.Subject) string {
	return "system:serviceaccount:" + account.Namespace + ":" + account.Name
}

// ProvisionerProbe returns the name of a ConfigMap that the policy refuses. It changes with the provisioners and the
// names that they cannot take, so an earlier version of the policy does not pass for this one.
func ProvisionerProbe(e *estate.Estate) string {
	names := list(e.Tenants.Provisioners...) + list(estate.MentionedNamespaces(e)...)
	return fmt.Sprintf("%s-%08x", ProvisionerPolicy, crc32.ChecksumIEEE([]byte(names)))
}

// provisionerObjects ends with the binding, so that it is deleted first.
func provisionerObjects(e *estate.Estate) []any {
	if len(e.Tenants.Provisioners) == 0 {
		return nil
	}
	const verbs = readVerbs + " create update patch delete"
	rule := func(verbs, group, resources string, names ...string) rbac.PolicyRule {
		return rbac.PolicyRule{Verbs: strings.Fields(verbs), APIGroups: []string{group},
			Resources: strings.Fields(resources), ResourceNames: names}
	}
	limit := provisionerGuard(e)
	return []any{limit.policy(), limit.binding(),
		rbac.ClusterRole{
			TypeMeta:   metav1.TypeMeta{APIVersion: rbac.SchemeGroupVersion.String(), Kind: "ClusterRole"},
			ObjectMeta: metav1.ObjectMeta{Name: ProvisionerRole},
			Rules: []rbac.PolicyRule{
				rule(verbs, "", "limitranges namespaces resourcequotas"),
				rule(verbs, "networking.k8s.io", "networkpolicies"),
				rule(verbs, rbac.GroupName, "rolebindings"),
				rule("bind", rbac.GroupName, "clusterroles", SharedRole),
			},
		},
		rbac.ClusterRoleBinding{
			TypeMeta:   metav1.TypeMeta{APIVersion: rbac.SchemeGroupVersion.String(), Kind: "ClusterRoleBinding"},
			ObjectMeta: metav1.ObjectMeta{Name: ProvisionerRole},
			RoleRef:    rbac.RoleRef{APIGroup: rbac.GroupName, Kind: "ClusterRole", Name: ProvisionerRole},
			Subjects:   Provisioners(e),
		},
	}
}

func provisionerGuard(e *estate.Estate) guard {
	var users []string
	for _, account := range Provisioners(e) {
		users = append(users, Username(account))
	}

	rules := append(namespaceWrites(), writes("", "limitranges", "resourcequotas"),
		writes("networking.k8s.io", "networkpolicies"), writes(rbac.GroupName, "rolebindings", "roles"))
	for i := range rules {
		rules[i].Operations = append(rules[i].Operations, admission.Delete)
	}
	probe := writes("", "configmaps")
	probe.ResourceNames = []string{ProvisionerProbe(e)}

	const isProbe = "request.kind.kind == 'ConfigMap'"
	return guard{
		name:       ProvisionerPolicy,
		resources:  append(rules, probe),
		everywhere: true,
		only:       isProbe + " || request.userInfo.username in " + list(users...),
		variables: []admission.Variable{
			variable("space", `request.kind.kind != 'Namespace' ? dyn(namespaceObject) :
				oldObject != null ? dyn(oldObject) : dyn(object)`),
			variable("name", "variables.space.metadata.name"),
		},
		checks: []check{
			{"!(" + isProbe + ") && " + hasLabel("variables.space"),
				"a provisioner works only in namespaces that were created with the label " + estate.TenantLabel},
			{fmt.Sprintf("!(variables.name in %s) && !variables.name.startsWith(%q)",
				list(estate.MentionedNamespaces(e)...), estate.OwnPrefix),
				"the estate's file keeps this name for itself; give the tenant another one"},
			{"!variables.space.metadata.?annotations[?'bastide/managed'].hasValue() || oldObject == null && " +
				"request.kind.kind == 'Namespace'", "bastide manages this namespace, as its annotation bastide/managed says"},
			keepsOwnKeys(),
			// RBAC would let it hand on its own rights, to somebody whom this policy does not know.
			{fmt.Sprintf(`object == null || request.kind.kind != 'Role' && (request.kind.kind != 'RoleBinding' ||
				dyn(object).roleRef.kind == 'ClusterRole' && dyn(object).roleRef.name == %q)`, SharedRole),
				"a provisioner gives only the ClusterRole " + SharedRole + "; write other roles as a ServiceAccount of the tenant"},
			{"object == null || request.kind.kind != 'RoleBinding' || dyn(object).?subjects.orValue([]).all(s, " +
				mayBeMember(e) + " || oldObject != null && s in dyn(oldObject).?subjects.orValue([]))",
				"a provisioner binds only itself, the tenant's own ServiceAccounts, and " + bindableGroups(e)},
		},
	}
}

// keepsOwnKeys protects the marks by which up knows what an admin has handed to it.
func keepsOwnKeys() check {
	keeps := func(field string) string {
		return fmt.Sprintf(`object.metadata.?%s.orValue({}).all(key, !key.startsWith('bastide/') || key == %q ||
			oldObject != null && object.metadata.?%[1]s[?key] == oldObject.metadata.?%[1]s[?key])`, field, estate.TenantLabel)
	}
	return check{"object == null || " + keeps("labels") + " && " + keeps("annotations"),
		"only bastide sets labels and annotations that begin with bastide/; remove them"}
}

func bindableGroups(e *estate.Estate) string {
	if oidc := e.Kubernetes.OIDC; oidc != nil {
		return "groups that begin with " + oidc.Prefix
	}
	return "no group, because the estate's file has no kubernetes.oidc"
}

// mayBeMember is an expression that says that a provisioner may bind the subject s.
func mayBeMember(e *estate.Estate) string {
	may := `s.kind == 'ServiceAccount' && (s.?namespace.orValue('') in ['', request.namespace] ||
		'system:serviceaccount:' + s.namespace + ':' + s.name == request.userInfo.username)`
	if oidc := e.Kubernetes.OIDC; oidc != nil {
		may += fmt.Sprintf(" || s.kind == 'Group' && s.name.startsWith(%q)", oidc.Prefix)
	}
	return may
}
