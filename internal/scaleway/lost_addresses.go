package scaleway

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway/resources"
)

// A server in a lost zone may still run, and keeps its booked address. So its successor gets another one, with these
// tags. Nothing of the old server has to change for that.
const (
	tagReplaces  = "bastide:replaces="   // the ID of the old booking
	tagLostZones = "bastide:lost-zones=" // those of the file, separated by underscores
)

// successorTags are the tags of a booking that takes the place of others.
func successorTags(e *estate.Estate, old []*ipam.IP) (tags []string) {
	for _, ip := range old {
		tags = append(tags, tagReplaces+ip.ID)
	}
	if len(tags) > 0 {
		tags = append(tags, tagLostZones+strings.Join(e.Scaleway.LostZones, "_"))
	}
	return tags
}

// successorOf is the booking that has taken the place of another; nil if there is none.
func (f *found) successorOf(old *ipam.IP) *ipam.IP {
	tag := tagReplaces + old.ID
	for _, ip := range f.addresses {
		if slices.Contains(ip.Tags, tag) {
			return ip
		}
	}
	return nil
}

// setLostAside takes the bookings of nodes in lost zones from their steps. It refuses a file that would take those
// nodes for the present ones.
func (f *found) setLostAside(c *Cloud) error {
	unexplained := f.unexplained()
	for _, ip := range f.addresses {
		if _, _, ofNode := c.estate.ParseName(nodeOf(stepOf(ip.Tags))); !ofNode || !c.marked(ip.Tags) {
			continue
		}
		orphaned := func(n *resources.ListedNIC) bool { return n.ID == ip.Resource.ID }
		if next := f.successorOf(ip); next != nil {
			if err := requireLost(c.estate, next); err != nil {
				return err
			}
			f.lostAddresses = append(f.lostAddresses, ip)
		} else if len(c.estate.Scaleway.LostZones) > 0 && len(c.skipped) == 0 && slices.Contains(unexplained, ip) &&
			!slices.ContainsFunc(f.orphans, orphaned) {
			f.lostAddresses = append(f.lostAddresses, ip)
		}
	}
	for _, ip := range f.lostAddresses {
		ip.Tags = nil
	}
	return nil
}

func requireLost(e *estate.Estate, successor *ipam.IP) error {
	for zone := range strings.SplitSeq(tagged(successor.Tags, tagLostZones), "_") {
		if !e.Lost(zone) {
			return outcome.Refuse(nodeOf(stepOf(successor.Tags))+" was replaced because "+zone+" was declared lost",
				"the file does not say so, and the old node is not removed yet",
				advice.Sayf("pull the newest file, or write %s into scaleway.lostZones until `%s` has removed its nodes",
					zone, advice.Up()))
		}
	}
	return nil
}

// Fenced are the addresses that servers in lost zones still have, in order. The cluster shuts them out.
func (inv *Inventory) Fenced() (all []netip.Addr) {
	if inv.listings == nil {
		return nil
	}
	for _, ip := range inv.listings.lostAddresses {
		if orZero(ip.Resource).ID != "" {
			all = append(all, addressOf(ip))
		}
	}
	slices.SortFunc(all, netip.Addr.Compare)
	return all
}

// lostZoneLines tell what a reading leaves out.
func lostZoneLines(e *estate.Estate) (lines []string) {
	for _, zone := range e.Scaleway.LostZones {
		lines = append(lines, fmt.Sprintf("%s is declared lost, so what it has is left out; when it answers again, `%s` "+
			"deletes its old nodes", zone, advice.Up()))
	}
	return lines
}
