package tenant

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	admission "k8s.io/api/admissionregistration/v1"

	"bastide/internal/estate"
)

// CustomKindsPolicy is the name of the policy that refuses the custom kinds which the file does not give to a tenant.
// It also refuses a ConfigMap of its own name, which shows that it is in force in a cluster without such kinds.
const CustomKindsPolicy = prefix + "-custom-kinds"

// builtInGroups are Kubernetes's own API groups that have namespaced kinds, and a dot in their names.
var builtInGroups = strings.Fields(`authorization.k8s.io certificates.k8s.io coordination.k8s.io discovery.k8s.io
	events.k8s.io networking.k8s.io rbac.authorization.k8s.io resource.k8s.io scheduling.k8s.io storage.k8s.io`)

// settledKinds are those that the file cannot add, because all tenants have them or none may. Each is written as
// plural.group, with a star for all kinds of a group.
func settledKinds(e *estate.Estate) (out []string) {
	for _, group := range builtInGroups {
		out = append(out, "*."+group)
	}
	for _, rule := range kindGuard(estate.Edge{}).resources {
		for _, plural := range rule.Resources {
			if group := rule.APIGroups[0]; strings.Contains(group, ".") {
				out = append(out, plural+"."+group)
			}
		}
	}
	if e.Edge.Serves() {
		out = append(out, "httproutes."+gatewayGroup)
	}
	return out
}

// CanAdd says whether quota.kinds decides if a tenant has a kind, such as widgets.example.org.
func CanAdd(e *estate.Estate, kind string) bool {
	_, group, _ := strings.Cut(kind, ".")
	settled := settledKinds(e)
	return strings.Contains(group, ".") && !slices.Contains(settled, kind) && !slices.Contains(settled, "*."+group)
}

// AddedKinds returns the custom kinds that the file gives to a tenant.
func AddedKinds(e *estate.Estate, namespace string) []string {
	q := e.Tenants.Of(namespace).Quota
	if q == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(q.Kinds)), func(kind string) bool { return !CanAdd(e, kind) })
}

// finishesDeletion holds for an update that removes a finalizer, or changes other metadata or the status, of an object
// that is being deleted. The rest has to stay, because the kind's controller still acts on it.
const finishesDeletion = `oldObject != null && has(oldObject.metadata.deletionTimestamp) &&
	[dyn(object), dyn(oldObject)].all(o, o.all(k, k in ['metadata', 'status'] || dyn(object)[?k] == dyn(oldObject)[?k]))`

// customKindsGuard holds where memberRole cannot: a tenant's ServiceAccount may be bound to Kubernetes's role edit,
// which charts extend, or to a Role with a kind that has since left the file. The ServiceAccounts of other namespaces
// pass, because only the cluster's owner can give them rights here.
func customKindsGuard(e *estate.Estate) guard {
	var added []string
	for _, name := range e.Tenants.Names() {
		for _, kind := range AddedKinds(e, name) {
			added = append(added, name+"/"+kind)
		}
	}
	const kind = "request.resource.resource + '.' + request.resource.group"
	return guard{
		name:      CustomKindsPolicy,
		resources: []admission.NamedRuleWithOperations{writes("*", "*")},
		only: fmt.Sprintf(`request.resource.resource == 'configmaps' && request.?name.orValue('') == %q ||
			request.resource.group.contains('.') && ![%s, '*.' + request.resource.group].exists(k, k in %s)`,
			CustomKindsPolicy, kind, list(settledKinds(e)...)),
		computed: true,
		checks: []check{{
			`request.namespace + '/' + ` + kind + ` in ` + list(added...) + ` ||
				` + isUnlisted(e) + ` && ` + kind + ` in ` + list(AddedKinds(e, "")...) + ` ||
				request.userInfo.username.startsWith('system:serviceaccount:') &&
				!request.userInfo.username.startsWith('system:serviceaccount:' + request.namespace + ':') || ` +
				bySystem + ` || ` + finishesDeletion + ` || ` + mayEverywhere("create"),
			`'this tenant does not have the kind ' + ` + kind + ` +
				'; ask the owner of the cluster to add it to quota.kinds'`,
		}},
	}
}
