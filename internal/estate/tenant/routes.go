package tenant

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	admission "k8s.io/api/admissionregistration/v1"
	rbac "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
)

// RoutesPolicy is the name of the policy for HTTPRoutes. An estate has it if it has edge.hosts.
const RoutesPolicy = prefix + "-routes"

// SubdomainsPolicy is the name of the policy for the Gateway of tenants. An estate has it if it has a wildcard.
const SubdomainsPolicy = prefix + "-subdomains"

const gatewayGroup = "gateway.networking.k8s.io"

// routeRoles add HTTPRoutes to Kubernetes's roles. The role edit includes view, and admin includes edit.
func routeRoles() []rbac.ClusterRole {
	role := func(into string, verbs ...string) rbac.ClusterRole {
		return rbac.ClusterRole{
			TypeMeta: metav1.TypeMeta{APIVersion: rbac.SchemeGroupVersion.String(), Kind: "ClusterRole"},
			ObjectMeta: metav1.ObjectMeta{
				Name:   "bastide:routes:" + into,
				Labels: map[string]string{rbac.GroupName + "/aggregate-to-" + into: "true"},
			},
			Rules: []rbac.PolicyRule{{APIGroups: []string{gatewayGroup}, Resources: []string{"httproutes"}, Verbs: verbs}},
		}
	}
	return []rbac.ClusterRole{
		role("view", "get", "list", "watch"),
		role("edit", "create", "update", "patch", "delete", "deletecollection"),
	}
}

// noRegularExpression holds for a route that matches nothing by a regular expression. Traefik compiles each such
// expression, and one of 4 kB can take 20 MB of its memory.
const noRegularExpression = `object.spec.?rules.orValue([]).all(rule, rule.?matches.orValue([]).all(m,
	([m.?path.orValue({})] + m.?headers.orValue([]) + m.?queryParams.orValue([])).all(part,
		part.?type.orValue('') != 'RegularExpression')))`

// routeGuard keeps a tenant's routes on the tenant's own hosts. The edge's listeners do that too, but they ignore a
// route without an error, and another Gateway of the cluster's owner may accept routes from any namespace.
func routeGuard(g estate.Edge) guard {
	routes := guard{
		name:      RoutesPolicy,
		resources: []admission.NamedRuleWithOperations{writes(gatewayGroup, "httproutes")},
		only:      changesRoute + " && !" + mayEverywhere("create"),
		variables: []admission.Variable{
			variable("hosts", ofNamespace(g.NamedHosts())),
			variable("parents", "object.spec.?parentRefs.orValue([])"),
		},
		checks: []check{
			{"size(variables.hosts) > 0", noHost},
			{"size(variables.parents) > 0 && variables.parents.all(p, " + isGateway(estate.EdgeName) + ")", toEdge},
			{"variables.parents.all(p, !has(p.sectionName) || p.sectionName in variables.hosts)", foreignListener},
			{"object.spec.?hostnames.orValue([]).all(host, host in variables.hosts)", foreignHost},
			{noRegularExpression, fillsMemory},
		},
	}

	if len(g.Wildcards()) > 0 {
		return withWildcards(routes, g)
	}
	return routes
}

const (
	changesRoute = "(oldObject == null || object.spec != oldObject.spec)"

	noHost = "this tenant has no host; ask the owner of the cluster to name its namespace in edge.hosts"
	toEdge = "a tenant's route belongs to the edge; write parentRefs: [{name: " + estate.EdgeName + ", namespace: " +
		estate.EdgeNamespace + "}]"
	foreignListener = "each listener of the edge has the name of its host, and this one is not the tenant's; " +
		"remove sectionName"
	foreignHost = "a tenant's route takes only the hosts that edge.hosts gives its namespace; write those, " +
		"or remove hostnames for all of them"
	fillsMemory = "the edge's proxy serves all hosts, and regular expressions can fill its memory; " +
		"match with type: Exact, or a path with type: PathPrefix"
)

// withWildcards lets a tenant's routes also use the Gateways for wildcards. subdomainGuard judges those on the
// Gateway for tenants.
func withWildcards(routes guard, g estate.Edge) guard {
	routes.variables = append(routes.variables,
		variable("onWildcard", usesGateway(estate.TenantGateway)+" || "+usesGateway(estate.WildcardGateway)),
		variable("wildcards", ofNamespace(g.OnGateway(estate.WildcardGateway))))
	for i := range routes.checks[:len(routes.checks)-1] { // all but the one for regular expressions
		routes.checks[i].holds = "variables.onWildcard || " + routes.checks[i].holds
	}

	if len(g.OnGateway(estate.TenantGateway)) > 0 {
		routes.checks[0].message = "this tenant has only its names below a wildcard; write parentRefs: [{name: " +
			estate.TenantGateway + ", namespace: " + estate.EdgeNamespace + "}]"
	}

	routes.checks = append(routes.checks, check{
		onlyOn(estate.WildcardGateway, "variables.wildcards.exists(w, host.endsWith(w.substring(1)))"),
		"a tenant's route of the Gateway " + estate.WildcardGateway + needsHostnames +
			"only names of a wildcard that edge.hosts gives its namespace"})
	return routes
}

// subdomainGuard keeps each route of the Gateway for tenants on the names of its namespace, because that Gateway's
// listeners accept the routes of all tenants. It binds those who write on a tenant's behalf, such as Argo CD, and it
// judges all namespaces, because any of them can become a tenant's later.
func subdomainGuard(g estate.Edge) guard {
	var suffixes []string
	for _, h := range g.OnGateway(estate.TenantGateway) {
		suffixes = append(suffixes, h.Suffix())
	}

	subdomains := "no name, because no wildcard of edge.hosts has tenants: true"
	if len(suffixes) > 0 {
		subdomains = "only NAMESPACE" + strings.Join(suffixes, " or NAMESPACE") + ", with the route's own namespace; " +
			"the first label can also be APP--NAMESPACE, of at most 63 characters, where APP has only lower-case " +
			"letters, digits and single dashes between them, and is not xn"
	}

	return guard{
		name:       SubdomainsPolicy,
		resources:  []admission.NamedRuleWithOperations{writes(gatewayGroup, "httproutes")},
		everywhere: true,
		only:       changesRoute,
		checks: []check{
			{"!" + usesGateway(estate.TenantGateway) + " || !" + ambiguousNamespace,
				"a namespace with -- in its name can have no route of the Gateway " + estate.TenantGateway +
					", because APP--NAMESPACE is the name of another tenant's application; use a namespace without --"},
			{onlyOn(estate.TenantGateway, list(suffixes...)+".exists(suffix, "+ownSubdomain+")"),
				"a route of the Gateway " + estate.TenantGateway + needsHostnames + subdomains},
			{"!" + usesGateway(estate.TenantGateway) + " || " + noRegularExpression, fillsMemory},
		},
	}
}

const needsHostnames = " needs hostnames, can have no other Gateway, and takes "

// usesGateway is an expression that says that one of the edge's Gateways is a parent of the route.
func usesGateway(gateway string) string {
	return "object.spec.?parentRefs.orValue([]).exists(p, " + isGateway(gateway) + ")"
}

// onlyOn is an expression that says that a route of a Gateway has no other parent, and only hostnames that fit.
func onlyOn(gateway, hostFits string) string {
	const hostnames = "object.spec.?hostnames.orValue([])"
	return fmt.Sprintf("!%s || object.spec.parentRefs.all(p, %s) && size(%s) > 0 && %[3]s.all(host, %s)",
		usesGateway(gateway), isGateway(gateway), hostnames, hostFits)
}

// ofNamespace is an expression for the names of those hosts that the file gives to the request's namespace.
func ofNamespace(all []estate.EdgeHost) string {
	hosts := map[string][]string{}
	for _, h := range all {
		if namespace := h.RouteNamespace(); namespace != "" {
			hosts[namespace] = append(hosts[namespace], h.Name)
		}
	}

	var entries []string
	for _, namespace := range slices.Sorted(maps.Keys(hosts)) {
		entries = append(entries, fmt.Sprintf("%q: %s", namespace, list(hosts[namespace]...)))
	}
	return "dyn({" + strings.Join(entries, ", ") + "})[?request.namespace].orValue([])"
}

// isGateway is an expression that says that the parent p is one of the edge's Gateways.
func isGateway(name string) string {
	return fmt.Sprintf(`p.?group.orValue(%q) == %[1]q && p.?kind.orValue('Gateway') == 'Gateway' &&
		p.?namespace.orValue('') == %q && p.name == %q`, gatewayGroup, estate.EdgeNamespace, name)
}

// ingressClassAnnotation is the annotation with which some controllers take an Ingress, whatever its spec says.
const ingressClassAnnotation = "metadata.?annotations[?'kubernetes.io/ingress.class'].orValue('" +
	estate.EdgeNamespace + "')"

// ingressCheck admits only an Ingress of the edge, whose own policy keeps it on the tenant's hosts.
func ingressCheck(g estate.Edge) check {
	const other = `request.resource.resource != 'ingresses'`
	if !g.ServesIngresses() {
		return check{other, "the edge serves no Ingress, and another controller would let one take any host; " +
			"turn the Ingress off, name the host with this namespace in edge.hosts of the estate's file, " +
			"and write an HTTPRoute"}
	}
	return check{fmt.Sprintf("%s || dyn(object).spec.?ingressClassName.orValue('') == %q && object.%s == %[2]q",
		other, estate.EdgeNamespace, ingressClassAnnotation),
		"another controller would let an Ingress take any host; set ingressClassName to " + estate.EdgeNamespace}
}
