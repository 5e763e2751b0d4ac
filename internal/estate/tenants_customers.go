package estate

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
)

// A customer is a tenant that the file does not list. Whoever creates its namespace also creates its other objects.

// OwnPrefix begins the names of the namespaces that bastide creates for itself.
const OwnPrefix = "bastide-"

// MentionedNamespaces returns the namespaces to which the file gives something by name, such as a password, a host or
// a network path. A customer of such a name would get that too.
func MentionedNamespaces(e *Estate) []string {
	t := e.Tenants
	names := t.Names()
	for _, name := range append(t.Names(), "") {
		names = append(names, t.Of(name).AllowFrom...)
		for _, a := range t.Of(name).Allow {
			names = append(names, a.Namespace)
		}
	}
	for _, account := range t.Provisioners {
		namespace, _, _ := strings.Cut(account, "/")
		names = append(names, namespace)
	}
	for _, h := range e.Edge.Hosts {
		names = append(names, h.RouteNamespace())
	}
	for _, u := range e.Logins() {
		names = append(names, u.Namespaces...)
	}
	for _, p := range e.Pools {
		if p.Metal != nil {
			for _, v := range p.Metal.Volumes {
				names = append(names, v.Namespace)
			}
		}
	}
	for _, c := range e.HealthChecks {
		names = append(names, c.Namespace)
	}
	for _, m := range e.Addons.Manifests {
		names = append(names, m.Namespace)
	}
	for _, c := range e.Addons.Charts {
		names = append(names, c.Namespace)
	}
	if key := e.Addons.SecretsKey; key != nil {
		names = append(names, key.Namespace)
	}

	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" })
}

// ReservedForFile reports whether no customer can have a name.
func ReservedForFile(e *Estate, name string) bool {
	return slices.Contains(MentionedNamespaces(e), name) || slices.Contains(SystemNamespaces, name) ||
		strings.HasPrefix(name, SystemPrefix) || strings.HasPrefix(name, OwnPrefix)
}

func validateProvisioners(s *source, t *Tenants) {
	const path = "tenants.provisioners"
	s.noRepeat(path, t.Provisioners)
	if len(t.Provisioners) > 0 && t.Quota == nil && !s.silenced("tenants.quota") {
		s.refuse(path, "needs tenants.quota", "without it, each new tenant could fill the nodes and etcd",
			"write `quota: {cpu: 2, memory: 3Gi}` under tenants")
	}

	for i, account := range t.Provisioners {
		switch namespace, name, _ := strings.Cut(account, "/"); {
		case !namespaceName.MatchString(namespace) || len(validation.IsDNS1123Subdomain(name)) > 0:
			s.refuse(indexed(path, i), quoted(account)+" is not a ServiceAccount", "it needs a namespace and a name",
				"write NAMESPACE/NAME, such as platform/api")
		case slices.Contains(t.Names(), namespace):
			s.refuse(indexed(path, i), quoted(account)+" is in the namespace of a tenant",
				"that tenant could take its token, and enter the namespaces of others", "run it in an ordinary namespace")
		case namespace == "kube-system":
			s.refuse(indexed(path, i), quoted(account)+" is in kube-system",
				"the policies for tenants trust the ServiceAccounts there", "run it in a namespace of its own")
		}
	}
}
