package scaleway

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	domain "github.com/scaleway/scaleway-sdk-go/api/domain/v2beta1"
)

// zone is a DNS zone with its records.
type zone struct {
	name    string
	project string
	status  domain.DNSZoneStatus
	message string
	records []*domain.Record
}

// fullName is a record's name with its zone's. Records name themselves relative
// to the zone; the zone's top has no name, or @. An escaped asterisk is one.
func fullName(record, zone string) string {
	name := strings.ReplaceAll(resources.CanonicalName(record), `\052`, "*")
	switch {
	case name == "" || name == "@" || name == zone:
		return zone
	case strings.HasSuffix(record, "."):
		return name // absolute already
	}
	return name + "." + zone
}

// findZones reads the zones that can hold records of the estate: the file's,
// whosever project it is in, and all of the project's, where an earlier file may
// have left some. It misses those that an earlier file left in a zone of another project.
func (c *Cloud) findZones(ctx context.Context) ([]*zone, error) {
	all, err := c.resources().ListZones(ctx)
	if err != nil {
		return nil, err
	}
	own := func(z *domain.DNSZone) bool { return resources.ZoneName(z) == c.dnsZone() }
	if c.dnsZone() != "" && !slices.ContainsFunc(all, own) {
		// The simulated region has a domain only once a call has named it. If this call fails, the whole list counts.
		named, _ := c.resources().ListZones(ctx, c.dnsZone())
		if i := slices.IndexFunc(named, own); i >= 0 {
			all = append(all, named[i])
		}
	}
	var zones []*zone
	for _, z := range all {
		name := resources.ZoneName(z)
		if z.ProjectID != c.Project && name != c.dnsZone() {
			continue
		}
		zones = append(zones, &zone{name: name, project: z.ProjectID, status: z.Status, message: orZero(z.Message)})
	}
	err = api.Together(ctx, len(zones), func(ctx context.Context, i int) (err error) {
		zones[i].records, err = c.resources().ListRecords(ctx, zones[i].name)
		if api.NotFound(err) {
			err = nil // the zone was being deleted and is gone now
		}
		return err
	})
	return zones, err
}

// dnsZone is the zone that the file names, or "".
func (c *Cloud) dnsZone() string {
	if c.estate.DNS == nil {
		return ""
	}
	return resources.CanonicalName(c.estate.DNS.Zone)
}

// comment is a record's mark. Records carry no tags; a comment is made and goes
// with its record in one call and is not published, unlike a TXT record next to
// it.
func (c *Cloud) comment() string { return blueprint.TagEstate + c.estate.Name }

func (c *Cloud) ownRecord(r *domain.Record) bool {
	here := placeIn(r) == "" || placeIn(r) == placeOf(c.estate) || c.takesRecords.Load()
	return here && slices.Contains(strings.Fields(orZero(r.Comment)), c.comment())
}

// recordSet is what a zone has under one name.
type recordSet struct {
	own []*domain.Record // with the estate's mark
	// other is a record without the mark that answers to the same question.
	other *domain.Record
}

// answering are the types of records that lead a name somewhere. An IPv6 address
// counts: most clients would prefer it to ours.
var answering = []domain.RecordType{domain.RecordTypeA, domain.RecordTypeAAAA, domain.RecordTypeCNAME, domain.RecordTypeALIAS,
	domain.RecordTypeDNAME}

// setOf gathers the records of a name. Texts of others do not matter; an address
// of either family, or an alias, of others would be answered in addition to ours or
// instead of it.
func (c *Cloud) setOf(records []*domain.Record, name, zone string) recordSet {
	var set recordSet
	for _, r := range records {
		switch {
		case fullName(r.Name, zone) != name:
		case c.ownRecord(r):
			set.own = append(set.own, r)
		case slices.Contains(answering, r.Type):
			set.other = r
		}
	}
	return set
}

// value is a record's data as it is compared.
func value(r *domain.Record) string {
	if a, err := netip.ParseAddr(r.Data); err == nil {
		return a.String()
	}
	return resources.CanonicalName(r.Data)
}

// spec is what a set of the estate's own records says. TTLs that differ count as
// one that the file cannot ask for.
func (s recordSet) spec(zone string) blueprint.DNSRecord {
	spec := blueprint.DNSRecord{Zone: zone, Type: string(s.own[0].Type), TTL: int(s.own[0].TTL), Host: isHost(s.own[0])}
	for _, r := range s.own {
		spec.Values = append(spec.Values, valuesOf(r)...)
		spec.Check = cmp.Or(spec.Check, checkText(r))
		if r.Type != s.own[0].Type {
			spec.Type = "several"
		}
		if int(r.TTL) != spec.TTL {
			spec.TTL = 0
		}
	}
	return spec
}

func recordStrange(r *domain.Record, name string) string {
	return fmt.Sprintf("the zone already has the record %s %s %s without the estate's comment", name, r.Type, r.Data)
}

// otherRecord says whose a record is that has the name of a step.
func (c *Cloud) otherRecord(r *domain.Record, name string) string {
	if r.Comment != nil {
		for _, word := range strings.Fields(*r.Comment) {
			if word == c.comment() {
				return namesakesRecord(c.estate, name, placeIn(r))
			}
			if other, marked := strings.CutPrefix(word, blueprint.TagEstate); marked {
				return c.elses("the record "+name, other)
			}
		}
	}
	field := "dns"
	if slices.ContainsFunc(c.estate.Edge.Hosts, func(h estate.EdgeHost) bool { return h.Name == name }) {
		field = "edge.hosts"
	}
	return fmt.Sprintf("%s; delete it, choose another name in %s, or hand it over with the comment %s",
		recordStrange(r, name), field, recordMark(c.estate))
}

// records claims records by their comment and their name.
func (r *reader) records() {
	for _, z := range r.f.zones {
		names := map[string]bool{}
		for _, v := range z.records {
			names[fullName(v.Name, z.name)] = true
		}
		for _, name := range slices.Sorted(maps.Keys(names)) {
			r.record(z, name)
		}
	}
	r.namesInTheWay()
}

func (r *reader) record(z *zone, name string) {
	set, step := r.setOf(z.records, name, z.name), blueprint.ID(blueprint.KindDNSRecord, name)
	if set.other != nil {
		r.inTheWay(step, r.otherRecord(set.other, name))
		r.inv.ContestsRecords = r.inv.ContestsRecords || slices.Contains(recordNames(r.estate), name)
	}
	if len(set.own) == 0 {
		return
	}
	spec := set.spec(z.name)
	if len(spec.Values) == 1 && r.estate.EdgeHasOneNode() {
		spec.Check = "" // a check that such a record still has changes no answer, so it is no drift
	}

	it := Item{Step: step, Name: name, CloudID: set.own[0].ID, Settled: true, on: z.name, Spec: spec}
	if z.status == domain.DNSZoneStatusError || z.status == domain.DNSZoneStatusLocked {
		it.Broken = fmt.Sprintf("the zone %s is in the state %s %s", z.name, z.status, z.message)
	}
	it.evidence = evidenceOf(set, r.inv)
	if r.claimsRecord(z, it, placeIn(set.own[0])) {
		r.add(it)
	}
}

const seesNoZone = "the API key sees no DNS zone"

func noZone(name string) string {
	return fmt.Sprintf(seesNoZone+" %s, and bastide does not create zones; "+
		"correct dns.zone, create the zone in the Scaleway console, or give the key DomainsDNSFullAccess in its project",
		name)
}
