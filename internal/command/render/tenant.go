package render

import (
	"slices"
	"strconv"
	"strings"

	rbac "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/yaml"

	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/outcome"
)

// Tenant returns the objects of a tenant that the file does not list, as YAML. Each account is NAMESPACE/NAME.
func Tenant(e *estate.Estate, name string, groups, accounts []string) (string, error) {
	if err := checkTenantName(e, name); err != nil {
		return "", err
	}
	members, err := tenantMembers(groups, accounts)
	if err != nil {
		return "", err
	}
	objects, err := tenant.Customer(e, name, members)
	if err != nil {
		return "", err
	}

	var documents []string
	for _, o := range objects {
		text, err := yaml.Marshal(o.Object)
		if err != nil {
			return "", err
		}
		documents = append(documents, string(text))
	}
	return strings.Join(documents, "---\n"), nil
}

func checkTenantName(e *estate.Estate, name string) error {
	switch {
	case e.Tenants == nil || e.Tenants.Quota == nil:
		return outcome.Refuse(e.File+" has no tenants.quota", "a tenant that the file does not list gets that quota",
			"add it, as `bastide help tenants` shows")
	case len(validation.IsDNS1123Label(name)) > 0:
		return outcome.Refuse(strconv.Quote(name)+" cannot be a namespace", "Kubernetes refuses the name",
			"write at most 63 lower-case letters, digits and dashes")
	case slices.Contains(e.Tenants.Names(), name):
		return outcome.Refuse(name+" is in tenants.namespaces", "up creates its objects", "choose another name")
	case estate.ReservedForFile(e, name):
		return outcome.Refuse("the estate keeps the name "+name+" for itself",
			"the tenant would get what the file or the system gives to that namespace",
			"choose another name; or, if the file means this tenant, list it in tenants.namespaces")
	}
	return nil
}

func tenantMembers(groups, accounts []string) (members []rbac.Subject, _ error) {
	for _, group := range groups {
		owner, _, prefixed := strings.Cut(group, ":")
		if group == "" || (prefixed && slices.Contains([]string{"system", "kubeadm", "bastide"}, owner)) {
			return nil, outcome.Refuse("--group "+strconv.Quote(group)+" is not a group of your own",
				"those of Kubernetes and bastide would let in nodes, other tenants, or everybody",
				"write a group such as oidc:acme")
		}
		members = append(members, rbac.Subject{APIGroup: rbac.GroupName, Kind: rbac.GroupKind, Name: group})
	}
	for _, account := range accounts {
		namespace, name, _ := strings.Cut(account, "/")
		if len(validation.IsDNS1123Label(namespace))+len(validation.IsDNS1123Subdomain(name)) > 0 {
			return nil, outcome.Refuse("--serviceaccount "+strconv.Quote(account)+" is not a ServiceAccount",
				"it needs a namespace and a name", "write NAMESPACE/NAME, such as platform/api")
		}
		members = append(members, rbac.Subject{Kind: rbac.ServiceAccountKind, Namespace: namespace, Name: name})
	}
	return members, nil
}
