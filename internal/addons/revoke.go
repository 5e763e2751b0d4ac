package addons

import (
	"context"
	"errors"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/addons/tenants"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
)

// StaleBindings are the rights that the add-ons people and tenants gave, and that the file no longer gives.
// To end them needs only the Kubernetes API, while those add-ons wait for all nodes.
type StaleBindings struct {
	People []string // and groups, as in StaleRight.Holder

	cluster []string             // names of ClusterRoleBindings to delete
	roles   []rbacv1.ClusterRole // with the rules that stay
	tenants []rbacv1.RoleBinding // with the subjects that stay
}

// FindStaleBindings compares the cluster's bindings with the file.
func FindStaleBindings(ctx context.Context, api *kube.Client, e *estate.Estate) (s StaleBindings, err error) {
	all, err := api.List[rbacv1.ClusterRoleBinding](ctx)
	if err != nil {
		return s, err
	}
	trim := func(o runtime.Object) (changed bool) {
		stale, _ := TrimRights(e, o)
		for _, right := range stale {
			s.People = append(s.People, right.Holder)
		}
		return len(stale) > 0
	}
	for _, b := range all {
		if b.Name == tenant.ProvisionerRole { // its add-on has to see the revocation before it changes the policy
			continue
		}
		if trim(&b) {
			s.cluster = append(s.cluster, b.Name)
		} else if GivesRights("clusterroles", b.RoleRef.Name) { // the person stays, and may have lost a group
			var role rbacv1.ClusterRole
			if failed := api.Get(ctx, kube.ClusterRoles.Named(b.RoleRef.Name), &role); !apierrors.IsNotFound(failed) {
				err = errors.Join(err, failed)
			}
			if trim(&role) {
				s.roles = append(s.roles, role)
			}
		}
	}
	members, failed := tenants.ListMemberBindings(ctx, api)
	for _, b := range members {
		if trim(&b) {
			s.tenants = append(s.tenants, b)
		}
	}
	return s, errors.Join(err, failed)
}

// Revoke ends as many of the rights as it can. The next step of each add-on corrects its inventory.
func (s StaleBindings) Revoke(ctx context.Context, api *kube.Client) (err error) {
	for _, name := range s.cluster {
		err = errors.Join(err, api.Delete(ctx, kube.ClusterRoleBindings.Named(name)))
	}
	for _, role := range s.roles {
		change := map[string][]rbacv1.PolicyRule{"rules": role.Rules}
		err = errors.Join(err, api.Patch(ctx, kube.ClusterRoles.Named(role.Name), change))
	}
	for _, b := range s.tenants {
		// The patch names no version of the object, because a tenant could keep changing that.
		change := map[string][]rbacv1.Subject{"subjects": b.Subjects}
		err = errors.Join(err, api.Patch(ctx, kube.RoleBindings.In(b.Namespace).Named(b.Name), change))
	}
	return err
}
