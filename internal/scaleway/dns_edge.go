package scaleway

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"

	domain "github.com/scaleway/scaleway-sdk-go/api/domain/v2beta1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
)

// hostWord is in the comment of a record of edge.hosts. up deletes such a record when its host leaves the file.
const hostWord = "bastide:host"

func isHost(r *domain.Record) bool {
	return slices.Contains(strings.Fields(orZero(r.Comment)), hostWord)
}

func (it Item) isHost() bool {
	r, _ := it.Spec.(blueprint.DNSRecord)
	return r.Host
}

// checkOf is the health check that bastide gave a record, or nil. A user's own check is not compared.
func checkOf(r *domain.Record) *domain.RecordHTTPServiceConfig {
	if c := r.HTTPServiceConfig; c != nil && strings.HasSuffix(c.URL, estate.EdgeCheckPath) {
		return c
	}
	return nil
}

// valuesOf are all addresses that a record can answer with, sorted. That includes the fallback of a health check.
func valuesOf(r *domain.Record) []string {
	all := []string{value(r)}
	if c := checkOf(r); c != nil {
		for _, ip := range c.IPs {
			all = append(all, ip.String())
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

// checkText is a record's health check as it is compared.
func checkText(r *domain.Record) string {
	c := checkOf(r)
	switch {
	case c == nil:
		return ""
	case orZero(c.MustContain) != estate.EdgeCheckText || c.Strategy != domain.RecordHTTPServiceConfigStrategyAll ||
		len(c.IPs) != len(valuesOf(r)):
		return c.URL + ", with other settings"
	}
	return c.URL
}

// wantedRecords are the records of a name: one for each address, or one with a health check of all. Its strategy
// answers with all healthy addresses, so that a client can try the next one.
func (c *Cloud) wantedRecords(relative string, want blueprint.DNSRecord) (out []*domain.Record) {
	comment := recordMark(c.estate)
	if want.Host {
		comment += " " + hostWord
	}
	check := &domain.RecordHTTPServiceConfig{URL: want.Check, MustContain: new(estate.EdgeCheckText),
		UserAgent: new("bastide-health-check"),
		Strategy:  domain.RecordHTTPServiceConfigStrategyAll}
	for _, v := range want.Values {
		out = append(out, &domain.Record{Name: relative, Type: domain.RecordType(want.Type), Data: v, TTL: uint32(want.TTL),
			Comment: &comment})
		check.IPs = append(check.IPs, net.ParseIP(v))
	}
	if want.Check == "" || len(out) == 0 {
		return out
	}
	out[0].HTTPServiceConfig = check
	return out[:1]
}

func sameRecord(a, b *domain.Record) bool {
	samePlace := placeIn(a) == "" || placeIn(a) == placeIn(b)
	return samePlace && a.Type == b.Type && a.TTL == b.TTL && isHost(a) == isHost(b) &&
		checkText(a) == checkText(b) && slices.Equal(valuesOf(a), valuesOf(b))
}

// Point adds addresses to the edge's records that exist, and takes one out, in one change of the zone. The last
// address of a record stays. It returns how long clients may still use that address; 0 if no record lacks it.
func (c *Cloud) Point(
	ctx context.Context, records []blueprint.Step, in []netip.Addr, out netip.Addr,
) (time.Duration, error) {
	return c.changeEdge(ctx, func(all []*domain.Record) ([]*domain.RecordChange, time.Duration) {
		return c.edgeRecordChanges(all, records, in, out)
	})
}

// Withdraw takes an address out of the edge's records, even if it is their last. That is for an address that is given
// up, because Scaleway may hand it to another customer.
func (c *Cloud) Withdraw(ctx context.Context, records []blueprint.Step, out netip.Addr) error {
	if len(records) == 0 || !out.IsValid() {
		return nil
	}
	return errOf(c.changeEdge(ctx, func(all []*domain.Record) (changes []*domain.RecordChange, _ time.Duration) {
		for _, step := range records {
			set := c.setOf(all, step.Name, c.dnsZone())
			if len(set.own) == 0 {
				continue
			}
			want := set.spec(c.dnsZone())
			if i := slices.Index(want.Values, out.String()); i >= 0 {
				want.Values = slices.Delete(want.Values, i, i+1)
				changes = append(changes, c.recordChanges(set.own, relativeName(step.Name, c.dnsZone()), want)...)
			}
		}
		return changes, 0
	}))
}

// changeEdge makes the changes that decide returns for the zone's records, until it returns none.
func (c *Cloud) changeEdge(
	ctx context.Context, decide func([]*domain.Record) ([]*domain.RecordChange, time.Duration),
) (ttl time.Duration, err error) {
	c.zoneChange.Lock()
	defer c.zoneChange.Unlock()
	zone := c.dnsZone()
	var changes []*domain.RecordChange
	look := func(ctx context.Context) (time.Duration, bool, error) {
		all, err := c.resources().ListRecords(ctx, zone)
		if err != nil {
			return 0, false, err
		}
		changes, ttl = decide(all)
		return ttl, len(changes) == 0, nil
	}
	_, done, err := look(ctx)
	for n := 1; err == nil && !done; n++ {
		failure := c.changeZone(ctx, zone, changes)
		if failure != nil && !api.Uncertain(failure) && !nameTaken(failure) && !api.NotFound(failure) {
			err = failure
			break
		}
		_, done, err = api.LookAgain(ctx, c.Caller, api.ForVisible, look)
		if err == nil && !done && (failure == nil || n == api.Attempts) {
			if err = failure; err == nil {
				err = fmt.Errorf("the zone %s does not show the change within %s", zone, api.ForVisible)
			}
		}
	}
	if err == nil {
		err = c.resources().ZoneActive(ctx, zone)
	}
	if err != nil {
		return 0, c.Failed("could not change the DNS records of the edge", err)
	}
	return ttl, nil
}

// edgeRecordChanges computes the changes for Point, and the longest TTL among the records that then lack the address
// out.
func (c *Cloud) edgeRecordChanges(
	all []*domain.Record, records []blueprint.Step, in []netip.Addr, out netip.Addr,
) (changes []*domain.RecordChange, ttl time.Duration) {
	zone := c.dnsZone()
	for _, step := range records {
		set := c.setOf(all, step.Name, zone)
		if len(set.own) == 0 {
			continue
		}
		want := set.spec(zone)
		if want.Type != string(domain.RecordTypeA) {
			continue // up refuses it
		}
		for _, r := range set.own {
			want.TTL = max(want.TTL, int(r.TTL))
			if check := checkOf(r); check != nil {
				want.Check = check.URL
			}
		}
		for _, a := range in {
			want.Values = append(want.Values, a.String())
		}
		want.Values = slices.Compact(slices.Sorted(slices.Values(want.Values)))
		rest := slices.DeleteFunc(slices.Clone(want.Values), func(v string) bool { return v == out.String() })
		if len(rest) > 0 {
			want.Values = rest
			ttl = max(ttl, time.Duration(want.TTL)*time.Second)
		}
		changes = append(changes, c.recordChanges(set.own, relativeName(step.Name, zone), want)...)
	}
	return changes, ttl
}

func relativeName(name, zone string) string {
	return strings.TrimSuffix(strings.TrimSuffix(name, zone), ".")
}

// removeHost deletes the record of a host that left the file.
func (c *Cloud) removeHost(ctx context.Context, s blueprint.Step, r blueprint.DNSRecord) (plan.Observed, error) {
	if err := c.removeRecord(ctx, Item{Kind: s.Kind, Name: s.Name, on: r.Zone}); err != nil {
		return plan.Observed{}, c.Failed("could not delete the DNS record "+s.Name, err)
	}
	return plan.Observed{Step: s.ID, Status: "removed", Settled: true}, nil
}

// Balanced returns the servers of the load balancer that has the edge's address, and whether each passes all its
// health checks. There are none without that load balancer.
func (c *Cloud) Balanced(ctx context.Context) (map[netip.Addr]bool, error) {
	ips, err := c.resources().ListEdgeIPs(ctx, c.markTags())
	i := slices.IndexFunc(ips, func(ip *lb.IP) bool {
		return c.marked(ip.Tags) && stepOf(ip.Tags) == blueprint.ID(blueprint.KindEdgeIP, c.estate.Name+"-edge") &&
			ip.LBID != nil
	})
	if err != nil || i < 0 {
		return nil, err
	}
	stats, err := c.resources().ListBackendStats(ctx, *ips[i].LBID)
	out := map[netip.Addr]bool{}
	for _, s := range stats {
		at, _ := netip.ParseAddr(s.IP)
		passed, seen := out[at]
		out[at] = (passed || !seen) && s.ServerState == lb.BackendServerStatsServerStateRunning
	}
	return out, err
}
