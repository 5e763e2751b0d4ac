package estate

import (
	"cmp"
	"fmt"
	"slices"
)

const publicAPIPath = "kubernetes.publicApi"

// mostPublicRanges is how many ranges Scaleway's own cloud controller puts into one rule of an access list.
const mostPublicRanges = 60

// PublicAPIBalancer is the name of that load balancer and of its parts.
func (e *Estate) PublicAPIBalancer() string { return e.Name + "-public-api" }

// PublicAPIRecord is the name of its DNS record, relative to the zone; empty if it has none.
func (e *Estate) PublicAPIRecord() string {
	if e.Kubernetes.PublicAPI == nil || e.DNS == nil {
		return ""
	}
	return canonicalName(cmp.Or(e.Kubernetes.PublicAPI.Name, e.Name+"-api"))
}

// PublicAPIName is the full name of that record; empty if there is none.
func (e *Estate) PublicAPIName() string {
	switch record := e.PublicAPIRecord(); record {
	case "":
		return ""
	case "@":
		return canonicalName(e.DNS.Zone)
	default:
		return record + "." + canonicalName(e.DNS.Zone)
	}
}

func (s *source) validatePublicAPI(e *Estate) {
	p := e.Kubernetes.PublicAPI
	if p == nil {
		return
	}
	if e.Public() {
		s.refuse(publicAPIPath, "needs a private estate", "the nodes of a public estate have public addresses already",
			"list the ranges in "+kubernetesRanges)
		return
	}
	if len(p.CIDRs) == 0 || len(p.CIDRs) > mostPublicRanges {
		s.refuse(publicAPIPath+".cidrs", fmt.Sprintf("lists %d ranges", len(p.CIDRs)),
			fmt.Sprintf("the access list takes 1 to %d", mostPublicRanges), "list the addresses from which people work")
	}
	s.validateAdminRanges(publicAPIPath+".cidrs", p.CIDRs, p.OpenToTheWorld)
	const name = publicAPIPath + ".name"
	if e.DNS == nil {
		if p.Name != "" {
			s.refuse(name, "has no zone", "it is the name of a record in dns.zone", "write dns.zone, or remove the name")
		}
		return
	}
	s.validateRecord(name, p.Name, canonicalName(e.DNS.Zone), false)
	isHost := func(h EdgeHost) bool { return canonicalName(h.Name) == e.PublicAPIName() }
	if record := e.PublicAPIRecord(); record == canonicalName(e.DNS.API) || record == canonicalName(e.DNS.Edge) ||
		slices.ContainsFunc(e.Edge.Hosts, isHost) {
		s.refuse(name, quoted(record)+" is the name of another record of the file", "one name cannot have both addresses",
			"choose another name")
	}
}

func (p *PublicAPI) warnings(warn func(path, what, why, hint string)) {
	if p == nil {
		return
	}
	const path = publicAPIPath + ".openToTheWorld"
	rangeWarnings(publicAPIPath+".cidrs", p.CIDRs, warn)
	if wide := widestRanges(p.CIDRs); len(wide) > 0 {
		warn(about(path, wide...), "is true", "strangers can try to log in to Kubernetes, and a leaked token works anywhere",
			"list only the addresses that you use, and remove it")
	}
}
