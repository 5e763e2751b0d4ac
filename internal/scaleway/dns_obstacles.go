package scaleway

import (
	"fmt"
	"slices"
	"strings"

	"bastide/internal/plan/blueprint"

	domain "github.com/scaleway/scaleway-sdk-go/api/domain/v2beta1"
)

// zoneList is the DNS zones that were read.
type zoneList []*zone

func (all zoneList) named(name string) *zone {
	if i := slices.IndexFunc(all, func(z *zone) bool { return z.name == name }); i >= 0 {
		return all[i]
	}
	return nil
}

// at returns the records of a name that have one of some types.
func (z *zone) at(name string, types ...domain.RecordType) (out []*domain.Record) {
	for _, r := range z.records {
		if slices.Contains(types, r.Type) && fullName(r.Name, z.name) == name {
			out = append(out, r)
		}
	}
	return out
}

// has reports whether a name exists in the sense of DNS: it, or a name below it, has a record.
func (z *zone) has(name string) bool {
	return slices.ContainsFunc(z.records, func(r *domain.Record) bool {
		return inDomain(fullName(r.Name, z.name), name)
	})
}

func inDomain(name, top string) bool { return strings.HasSuffix("."+name, "."+top) }

func parentDomain(name string) string {
	_, parent, _ := strings.Cut(name, ".")
	return parent
}

// hides says why no client would find a record of the zone z. It is empty if clients would.
func (all zoneList) hides(z *zone, name string) string {
	for at := name; inDomain(at, z.name); at = parentDomain(at) {
		switch {
		case at != z.name && (all.named(at) != nil || len(z.at(at, domain.RecordTypeNS)) > 0):
			return fmt.Sprintf("%s is a zone of its own, so no client would ask %s for this name; "+
				"write dns.zone: %[1]s, or choose another name", at, z.name)
		case at != name && len(z.at(at, domain.RecordTypeDNAME)) > 0:
			return "the DNAME record of " + at + " redirects all names below it; delete it, or choose another name"
		}
	}
	return ""
}

// namesInTheWay refuses the file's records if their zone is missing, or if no client would find them. bastide never
// creates a zone: it is a person's, and costs money.
func (r *reader) namesInTheWay() {
	if r.dnsZone() == "" {
		return
	}
	names := recordNames(r.estate)
	hosts := len(r.estate.Edge.ZoneHosts())
	all := zoneList(r.f.zones)
	z := all.named(r.dnsZone())
	for i, name := range names {
		step := blueprint.ID(blueprint.KindDNSRecord, name)
		if z == nil {
			r.inTheWay(step, noZone(r.dnsZone()))
			continue
		}
		switch why := all.hides(z, name); {
		case why == "":
		case i >= hosts && len(r.setOf(z.records, name, z.name).own) > 0: // the estate runs without it
			r.inv.Warnings = append(r.inv.Warnings, "the DNS record "+name+" has no effect: "+why)
		default:
			r.inTheWay(step, why)
		}
	}
	if z != nil {
		r.inv.DNSPending = slices.Concat(r.inv.DNSPending, all.forbidCertificates(r.estate.Edge), z.leaveWildcards(names))
	}
}

// leaveWildcards names what a wildcard stops answering for when the file's records are created. A wildcard covers only
// names that do not exist, and a record makes all names above it exist.
func (z *zone) leaveWildcards(names []string) (lines []string) {
	for _, name := range names {
		top := name // the highest name that begins to exist
		for at := parentDomain(name); at != z.name && inDomain(at, z.name) && !z.has(at); at = parentDomain(at) {
			top = at
		}
		wildcard := "*." + parentDomain(top)
		if !slices.Contains(names, top) && (slices.Contains(names, wildcard) || len(z.at(wildcard, answering...)) > 0) {
			lines = append(lines, fmt.Sprintf("with the new record %s, %s does not answer for %s or the names below it; "+
				"if you use them, give them their own records", name, wildcard, top))
		}
	}
	return lines
}
