package tenants

import (
	"context"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

// extendedRoles are the roles of Kubernetes to which an add-on is about to add rights.
func (c Change) extendedRoles() (roles []string) {
	nested := []string{"view", "edit", "admin"} // each includes those before it
	for _, o := range c.Objects {
		if o.GetKind() != "ClusterRole" || !o.Changes {
			continue
		}
		for j, role := range nested {
			if o.GetLabels()[rbacv1.GroupName+"/aggregate-to-"+role] == "true" {
				roles = append(roles, nested[j:]...)
			}
		}
	}
	return roles
}

// extendedRoleWarnings names the tenants' bindings that gain rights from an add-on. Admission stops only their writes.
func (c Change) extendedRoleWarnings(ctx context.Context, api *kube.Client, e *estate.Estate) []string {
	roles := c.extendedRoles()
	if c.AddOn == estate.TenantsName || len(roles) == 0 {
		return nil
	}
	var bindings []rbacv1.RoleBinding
	namespaces, err := List(ctx, api)
	if err == nil {
		bindings, err = api.List[rbacv1.RoleBinding](ctx)
	}
	if err != nil {
		return []string{"could not find out whether tenants gain rights from the add-on " + c.AddOn + ": " + kube.Why(err)}
	}
	var names []string
	for _, b := range bindings {
		gains := b.RoleRef.Kind == "ClusterRole" && slices.Contains(roles, b.RoleRef.Name)
		if gains && slices.Contains(namespaces, b.Namespace) {
			names = append(names, b.Namespace+"/"+b.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{"the add-on " + c.AddOn + " extends the roles of the tenants' RoleBindings " +
		strings.Join(names, ", ") + ", which may then let them read or delete its kinds in their namespaces; " +
		"ask those tenants to bind a Role of their own"}
}
