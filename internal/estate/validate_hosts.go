package estate

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/mail"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
)

// mostHosts is the limit for each Gateway. It leaves one of the 64 listeners for port 80.
const mostHosts = 63

var (
	proxies    = []string{ProxyTraefik, ProxyCilium}
	acmeServer = regexp.MustCompile(`^https://[A-Za-z0-9.-]+(:[0-9]{1,5})?(/[A-Za-z0-9._~/%-]*)?$`)
	// traefikVersion matches Traefik 3 from 3.7 on, because the add-on's rights and arguments are written for that
	// version.
	traefikVersion = regexp.MustCompile(`^v3\.([7-9]|[1-9][0-9]+)\.[0-9]+(-[a-z0-9.]+)?$`)
	healthPath     = regexp.MustCompile(`^(none|/([A-Za-z0-9._~!$&'()*+,;=:@/?-]|%[0-9A-Fa-f]{2})*)$`)
	traefikFlag    = regexp.MustCompile(`^--[A-Za-z][^\s=]*(=.*)?$`)
)

// validateHosts checks edge.hosts, and what serves them.
func (s *source) validateHosts(e *Estate) {
	g := e.Edge
	s.oneOf("edge.proxy", g.Proxy, proxies, "bastide can set up these two proxies")
	s.validateACME(g.ACME)
	s.validateTraefik(g)
	s.validateProxy(g)
	if !g.Serves() {
		return
	}
	for _, gateway := range gateways {
		if count := len(g.OnGateway(gateway.name)); count > mostHosts {
			s.refuse("edge.hosts", fmt.Sprintf("has %d %s", count, gateway.hosts),
				fmt.Sprintf("their Gateway has listeners for %d", mostHosts), gateway.toHaveFewer)
			return
		}
	}
	for i, h := range g.Hosts {
		s.validateHostName(e, indexed("edge.hosts", i)+".name", h)
		issuerRules{s}.validateHostIssuer(indexed("edge.hosts", i), h)
		issuerRules{s}.validateWildcard(e, indexed("edge.hosts", i), h)
		s.validateHostZone(e, indexed("edge.hosts", i), h)
		s.validateHostRoute(indexed("edge.hosts", i), h)
	}
	sameNames(s, "edge.hosts", g.Hosts, func(h EdgeHost) string {
		return h.Name
	}, "a host has one certificate and one listener",
		"remove one of the two; for several Services, leave service out and write an HTTPRoute")
	s.validateEdgeNodes(e)
	s.validateEdgeNeeds(e)
}

func (s *source) validateHostName(e *Estate, path string, h EdgeHost) {
	name := h.Name
	longLabel := slices.ContainsFunc(strings.Split(name, "."), func(label string) bool {
		return len(label) > validation.DNS1123LabelMaxLength
	})
	switch {
	case name == "":
	case strings.Contains(h.PlainName(), "*") || (h.IsWildcard() && strings.Count(name, ".") < 2):
		s.refuse(path, quoted(name)+" is not a wildcard that a certificate can have",
			"only the whole first label of a name in a domain can be *", `write one such as "*.apps.example.org"`)
	case len(validation.IsDNS1123Subdomain(h.PlainName())) > 0 || longLabel:
		s.refuse(path, quoted(name)+" is not a DNS name", "no client could ask for it",
			"write only the name, such as app.example.org")
	case name == e.APIName():
		s.refuse(path, quoted(name)+" is also the name of dns.api", "one name cannot have both addresses",
			"choose another name")
	}
}

func (s *source) validateHostRoute(path string, h EdgeHost) {
	if _, ok := h.Backend(); !ok && h.Service != "" {
		s.refuse(path+".service", quoted(h.Service)+" is not a Service with a port",
			"a route needs its namespace, its name and the number of a port",
			"write NAMESPACE/NAME:PORT, such as web/site:80")
	}
	if h.HealthPath != "" && !healthPath.MatchString(h.HealthPath) {
		s.refuse(path+".healthPath", quoted(h.HealthPath)+" is not a path", "status could not request it",
			"write one such as /healthz, or "+NoHealthPath)
	}
	switch {
	case h.Namespace == "":
	case h.Service != "":
		s.refuse(path+".namespace", "has no use", "service names the namespace", "remove one of the two")
	case !namespaceName.MatchString(h.Namespace):
		s.refuse(path+".namespace", quoted(h.Namespace)+" cannot be a namespace's name", "no route could take the host",
			"write at most 63 lower-case letters, digits and dashes")
	}
}

// validateEdgeNodes checks that the proxy has nodes.
func (s *source) validateEdgeNodes(e *Estate) {
	g := e.Edge
	for i, name := range g.Pools {
		at := slices.IndexFunc(e.Pools, func(p Pool) bool { return p.Name == name })
		if at >= 0 && e.Pools[at].Count == 0 && !s.silenced(indexed("pools", at)+".count") {
			s.refuse(indexed("edge.pools", i), "the pool "+quoted(name)+" has no nodes", "the proxy could not run there",
				"raise its count, or remove it from edge.pools")
		}
	}
	switch {
	case s.silenced("network.mode") || s.silenced("pools"):
	case e.Public() && len(e.Pools) == 0 && !g.OnControlPlane:
		s.refuse("edge.hosts", "has no nodes that serve it", "a public estate has no load balancer, and this one no workers",
			"write `onControlPlane: true` under edge, which opens ports 80 and 443 of the control plane")
	case e.Public() && len(g.Pools) == 0 && !g.OnControlPlane:
		s.refuse("edge.hosts", "has no nodes that serve it", "a public estate has no load balancer",
			"name pools in edge.pools, or set edge.onControlPlane")
	case e.Public():
	case g.OnControlPlane:
		s.refuse("edge.onControlPlane", "is true", "the nodes of a private estate have no public address",
			"remove it; with controlPlane.workloads, the load balancer also leads to the control plane")
	case len(g.Pools) > 0 && g.Proxy == ProxyCilium:
		s.refuse("edge.pools", "has no use", "behind a load balancer, Cilium's proxy runs on every node", "remove it")
	case !slices.ContainsFunc(e.Pools, func(p Pool) bool { return p.Count != 0 }) && len(e.ProxyNodes()) == 0:
		s.refuse("edge.hosts", "has no nodes that serve it", "the load balancer leads only to nodes that run applications",
			"add a pool with nodes, or write `workloads: true` under controlPlane")
	}
}

// validateEdgeNeeds refuses a file that switches off something that edge.hosts needs.
func (s *source) validateEdgeNeeds(e *Estate) {
	a := e.Addons
	for _, need := range []struct {
		met             bool
		path, what, why string
	}{
		{a.Gateway.On(), "addons.gateway.enabled", "is false", "edge.hosts needs the kinds of the Gateway API"},
		{a.CertManager.On(), "addons.certManager.enabled", "is false", "cert-manager orders the certificates of edge.hosts"},
		{e.Public() || a.CloudController.On(), "addons.cloudController.enabled", "is false",
			"it creates the load balancer of edge.hosts"},
		{e.Public() || e.Network.EdgeAddress == "reserved", "network.edgeAddress", "is none",
			"the records of edge.hosts need an address that stays"},
	} {
		if !need.met {
			s.refuse(need.path, need.what, need.why, "remove the line")
		}
	}
	if e.Edge.Proxy == ProxyCilium && !a.Cilium.On() {
		s.refuse("edge.proxy", "needs Cilium, which is off", "nothing would serve the Gateway",
			"remove the line: Traefik works with any network plug-in")
	}
}

func (s *source) validateACME(a ACME) {
	if parsed, err := mail.ParseAddress(a.Email); a.Email != "" && (err != nil || parsed.Address != a.Email) {
		s.refuse("edge.acme.email", quoted(a.Email)+" is not a mail address",
			"the certificate authority would refuse the account",
			"write one address, such as admin@example.org")
	}
	if a.Server != "" && !acmeServer.MatchString(a.Server) {
		s.refuse("edge.acme.server", "is not the address of an ACME directory",
			"it has to begin with https://, and can have no password",
			"write a value like https://acme-staging-v02.api.letsencrypt.org/directory")
	}
}

func (s *source) validateTraefik(g Edge) {
	if v := g.Traefik.Version; v != "" && !traefikVersion.MatchString(v) {
		s.refuse("edge.traefik.version", quoted(v)+" is not a version that bastide can set up",
			"its arguments and rights are for Traefik 3, from 3.7 on",
			"write all three numbers, such as "+Recommended(traefikField))
	}
	if len(g.Traefik.Args) > 0 && g.Proxy == ProxyCilium {
		s.refuse("edge.traefik.args", "has no use", "edge.proxy is cilium", "remove one of the two")
	}
	for i, arg := range g.Traefik.Args {
		if !traefikFlag.MatchString(arg) {
			s.refuse(indexed("edge.traefik.args", i), "is not one argument", "Traefik would not start",
				"write --NAME=VALUE, such as --accesslog=true")
		}
	}
}

// readAuthorities returns the certificates of a file in PEM. Its refusals quote nothing of the file, which may
// contain a private key.
func (s *source) readAuthorities(f namedFile, data []byte) string {
	const hint = "name a file with only the authority's certificates, in PEM"
	if secretText.Match(data) {
		s.refuse(f.path, brief(f.file)+" holds a PRIVATE KEY", "the file goes into the cluster, where many can read it", hint)
		return ""
	}
	var found []byte
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if _, err := x509.ParseCertificate(block.Bytes); err != nil {
			found = nil
			break
		}
		found = append(found, pem.EncodeToMemory(block)...)
	}
	if len(found) == 0 {
		s.refuse(f.path, brief(f.file)+" is not a list of certificates",
			"cert-manager could not check the server with it", hint)
	}
	return string(found)
}
