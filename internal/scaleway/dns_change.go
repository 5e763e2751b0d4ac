package scaleway

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	domain "github.com/scaleway/scaleway-sdk-go/api/domain/v2beta1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// applyRecord brings the estate's records of one name to what is wanted, in one
// call that leaves all others alone.
func (c *Cloud) applyRecord(ctx context.Context, j job, want blueprint.DNSRecord) (plan.Observed, error) {
	if err := c.pointTo(j, &want); err != nil {
		return plan.Observed{}, err
	}
	zone := resources.CanonicalName(want.Zone)
	// Changes of one zone are made one after the other.
	c.zoneChange.Lock()
	defer c.zoneChange.Unlock()
	set, err := c.correctRecord(ctx, j.step.Name, zone, want)
	if err != nil {
		return plan.Observed{}, err
	}
	if err := c.resources().ZoneActive(ctx, zone); err != nil {
		return plan.Observed{}, err
	}
	want.Targets = nil
	return j.done(set.own[0].ID, "", present, want), nil
}

// pointTo fills in the addresses of the record's targets, which may have been made in this run.
func (c *Cloud) pointTo(j job, want *blueprint.DNSRecord) error {
	if len(want.Values) > 0 {
		return nil
	}
	for _, target := range want.Targets {
		o, _ := j.known.Get(target)
		address := blueprint.AddressIn(o.Spec)
		if !address.IsValid() {
			return fmt.Errorf("%s does not exist yet", target)
		}
		want.Values = append(want.Values, address.String())
	}
	return nil
}

// correctRecord makes the change and looks until it shows. After a lost answer
// it looks before it tries again.
func (c *Cloud) correctRecord(ctx context.Context, name, zone string, want blueprint.DNSRecord) (recordSet, error) {
	look := func(ctx context.Context) (recordSet, error) {
		all, err := c.resources().ListRecords(ctx, zone)
		if api.NotFound(err) {
			return recordSet{}, outcome.Fail(fmt.Sprintf("could not set the DNS record %s", name), noZone(zone),
				"then run the command again").Because(err)
		}
		return c.setOf(all, name, zone), err
	}
	for n := 1; ; n++ {
		set, err := look(ctx)
		if err != nil {
			return set, err
		}
		if set.other != nil {
			return set, outcome.Fail(fmt.Sprintf("could not set the DNS record %s", name), recordStrange(set.other, name),
				"remove it, or choose another name in dns; then run the command again")
		}
		relative := relativeName(name, zone)
		changes := c.recordChanges(set.own, relative, want)
		if len(changes) == 0 {
			return set, nil
		}
		err = c.changeZone(ctx, zone, changes)
		// A change that was made and asked for again, because its answer was lost,
		// finds its record there, or the one that it replaced gone.
		if doubt := api.Uncertain(err) || nameTaken(err) || api.NotFound(err); err != nil && (!doubt || n == api.Attempts) {
			return set, err
		}
		lag := api.ForVisible
		if err != nil {
			lag = c.Lag(err)
		}
		set, shown, lookErr := api.LookAgain(ctx, c.Caller, lag, func(ctx context.Context) (recordSet, bool, error) {
			set, err := look(ctx)
			return set, err == nil && set.other == nil && len(c.recordChanges(set.own, "", want)) == 0, err
		})
		switch {
		case lookErr != nil || shown:
			return set, lookErr
		case err != nil && !api.Uncertain(err) && reflect.DeepEqual(changes, c.recordChanges(set.own, relative, want)):
			return set, err // it was not made, and asking again would be answered the same
		case err == nil && set.other != nil:
			return set, outcome.Fail(fmt.Sprintf("the DNS record %s lacks the estate's comment", name),
				"Scaleway did not store the comment",
				"write "+recordMark(c.estate)+" into the record's comment in the Scaleway console; then run the command again")
		case err == nil:
			return set, outcome.Fail(fmt.Sprintf("the DNS record %s did not appear within %s", name, api.ForVisible),
				"Scaleway accepted the change, but does not show it", api.Again)
		}
	}
}

// recordChanges is what turns the estate's records of a name into the wanted
// ones. Each names a record by its ID: naming them by their fields would take
// those of others along.
func (c *Cloud) recordChanges(own []*domain.Record, relative string, want blueprint.DNSRecord) []*domain.RecordChange {
	missing := c.wantedRecords(relative, want)
	var wrong []*domain.Record
	for _, r := range own {
		if i := slices.IndexFunc(missing, func(w *domain.Record) bool { return sameRecord(r, w) }); i >= 0 {
			missing = slices.Delete(missing, i, i+1)
			continue
		}
		wrong = append(wrong, r)
	}
	var changes, deletions []*domain.RecordChange
	for _, r := range missing {
		record := []*domain.Record{r}
		if len(wrong) > 0 {
			changes = append(changes, &domain.RecordChange{Set: &domain.RecordChangeSet{ID: &wrong[0].ID, Records: record}})
			wrong = wrong[1:]
			continue
		}
		changes = append(changes, &domain.RecordChange{Add: &domain.RecordChangeAdd{Records: record}})
	}
	for _, r := range wrong {
		deletions = append(deletions, &domain.RecordChange{Delete: &domain.RecordChangeDelete{ID: &r.ID}})
	}
	return append(deletions, changes...) // one of them may have the data that another record gets
}

// changeZone makes changes in a zone that exists. A zone that does not would
// otherwise be made on the way, and billed.
func (c *Cloud) changeZone(ctx context.Context, zone string, changes []*domain.RecordChange) error {
	return c.Steady(ctx, resources.ForZone, func(ctx context.Context) error {
		return errOf(c.domains.UpdateDNSZoneRecords(&domain.UpdateDNSZoneRecordsRequest{DNSZone: zone, Changes: changes,
			ReturnAllRecords: scw.BoolPtr(false), DisallowNewZoneCreation: true}, scw.WithContext(ctx)))
	})
}

// removeRecord deletes the estate's records of one name and leaves the zone, and
// all else in it.
func (c *Cloud) removeRecord(ctx context.Context, it Item) error {
	c.zoneChange.Lock()
	defer c.zoneChange.Unlock()
	own := func(ctx context.Context) ([]*domain.Record, error) {
		all, err := c.resources().ListRecords(ctx, it.on)
		set := c.setOf(all, it.Name, it.on)
		if err == nil && len(set.own) == 0 {
			err = &scw.ResourceNotFoundError{Resource: "DNS record", ResourceID: it.Name}
		}
		return set.own, err
	}
	return gone(ctx, c, it, resources.ForZone, own, func() error {
		all, err := own(ctx)
		if err != nil {
			return err
		}
		for _, r := range all {
			err := c.changeZone(ctx, it.on, []*domain.RecordChange{{Delete: &domain.RecordChangeDelete{ID: &r.ID}}})
			if err != nil && !api.NotFound(err) {
				return err
			}
		}
		return nil
	})
}

var recordHandler = handler{
	list: func(c *Cloud, ctx context.Context, f *found) (err error) {
		f.zones, err = c.findZones(ctx)
		return f.optional("the project's DNS zones", c.estate.DNS != nil, err)
	},
	claim:  (*reader).records,
	apply:  applying((*Cloud).applyRecord),
	remove: (*Cloud).removeRecord,
}
