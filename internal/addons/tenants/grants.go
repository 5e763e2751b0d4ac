package tenants

import (
	"context"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"

	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// ObserveGrants names the groups and people that the add-on tenants lets into a namespace. If the cluster's
// bindings cannot be read, it names all rather than none.
func ObserveGrants(ctx context.Context, api *kube.Client, e *estate.Estate, stakes map[string]plan.Stake) {
	hasGroups := func(t estate.Tenant) bool { return len(t.Groups)+len(t.People) > 0 }
	var have Bound
	if e.Tenants != nil && slices.ContainsFunc(e.Tenants.Namespaces, hasGroups) {
		have.members, _ = ListMemberBindings(ctx, api)
	}
	if len(tenant.Provisioners(e)) > 0 {
		have.provisioners, _ = boundProvisioners(ctx, api)
	}
	AddGrants(e, have, stakes)
}

// Bound are those who have their rights already.
type Bound struct {
	members      []rbacv1.RoleBinding
	provisioners []rbacv1.Subject
}

// AddGrants tells the summary of the plan which groups of the file some bindings lack. A person is bound by
// a group of their own.
func AddGrants(e *estate.Estate, have Bound, stakes map[string]plan.Stake) {
	if e.Tenants == nil {
		return
	}
	var grants []string
	for _, t := range e.Tenants.Namespaces {
		grant := func(group, whom string) {
			subject := rbacv1.Subject{APIGroup: rbacv1.GroupName, Kind: rbacv1.GroupKind, Name: group}
			binds := func(b rbacv1.RoleBinding) bool { return b.Namespace == t.Name && slices.Contains(b.Subjects, subject) }
			if !slices.ContainsFunc(have.members, binds) {
				grants = append(grants, "the rights of the tenant "+t.Name+" to "+whom)
			}
		}
		for _, group := range t.Groups {
			grant(group, "the group "+group)
		}
		for _, p := range e.People {
			if slices.Contains(t.People, p.Name) {
				grant(p.Group(), p.Name)
			}
		}
	}
	for _, account := range tenant.Provisioners(e) {
		if !slices.Contains(have.provisioners, account) {
			grants = append(grants, "the right to create and enter tenants to "+account.Namespace+"/"+account.Name)
		}
	}
	step := blueprint.ID(blueprint.KindAddOn, estate.TenantsName)
	stake := stakes[step]
	stake.Grant = strings.Join(grants, "; ")
	stakes[step] = stake
}
