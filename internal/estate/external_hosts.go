package estate

import (
	"slices"
	"strings"
)

// ExternalHosts are the hosts whose DNS records the user keeps.
func (g Edge) ExternalHosts() (hosts []EdgeHost) {
	for _, h := range g.Hosts {
		if h.External {
			hosts = append(hosts, h)
		}
	}
	return hosts
}

// ZoneHosts are the hosts whose records bastide keeps in dns.zone.
func (g Edge) ZoneHosts() []EdgeHost {
	return slices.DeleteFunc(slices.Clone(g.Hosts), func(h EdgeHost) bool { return h.External })
}

// edgeRecordName is the full name of dns.edge, or "".
func (e *Estate) edgeRecordName() string {
	if e.DNS == nil || e.DNS.Edge == "" {
		return ""
	}
	return strings.TrimPrefix(canonicalName(e.DNS.Edge)+"."+canonicalName(e.DNS.Zone), "@.")
}

// EdgeAlias is the name for the CNAME records of external hosts, which follows the nodes of a public edge. It is empty
// without dns.edge, and in a private estate, whose edge has one address that stays.
func (e *Estate) EdgeAlias() string {
	if !e.Public() {
		return ""
	}
	return strings.Replace(e.edgeRecordName(), "*", EdgeNamespace, 1)
}

// validateHostZone checks that either bastide or the user keeps the record of a host.
func (s *source) validateHostZone(e *Estate, path string, h EdgeHost) {
	const elsewhere = "; if its DNS is elsewhere, add external: true to the host"
	first, _, full := strings.Cut(h.Name, ".")
	name := path + ".name"
	switch {
	case h.Name == "" || s.silenced(path+".external"):
	case h.CDN && !h.External:
		s.refuse(path+".cdn", "needs external", "the record that bastide writes leads straight to the edge",
			"add external: true to the host, or remove cdn")
	case h.External && (!full || strings.Trim(h.Name, "0123456789.") == ""):
		s.refuse(name, quoted(h.Name)+" is not a name in a domain", "it could get no record and no certificate",
			"write the full name, such as app.example.org")
	case h.External && h.Name == e.edgeRecordName():
		s.refuse(name, quoted(h.Name)+" is also the name of dns.edge", "bastide keeps that record itself",
			"remove external from the host")
	case h.External || s.silenced("dns.zone"):
	case e.DNS == nil:
		s.refuse(name, quoted(h.Name)+" has no DNS zone", "a certificate is issued only for a name that leads to the edge",
			"add dns: {zone: example.org}, with your zone at Scaleway"+elsewhere)
	case e.DNS.Zone != "" && !within(h.Name, canonicalName(e.DNS.Zone)):
		zone := canonicalName(e.DNS.Zone)
		s.refuse(name, quoted(h.Name)+" is not in the zone "+zone, "bastide writes records only in dns.zone",
			"write a full name in it, such as "+first+"."+zone+elsewhere)
	}
}

// externalHostWarning is for a public edge whose other nodes cannot take over the visitors of an external host.
func (e *Estate) externalHostWarning(warn func(path, what, why, hint string)) {
	if !e.Public() || e.EdgeAlias() != "" || len(e.Edge.ExternalHosts()) == 0 {
		return
	}
	if nodes := slices.DeleteFunc(e.Nodes(), func(n Node) bool { return !e.Edge.On(n.Pool) }); len(nodes) > 1 {
		warn(about("edge.hosts", "external/addresses"), "has external hosts, whose records name the nodes' addresses",
			"visitors keep coming to a node that reboots or is lost",
			"write dns.zone and dns.edge, and give each such host a CNAME record to that name")
	}
}
