// Package tenants puts the rules for tenants in force in the right order, and finds what they would miss or take away.
// The objects themselves come from estate/tenant.
package tenants

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
)

// List names the namespaces with the label of tenants.
func List(ctx context.Context, api *kube.Client) ([]string, error) {
	all, err := listNamespaces(ctx, api)
	var out []string
	for _, n := range all {
		out = append(out, n.Name)
	}
	return out, err
}

func listNamespaces(ctx context.Context, api *kube.Client) ([]core.Namespace, error) {
	return api.List[core.Namespace](ctx, kube.WithLabels(estate.TenantLabel))
}

// Namespaces lists the namespaces of tenants, if the file has that section.
func Namespaces(ctx context.Context, api *kube.Client, e *estate.Estate) ([]core.Namespace, error) {
	if e.Tenants == nil {
		return nil, nil
	}
	return listNamespaces(ctx, api)
}

// listPods lists the pods of some namespaces that have not ended.
func listPods(ctx context.Context, api *kube.Client, namespaces []string) ([]core.Pod, error) {
	all, err := api.List[core.Pod](ctx, kube.WithFields("status.phase!=Succeeded,status.phase!=Failed"))
	return slices.DeleteFunc(all, func(p core.Pod) bool { return !slices.Contains(namespaces, p.Namespace) }), err
}

// podPolicy is the policy that keeps tenants in the sandbox.
var podPolicy = object.Ref{APIVersion: "admissionregistration.k8s.io/v1", Kind: "ValidatingAdmissionPolicy",
	Name: tenant.PodPolicy}

// LeavingWarnings warns of the tenants that still have pods, if the policies that confine them are among the
// objects that leave.
func LeavingWarnings(ctx context.Context, api *kube.Client, leaving []object.Ref) ([]string, error) {
	if !slices.Contains(leaving, podPolicy) {
		return nil, nil
	}
	namespaces, err := List(ctx, api)
	if err != nil {
		return nil, err
	}
	pods, err := listPods(ctx, api, namespaces)
	if err != nil || len(pods) == 0 {
		return nil, err
	}
	counts := map[string]int{}
	for _, p := range pods {
		counts[p.Namespace]++
	}
	var names []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		names = append(names, fmt.Sprintf("%s (%d)", name, counts[name]))
	}
	return []string{"tenants still have pods: " + strings.Join(names,
		", ") + "; these then reach everything, and new ones start outside the sandbox; " +
		"delete those namespaces first, or keep tenants in the file"}, nil
}

// MemberBindings are the names of the RoleBinding of a tenant's members. The second is that of earlier versions.
var MemberBindings = []string{tenant.MembersName, tenant.OwnName}

// ListMemberBindings returns those RoleBindings of all namespaces.
func ListMemberBindings(ctx context.Context, api *kube.Client) (all []rbacv1.RoleBinding, err error) {
	for _, name := range MemberBindings {
		named, failed := api.List[rbacv1.RoleBinding](ctx, kube.WithFields("metadata.name="+name))
		all = append(all, named...)
		err = errors.Join(err, failed)
	}
	return all, err
}

// Change is an add-on whose objects have been compared with the cluster.
type Change struct {
	AddOn   string
	Objects []Compared
}

// Compared is an object of the file. It changes if it is missing or differs.
type Compared struct {
	*kube.Object
	Exists, Changes bool
}

// Warnings names what the change does to the tenants that the cluster has.
func (c Change) Warnings(ctx context.Context, api *kube.Client, e *estate.Estate) []string {
	if e.Tenants == nil {
		return nil
	}
	return slices.Concat(c.strandedPods(ctx, api, e), c.kindWarnings(ctx, api, e), c.extendedRoleWarnings(ctx, api, e))
}
