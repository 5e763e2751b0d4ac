// Package ingress decides which Ingresses the edge serves. Traefik would serve any, for any host, so the rules of the
// Gateway's listeners are repeated here. They are written once, in CEL: the API server applies them to new objects,
// and bastide to those that are older than the file.
package ingress

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"bastide/internal/estate"
)

const (
	// Class is the IngressClass of the edge.
	Class = estate.EdgeNamespace
	// Unserved is the label that hides an Ingress from the proxy.
	Unserved = "bastide/unserved"
	// ClassAnnotation is the older way to name a class.
	ClassAnnotation = "kubernetes.io/ingress.class"
)

// rule holds for an Ingress that may be served. It can use object, variables.ns and variables.tenant.
type rule struct{ expression, message string }

const (
	otherControllers = `(?i)(ingress|nginx|haproxy|traefik|kong|contour|apisix|pomerium|zalando|ambassador|ngrok)[^/]*/`
	// protective matches the annotations with which the usual controllers keep visitors out.
	protective = otherControllers + `.*` +
		`(auth|jwt|oidc|(white|black|allow|deny|block)-?list|source-range|cidrs|snippet|middlewares|plugin|filter|polic|` +
		`allowed|client-ca|tls\.options)`
	// TraefikPrefix begins the annotations that Traefik reads, of Ingresses and of their Services.
	TraefikPrefix = "traefik.ingress.kubernetes.io/"

	annotations   = "object.metadata.?annotations.orValue({})"
	hostRules     = "object.spec.?rules.orValue([])"
	withoutSecret = "object.spec.?tls.orValue([]).all(t, t.?secretName.orValue('') == '')"
)

var protectiveAnnotation = regexp.MustCompile(protective)

// Protects says whether the annotations of an Ingress ask its controller to keep some visitors out.
func Protects(annotations map[string]string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(annotations)), protectiveAnnotation.MatchString)
}

func rules(e *estate.Estate) []rule {
	var owners []string
	for _, h := range e.Edge.NamedHosts() {
		owners = append(owners, fmt.Sprintf("%q: %q", h.Name, h.RouteNamespace()))
	}
	hosts := "{" + strings.Join(owners, ", ") + "}"
	return append([]rule{
		{fmt.Sprintf("size(%s) > 0 && %[1]s.all(r, r.?host.orValue('') in %s)", hostRules, hosts),
			"each of its rules needs a host of edge.hosts; add the host to the estate's file"},
		{fmt.Sprintf("%s.all(r, %s[?r.?host.orValue('')].orValue(variables.ns) in "+
			"[variables.ns, variables.tenant ? variables.ns : ''])", hostRules, hosts),
			"edge.hosts does not give this host to its namespace; name the namespace in the host's entry"},
		{fmt.Sprintf("!%s.exists(k, k.matches(%q))", annotations, protective),
			"an annotation asks for a login, an address list or other code, and the edge would serve it without; " +
				"set cidrs for the host in edge.hosts or let the application ask for the login, and remove the annotation"},
		// A priority could outrank the host's address list, and the entry point http has no such list.
		{fmt.Sprintf(`%s.all(k, !k.startsWith(%q) || [k, object.metadata.annotations[k]] in
			[['%[2]srouter.tls', 'true'], ['%[2]srouter.entrypoints', 'https']])`, annotations, TraefikPrefix),
			"the edge chooses the entry point, the priority and TLS itself; remove the annotations of " + TraefikPrefix},
		{"!variables.tenant || " + withoutSecret,
			"the proxy would use a tenant's certificate for any host; remove secretName, because the edge has a certificate"},
		{fmt.Sprintf(`!variables.tenant || size(%s) <= 16 && %[1]s.all(r, size(r.?http.?paths.orValue([])) <= 64 &&
			r.?http.?paths.orValue([]).all(p, size(p.?path.orValue('')) <= 1024))`, hostRules),
			"all hosts share the proxy's memory; write at most 16 rules with 64 paths of 1024 characters"},
	}, collisions(e)...)
}

// collisions keeps tenants from the backends of others. Traefik names one NAMESPACE-SERVICE-PORT, so the Service b-c
// in a replaces c in a-b. If both namespaces have a host in the file, the tenant gives way.
func collisions(e *estate.Estate) []rule {
	if e.Tenants == nil {
		return nil
	}
	var named, conditions []string
	for _, h := range e.Edge.NamedHosts() {
		if namespace := h.RouteNamespace(); namespace != "" && !slices.Contains(named, namespace) {
			named = append(named, namespace)
			conditions = append(conditions,
				fmt.Sprintf("(variables.ns == %q || !variables.ns.matches(%q))", namespace, related(namespace)))
		}
	}
	if named == nil {
		return nil
	}
	own := fmt.Sprintf("!variables.tenant && variables.ns in ['%s']", strings.Join(named, "', '"))
	return []rule{{own + " || " + strings.Join(conditions, " && "),
		"its namespace and one of edge.hosts begin alike, so the proxy could mix up their Services; write an HTTPRoute"}}
}

// related matches the names whose words begin those of a namespace, or begin with them.
func related(namespace string) string {
	words := strings.FieldsFunc(regexp.QuoteMeta(namespace), func(r rune) bool { return r == '-' })
	return "^" + strings.Join(words, "(-+") + "(-.*)?" + strings.Repeat(")?", len(words)-1) + "$"
}
