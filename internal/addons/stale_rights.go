package addons

import (
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/addons/object"
	"bastide/internal/addons/tenants"
	"bastide/internal/estate"
	"bastide/internal/estate/rbac"
	"bastide/internal/estate/tenant"
)

// StaleRight is a right that the add-on people or tenants gave, and that the file no longer gives.
type StaleRight struct {
	Holder    string   // a person's name, or "the group NAME"
	Namespace string   // of the tenant in which they worked, if any
	Groups    []string // as which they could act, if any
}

// GivesRights says whether TrimRights may change the object with this name. A resource is a plural in lower case.
func GivesRights(resource, name string) bool {
	if resource == "clusterroles" || resource == "clusterrolebindings" {
		return strings.HasPrefix(name, rbac.PersonPrefix) || name == tenant.ProvisionerRole
	}
	return resource == "rolebindings" && slices.Contains(tenants.MemberBindings, name)
}

// TrimRights takes the stale rights out of an object, of a cluster or of a snapshot. It never adds one. If keep is
// false, the whole object has to go.
func TrimRights(e *estate.Estate, object runtime.Object) (stale []StaleRight, keep bool) {
	switch o := object.(type) {
	case *rbacv1.ClusterRoleBinding:
		if o.Name == tenant.ProvisionerRole {
			return trimProvisioners(e, o), true
		}
		if person, is := rbac.Stale(e, *o); is {
			return []StaleRight{{Holder: person}}, false
		}
	case *rbacv1.ClusterRole:
		return trimGroups(e, o), true
	case *rbacv1.RoleBinding:
		return trimMembers(e, o), true
	}
	return nil, true
}

func trimProvisioners(e *estate.Estate, b *rbacv1.ClusterRoleBinding) (stale []StaleRight) {
	b.Subjects = slices.DeleteFunc(b.Subjects, func(account rbacv1.Subject) bool {
		left := !slices.Contains(tenant.Provisioners(e), account)
		if left {
			stale = append(stale, StaleRight{Holder: "the provisioner " + account.Namespace + "/" + account.Name})
		}
		return left
	})
	return stale
}

func trimMembers(e *estate.Estate, b *rbacv1.RoleBinding) (stale []StaleRight) {
	if !slices.Contains(tenants.MemberBindings, b.Name) {
		return nil
	}
	own := b.Annotations[object.Managed] != "" || strings.HasPrefix(b.RoleRef.Name, "bastide:")
	own = own && b.RoleRef.Name != tenant.SharedRole // the platform chooses the members of its customers
	b.Subjects = slices.DeleteFunc(b.Subjects, func(subject rbacv1.Subject) bool {
		holder := "the group " + subject.Name
		rest, personal := strings.CutPrefix(subject.Name, rbac.PersonPrefix)
		if personal {
			holder, _, _ = strings.Cut(rest, ":")
		}
		fromFile := personal || (own && subject.Kind == rbacv1.GroupKind)
		if !fromFile || tenant.IsMember(e, b.Namespace, subject) {
			return false
		}
		stale = append(stale, StaleRight{Holder: holder, Namespace: b.Namespace})
		return true
	})
	return stale
}

// trimGroups narrows the role that lets a person act as a member of their groups.
func trimGroups(e *estate.Estate, role *rbacv1.ClusterRole) (stale []StaleRight) {
	name, own := strings.CutPrefix(role.Name, rbac.PersonPrefix)
	var person estate.Person
	if i := slices.IndexFunc(e.People, func(p estate.Person) bool { return p.Name == name }); i >= 0 {
		person = e.People[i]
	}
	if !own || person.Admin() {
		return nil
	}
	given := func(group string) bool { return slices.Contains(person.Groups, group) }
	var rules []rbacv1.PolicyRule
	for _, rule := range role.Rules {
		lost := slices.DeleteFunc(slices.Clone(rule.ResourceNames), given)
		if len(lost) > 0 && slices.Equal(rule.Resources, []string{"groups"}) {
			stale = append(stale, StaleRight{Holder: name, Groups: lost})
			rule.ResourceNames = slices.DeleteFunc(rule.ResourceNames, func(group string) bool { return !given(group) })
			if len(rule.ResourceNames) == 0 { // a rule without names would allow every group
				continue
			}
		}
		rules = append(rules, rule)
	}
	role.Rules = rules
	return stale
}
