package estate

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
)

// Wildcards have Gateways of their own. On the edge's, each route without hostnames would take a whole wildcard. Those
// of tenants are apart from the others, so that a wildcard which is given to tenants loses its earlier routes.
const (
	WildcardGateway = "wildcards"
	TenantGateway   = "tenants"
)

// gateways are those of the edge, with the words for a file that gives one of them too many hosts.
var gateways = []struct{ name, hosts, toHaveFewer string }{
	{EdgeName, "hosts that are no wildcards", "let a wildcard stand for several of them"},
	{WildcardGateway, "wildcards without tenants: true", "let several applications share one"},
	{TenantGateway, "wildcards with tenants: true", "remove some, because one serves all tenants"},
}

// firstForTenantWildcards is the first version of Traefik that keeps the backends of all namespaces apart. It joins
// namespace and name with a dash, and reads -- as one, so only the digest of a route's hosts makes its keys unique.
const firstForTenantWildcards = "v3.7.6"

// IsWildcard reports whether a host stands for all names below a domain.
func (h EdgeHost) IsWildcard() bool { return strings.HasPrefix(h.Name, "*.") }

// Suffix is what the names of a wildcard end with, such as .apps.example.org.
func (h EdgeHost) Suffix() string { return strings.TrimPrefix(h.Name, "*") }

// PlainName is the name of the host's Certificate, Secret, listener and route, and one that a client could ask for. No
// other host can have that of a wildcard, because none may lie below it.
func (h EdgeHost) PlainName() string {
	if h.IsWildcard() {
		return "wildcard" + h.Suffix()
	}
	return h.Name
}

// NamedHosts are the hosts that are no wildcards.
func (g Edge) NamedHosts() []EdgeHost { return g.OnGateway(EdgeName) }

// Gateway is the name of the Gateway that has the host's listener.
func (h EdgeHost) Gateway() string {
	switch {
	case !h.IsWildcard():
		return EdgeName
	case h.Tenants:
		return TenantGateway
	}
	return WildcardGateway
}

// OnGateway returns the hosts of one Gateway.
func (g Edge) OnGateway(name string) []EdgeHost {
	return slices.DeleteFunc(slices.Clone(g.Hosts), func(h EdgeHost) bool { return h.Gateway() != name })
}

// Wildcards are the hosts that are not named.
func (g Edge) Wildcards() []EdgeHost {
	return slices.DeleteFunc(slices.Clone(g.Hosts), func(h EdgeHost) bool { return !h.IsWildcard() })
}

// OrdersCertificates reports whether a host gets its certificate from edge.acme.
func (g Edge) OrdersCertificates() bool {
	return slices.ContainsFunc(g.Hosts, func(h EdgeHost) bool { return h.Issuer == "" })
}

// issuerRules check the hosts that have their own Issuer, which wildcards need.
type issuerRules struct{ *source }

// validateHostIssuer checks the name of a host's own Issuer.
func (s issuerRules) validateHostIssuer(path string, h EdgeHost) {
	if h.Issuer != "" && len(validation.IsDNS1123Subdomain(h.Issuer)) > 0 {
		s.refuse(path+".issuer", quoted(h.Issuer)+" is not the name of an Issuer",
			"it has to be one in the namespace "+EdgeNamespace+", because tenants could use a ClusterIssuer too",
			"write only its name, such as cloudflare")
	}
}

// validateWildcard refuses what a wildcard cannot have, and what would let it take the requests of another host.
func (s issuerRules) validateWildcard(e *Estate, path string, h EdgeHost) {
	if !h.IsWildcard() {
		if h.Tenants {
			s.refuse(path+".tenants", "needs a wildcard", "it gives each tenant names below the host",
				"write a name such as \"*.apps.example.org\", or give the host to one tenant with namespace")
		}
		return
	}

	below := slices.IndexFunc(e.Edge.Hosts, func(other EdgeHost) bool {
		return other.Name != h.Name && strings.HasSuffix(other.Name, h.Suffix())
	})
	switch {
	case h.Issuer == "" && !s.silenced(path+".issuer"):
		s.refuse(path+".name", quoted(h.Name)+" is a wildcard without an issuer",
			"its certificate needs the DNS-01 challenge or your own authority, and edge.acme uses only HTTP-01",
			"name your own Issuer in issuer, as `bastide help https` shows, or list each name")
	case e.Edge.Proxy == ProxyCilium:
		s.refuse(path+".name", "is a wildcard, which needs Traefik", "Cilium would serve it at another address",
			"remove edge.proxy, or list each name")
	case below >= 0:
		s.refuse(path+".name", quoted(h.Name)+" includes the host "+e.Edge.Hosts[below].Name,
			"Traefik prefers the longer path, so a route of the wildcard could take that host's requests",
			"give the wildcard a domain of its own, such as *.apps"+h.Suffix())
	case h.CIDRs != nil:
		s.refuse(path+".cidrs", "cannot restrict a wildcard", "an address list belongs to one name",
			"list the names that need it as hosts of their own, outside the wildcard")
	case h.HealthPath != "":
		s.refuse(path+".healthPath", "has no use", "status requests no page of a wildcard", "remove it")
	case h.Tenants:
		s.validateTenantWildcard(e, path+".tenants", h)
	}
}

func (s issuerRules) validateTenantWildcard(e *Estate, path string, h EdgeHost) {
	switch {
	case h.Service != "" || h.Namespace != "":
		s.refuse(path, "gives the wildcard to tenants, and the host also names a namespace",
			"that namespace could take the requests of every tenant", "remove tenants, or service and namespace")
	case e.Tenants == nil && !s.silenced("tenants"):
		s.refuse(path, "needs the section tenants", "without it, nothing keeps a tenant on its own names",
			"add that section, or remove the line")
	case precedes(e.Edge.Traefik.Version, firstForTenantWildcards):
		s.refuse(path, "needs Traefik "+firstForTenantWildcards+" or later",
			"earlier versions can mix up the Services of tenants whose names begin alike",
			"write `version: "+Recommended(traefikField)+"` under edge.traefik")
	}
}
