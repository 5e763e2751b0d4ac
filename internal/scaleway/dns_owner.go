package scaleway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	domain "github.com/scaleway/scaleway-sdk-go/api/domain/v2beta1"
)

// placeWord begins the word of a record's comment that has the estate's project and region. A zone serves all projects
// and regions, so the name alone does not tell two estates apart. Records of format 4 and earlier lack the word.
const placeWord = "bastide:place="

func placeOf(e *estate.Estate) string { return e.Scaleway.Project + "/" + e.Scaleway.Region }

// recordMark is the comment that makes a record the estate's.
func recordMark(e *estate.Estate) string {
	return blueprint.TagEstate + e.Name + " " + placeWord + placeOf(e)
}

// placeIn is empty for a record without the word.
func placeIn(r *domain.Record) string { return tagged(strings.Fields(orZero(r.Comment)), placeWord) }

// recordNames are the full names of the file's records, the hosts first.
func recordNames(e *estate.Estate) (names []string) {
	if e.DNS == nil {
		return nil
	}
	for _, h := range e.Edge.ZoneHosts() {
		names = append(names, resources.CanonicalName(h.Name))
	}
	for _, relative := range []string{e.DNS.API, e.DNS.Edge, e.PublicAPIRecord()} {
		if relative != "" {
			names = append(names, blueprint.RecordName(relative, resources.CanonicalName(e.DNS.Zone)))
		}
	}
	return names
}

// recordEvidence is what ties the records of one name to the estate.
type recordEvidence struct {
	unplaced  bool // a comment lacks the estate's place
	elsewhere bool // they lead to none of the estate's addresses
	public    bool // they lead to a public one; a namesake can have the same private addresses
}

func evidenceOf(set recordSet, inv *Inventory) recordEvidence {
	out := recordEvidence{elsewhere: true}
	for _, r := range set.own {
		out.unplaced = out.unplaced || placeIn(r) != placeOf(inv.file)
		for _, it := range inv.Items {
			if address := blueprint.AddressIn(it.Spec); address.IsValid() && slices.Contains(valuesOf(r), address.String()) {
				out.elsewhere = false
				out.public = out.public || it.Kind != blueprint.KindAddress
			}
		}
	}
	return out
}

// unproven says that only the file's list of names ties the records to the estate.
func (e recordEvidence) unproven() bool { return e.unplaced && !e.public }

// claimsRecord decides whether records with the estate's name are the estate's, and reports those that may be.
func (r *reader) claimsRecord(z *zone, it Item, place string) bool {
	named := slices.Contains(recordNames(r.estate), it.Name)
	begun := slices.ContainsFunc(r.inv.Items, func(other Item) bool {
		return blueprint.AddressIn(other.Spec) != netip.Addr{}
	})
	switch {
	case !it.evidence.unproven(), named && (begun || z.project == r.Project || r.takesRecords.Load()):
		return true
	case named:
		r.inTheWay(it.Step, doubtfulRecord(r.estate, it.Name))
	case place == "":
		why := "its comment has the estate's name and no place, and it leads to no public address of this estate"
		r.inv.Lookalikes = append(r.inv.Lookalikes,
			Lookalike{Kind: blueprint.KindDNSRecord, Name: it.Name, ID: it.CloudID, Why: why})
		r.inv.DNSPending = append(r.inv.DNSPending, fmt.Sprintf("the DNS record %s stays: %s; "+
			"unless another estate %s needs it, delete it in the Scaleway console", it.Name, why, r.estate.Name))
	}
	return false
}

func doubtfulRecord(e *estate.Estate, name string) string {
	return fmt.Sprintf("the record %s leads elsewhere, and may belong to another estate that is called %s; "+
		"choose another name, or hand it over with the comment %s", name, e.Name, recordMark(e))
}

func namesakesRecord(e *estate.Estate, name, place string) string {
	project, region, _ := strings.Cut(place, "/")
	return fmt.Sprintf("the record %s belongs to the estate %s in %s of the project %s; if a rebuild has moved the "+
		"estate, this file is old; otherwise choose another name, or hand the record over with the comment %s",
		name, e.Name, region, project, recordMark(e))
}

// RecordMarks writes the estate's place into the comments of its DNS records. What they answer stays the same.
type RecordMarks struct{ Cloud *Cloud }

// TakeOver makes the records that the file names count as the estate's from now on, even if they are a namesake's.
// Only a rebuild does that.
func (m RecordMarks) TakeOver() { m.Cloud.takesRecords.Store(true) }

// Lacking lists the records that lead to the estate, are not in dispute, and lack its place.
func (m RecordMarks) Lacking(inv *Inventory) []Item {
	return slices.DeleteFunc(slices.Clone(inv.Items), func(it Item) bool {
		disputed := it.evidence.unproven() && inv.Namesakes.Possible() && !m.Cloud.takesRecords.Load()
		return !it.evidence.unplaced || it.evidence.elsewhere || disputed
	})
}

// Write marks these records.
func (m RecordMarks) Write(ctx context.Context, records []Item) error {
	m.Cloud.zoneChange.Lock()
	defer m.Cloud.zoneChange.Unlock()
	for _, it := range records {
		if err := m.write(ctx, it); err != nil {
			return m.Cloud.Failed("could not write the estate's place into the comment of the DNS record "+it.Name, err)
		}
	}
	return nil
}

func (m RecordMarks) write(ctx context.Context, it Item) error {
	c := m.Cloud
	all, err := c.resources().ListRecords(ctx, it.on)
	if err != nil {
		return err
	}
	var changes []*domain.RecordChange
	for _, r := range c.setOf(all, it.Name, it.on).own {
		if placeIn(r) == placeOf(c.estate) {
			continue
		}
		words := slices.DeleteFunc(strings.Fields(*r.Comment), func(w string) bool { return strings.HasPrefix(w, placeWord) })
		marked := *r
		marked.ID = ""
		marked.UpdatedAt = nil
		marked.Comment = new(strings.Join(append(words, placeWord+placeOf(c.estate)), " "))
		changes = append(changes,
			&domain.RecordChange{Set: &domain.RecordChangeSet{ID: &r.ID, Records: []*domain.Record{&marked}}})
	}
	if len(changes) == 0 {
		return nil
	}
	if err := c.changeZone(ctx, it.on, changes); err != nil {
		return err
	}
	_, shown, err := api.LookAgain(ctx, c.Caller, api.ForVisible, func(ctx context.Context) (recordSet, bool, error) {
		all, err := c.resources().ListRecords(ctx, it.on)
		set := c.setOf(all, it.Name, it.on)
		return set, !slices.ContainsFunc(set.own, func(r *domain.Record) bool { return placeIn(r) != placeOf(c.estate) }), err
	})
	if err != nil || !shown {
		return cmp.Or(err, errors.New("the zone does not show it; give it the comment "+recordMark(c.estate)))
	}
	return c.resources().ZoneActive(ctx, it.on)
}
