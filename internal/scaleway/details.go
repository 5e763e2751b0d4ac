package scaleway

import (
	"cmp"
	"slices"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
)

// Details returns what the listings said beyond the specs, by the CloudID of items.
func (c *Cloud) Details(inv *Inventory) map[string]plan.Details {
	d := details{}
	d.network(inv.listings)
	d.nodes(inv.listings)
	d.services(inv.listings)
	for _, z := range inv.listings.zones {
		for _, r := range z.records {
			if c.ownRecord(r) {
				d.records(c.setOf(z.records, fullName(r.Name, z.name), z.name))
			}
		}
	}
	return d
}

type details map[string]plan.Details

func (d details) network(f *found) {
	for _, v := range f.vpcs {
		d[v.ID] = plan.Details{Tags: v.Tags}
	}
	for _, v := range f.networks {
		d[v.ID] = plan.Details{Tags: v.Tags}
	}
	for _, v := range f.addresses { // first, because IPAM also lists the public addresses of other products
		d[v.ID] = plan.Details{Tags: v.Tags}
	}
	for _, v := range f.gatewayIPs {
		d[v.ID] = plan.Details{Tags: v.Tags}
	}
	for _, v := range f.gateways {
		d[v.ID] = plan.Details{Tags: v.Tags}
	}
	for _, v := range f.publicIPs {
		d[v.ID] = plan.Details{Tags: v.Tags}
	}
	for _, v := range f.edgeIPs {
		d[v.ID] = plan.Details{Tags: v.Tags}
	}
	for _, v := range f.balancers {
		d[v.ID] = plan.Details{Tags: v.Tags}
	}
	for _, v := range f.groups {
		d[v.ID] = plan.Details{Tags: v.Tags, Rules: exactRules(f.rules[v.ID])}
	}
}

// exactRules keeps the order of rules, and the difference between a port and a range of one port.
func exactRules(live []*instance.SecurityGroupRule) []blueprint.Rule {
	live = slices.DeleteFunc(slices.Clone(live), func(r *instance.SecurityGroupRule) bool { return !r.Editable })
	slices.SortStableFunc(live, func(a, b *instance.SecurityGroupRule) int { return cmp.Compare(a.Position, b.Position) })
	rules := rulesOf(live)
	for i, r := range live {
		rules[i].PortTo = int(orZero(r.DestPortTo))
	}
	return rules
}

func (d details) nodes(f *found) {
	for _, v := range f.placements {
		d[v.ID] = plan.Details{Tags: v.Tags}
	}
	for _, v := range f.images {
		d[v.ID] = plan.Details{Tags: v.Tags}
	}
	for _, v := range f.volumes {
		d[v.ID] = plan.Details{Tags: v.Tags, Snapshot: orZero(v.ParentSnapshotID)}
	}
	for _, v := range f.servers {
		d[v.ID] = plan.Details{Tags: v.Tags, Protected: v.Protected, Boots: orZero(v.Volumes["0"]).Boot}
		for _, n := range v.PrivateNics {
			d[n.ID] = plan.Details{Tags: n.Tags}
		}
	}
	for _, v := range f.metal {
		options := map[string]string{}
		for _, o := range v.Options {
			options[o.ID] = o.Name
		}
		d[v.ID] = plan.Details{Tags: v.Tags, Description: v.Description, Offer: v.OfferID, Options: options}
	}
}

func (d details) services(f *found) {
	for _, v := range f.databases {
		settings := map[string]string{}
		for _, s := range v.InitSettings {
			settings[s.Name] = s.Value
		}
		d[v.ID] = plan.Details{Tags: v.Tags, Encrypted: orZero(v.Encryption).Enabled, InitSettings: settings}
	}
	for _, v := range f.secrets {
		d[v.ID] = plan.Details{Tags: v.Tags, Description: orZero(v.Description)}
	}
	for _, v := range f.namespaces {
		d[v.ID] = plan.Details{Description: v.Description}
	}
	for _, b := range f.buckets {
		d[b.name] = plan.Details{BucketTags: b.marks}
	}
}

func (d details) records(set recordSet) {
	values, checks := map[string]string{}, map[string]plan.RecordCheck{}
	for _, r := range set.own {
		values[r.ID] = r.Data
		if c := r.HTTPServiceConfig; c != nil {
			checks[r.ID] = plan.RecordCheck{IPs: c.IPs, URL: c.URL, Text: orZero(c.MustContain), Agent: orZero(c.UserAgent),
				Strategy: string(c.Strategy)}
		}
	}
	d[set.own[0].ID] = plan.Details{Records: values, Checks: checks}
}
