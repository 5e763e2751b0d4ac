package estate

import (
	"cmp"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
)

// Limits of a record's time to live, in seconds. Resolvers ignore less than a minute. More
// than a week keeps a wrong address too long.
const (
	shortestTTL = 60
	longestTTL  = 604800
)

// longestName is DNS's limit, in characters.
const longestName = 253

func (s *source) validateDNS(e *Estate) {
	d := e.DNS
	zone := canonicalName(d.Zone)
	if d.Zone != "" && (len(validation.IsDNS1123Subdomain(zone)) > 0 || !strings.Contains(zone, ".")) {
		s.refuse("dns.zone", quoted(d.Zone)+" is not a zone", "a zone is one of your domains, or a subdomain", "write a value like example.org")
	}
	if d.API == "" && d.Edge == "" && !e.Edge.Serves() && e.Kubernetes.PublicAPI == nil {
		s.refuse("dns", "names no record", "without api and edge there is no record to create", "write dns.api or dns.edge, or leave dns out")
	}
	s.validateRecord("dns.api", d.API, zone, false)
	s.validateRecord("dns.edge", d.Edge, zone, true)
	if d.API != "" && d.Edge != "" && canonicalName(d.API) == canonicalName(d.Edge) {
		s.refuse("dns.edge", quoted(d.Edge)+" is also the name of dns.api", "one name cannot have both addresses", "choose another name")
	}
	switch {
	case d.Edge == "":
	case e.Public() && len(e.Edge.Pools) == 0 && !e.Edge.OnControlPlane:
		s.refuse("dns.edge", "has no address to point at", "no node is in the edge", "name its pools in edge.pools")
	case !e.Public() && e.Network.EdgeAddress != "reserved" && !s.silenced("network.edgeAddress"):
		s.refuse("dns.edge", "has no address to point at", "bastide does not know the edge's address", "write network.edgeAddress: reserved")
	}
	s.between("dns.ttl", d.TTL, shortestTTL, longestTTL,
		fmt.Sprintf("it is the number of seconds that an answer is kept, %d to %d", shortestTTL, longestTTL), "write 300")
}

// validateRecord checks a name relative to the zone. @ is the zone itself. A wildcard
// starts with an asterisk.
func (s *source) validateRecord(path, relative, zone string, wildcard bool) {
	if relative == "" || relative == "@" {
		return
	}
	name := canonicalName(relative)
	switch plain := strings.TrimPrefix(name, "*."); {
	case zone != "" && (name == zone || strings.HasSuffix(name, "."+zone)):
		short := strings.TrimSuffix(strings.TrimSuffix(name, zone), ".")
		if short == "" {
			short = `"@"`
		}
		s.refuse(path, quoted(relative)+" holds the zone", "the zone's name is added to it", "write "+short)
	case strings.Contains(name, "*") && !wildcard:
		s.refuse(path, quoted(relative)+" is a wildcard", "the API has one name, which is in its certificate", "write a value like k8s")
	case name != "*" && len(validation.IsDNS1123Subdomain(plain)) > 0:
		s.refuse(path, quoted(relative)+" is not a DNS name", "no client could ask for it",
			`write a name relative to the zone, such as `+map[bool]string{false: "k8s", true: "apps"}[wildcard]+`, or "@" for the zone itself`)
	case len(name)+1+len(zone) > longestName:
		s.refuse(path, fmt.Sprintf("makes a name of %d characters", len(name)+1+len(zone)),
			fmt.Sprintf("DNS allows at most %d", longestName), "shorten it")
	}
}

// APIName is the full DNS name of the Kubernetes API in the file, or "". The API server's
// certificate contains it, like api.names.
func (e *Estate) APIName() string {
	if e.DNS == nil || e.DNS.API == "" {
		return ""
	}
	zone := canonicalName(e.DNS.Zone)
	if name := canonicalName(e.DNS.API); name != "@" {
		return name + "." + zone
	}
	return zone
}

// EndpointName is the name by which the nodes of a public estate find the Kubernetes API.
func (e *Estate) EndpointName() string { return cmp.Or(e.APIName(), "api."+e.Name+".internal") }

// canonicalName is a domain name in lower case without the final dot.
func canonicalName(name string) string { return strings.ToLower(strings.TrimSuffix(name, ".")) }
