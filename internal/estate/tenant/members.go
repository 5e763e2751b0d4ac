package tenant

import (
	"fmt"
	"slices"

	admission "k8s.io/api/admissionregistration/v1"
	rbac "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
)

// BindingsPolicy is the name of the policy that keeps those who work in a namespace from giving rights to others.
const BindingsPolicy = prefix + "-bindings"

// MembersName is the name of the RoleBinding of those who work in a tenant's namespace. Earlier versions bound them to
// Kubernetes's role admin under OwnName, and the role of a binding cannot change.
const MembersName = "bastide-members"

// memberSubjects returns the groups that work in a tenant's namespace. As in all of bastide's bindings, a person is
// bound by their personal group, so that the certificate of an earlier person of the same name gets no rights.
func memberSubjects(e *estate.Estate, t estate.Tenant) []rbac.Subject {
	groups := slices.Clone(t.Groups)
	for _, p := range e.People {
		if slices.Contains(t.People, p.Name) {
			groups = append(groups, p.Group())
		}
	}
	slices.Sort(groups)
	var out []rbac.Subject
	for _, group := range groups {
		out = append(out, rbac.Subject{APIGroup: rbac.GroupName, Kind: rbac.GroupKind, Name: group})
	}
	return out
}

// IsMember says whether the file lets a subject work in a namespace.
func IsMember(e *estate.Estate, namespace string, subject rbac.Subject) bool {
	return e.Tenants != nil && slices.ContainsFunc(e.Tenants.Namespaces, func(t estate.Tenant) bool {
		return t.Name == namespace && slices.Contains(memberSubjects(e, t), subject)
	})
}

func memberBinding(namespace, role string, subjects []rbac.Subject) rbac.RoleBinding {
	return rbac.RoleBinding{
		TypeMeta:   metav1.TypeMeta{APIVersion: rbac.SchemeGroupVersion.String(), Kind: "RoleBinding"},
		ObjectMeta: metav1.ObjectMeta{Name: MembersName, Namespace: namespace},
		RoleRef:    rbac.RoleRef{APIGroup: rbac.GroupName, Kind: "ClusterRole", Name: role},
		Subjects:   subjects,
	}
}

// mayEverywhere holds if the user may do something with the request's resource in all namespaces. That is true of
// admins and of the cluster's controllers, and of no tenant.
func mayEverywhere(verb string) string {
	return fmt.Sprintf("authorizer.group(request.resource.group).resource(request.resource.resource).check(%q).allowed()",
		verb)
}

func memberGuards(e *estate.Estate) []guard {
	out := []guard{bindingGuard(), customKindsGuard(e)}
	if e.Edge.Serves() {
		out = append(out, routeGuard(e.Edge))
	}
	if len(e.Edge.Wildcards()) > 0 {
		out = append(out, subdomainGuard(e.Edge))
	}
	return out
}

// bindingGuard keeps a member from giving rights to users or groups, themselves included. Such rights would remain
// after the person is removed from the estate's file.
func bindingGuard() guard {
	const own = "s.kind == 'ServiceAccount' && s.?namespace.orValue('') in ['', request.namespace]"
	const before = "oldObject != null && s in oldObject.?subjects.orValue([])"
	return guard{
		name:      BindingsPolicy,
		resources: []admission.NamedRuleWithOperations{writes(rbac.GroupName, "rolebindings")},
		checks: []check{{
			"object.?subjects.orValue([]).all(s, " + own + " || " + before + ") || " + mayEverywhere("create"),
			"a tenant gives rights only to the ServiceAccounts of its namespace; " +
				"the owner of the cluster names people and groups in tenants.namespaces",
		}, {
			fmt.Sprintf("oldObject != null || !(object.metadata.name in %s) || %s",
				list(MembersName, OwnName), mayEverywhere("create")),
			"bastide keeps this name for the people of the estate's file; choose another one",
		}},
	}
}
