package estate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Scaleway opens regions and zones after bastide is built. So one that the tables lack only gets a warning, and
// Scaleway's API decides when a plan is made.

// The forms of their names. Zones are numbered from 1, and no region has more than three, so a high number is a slip.
var (
	regionForm = regexp.MustCompile(`^[a-z]{2}-[a-z]{3}$`)
	zoneForm   = regexp.MustCompile(`^[a-z]{2}-[a-z]{3}-[1-6]$`)
)

// regions and zonesOf are the regions and zones in Scaleway's SDK 1.45.
var (
	regions = []string{"fr-par", "nl-ams", "pl-waw", "it-mil"}
	zonesOf = map[string][]string{
		"fr-par": {"fr-par-1", "fr-par-2", "fr-par-3"},
		"nl-ams": {"nl-ams-1", "nl-ams-2", "nl-ams-3"},
		"pl-waw": {"pl-waw-1", "pl-waw-2", "pl-waw-3"},
		"it-mil": {"it-mil-1", "it-mil-2", "it-mil-3"},
	}
)

// newRegions have products that the SDK does not list for them, so its lists say nothing about their zones.
var newRegions = []string{"it-mil"}

// onlyForNodes are the zones without public gateways and load balancers.
var onlyForNodes = []string{"fr-par-3"}

// RegionOf is the region of a zone.
func RegionOf(zone string) string { return strings.TrimRight(zone, "-0123456789") }

// KnownZone says whether the built-in tables know what a zone offers.
func KnownZone(zone string) bool {
	region := RegionOf(zone)
	return slices.Contains(zonesOf[region], zone) && !slices.Contains(newRegions, region)
}

// Zones are the zones that are known to have all that an estate needs.
func Zones() []string {
	return slices.DeleteFunc(homeZones(regions...), func(zone string) bool { return !KnownZone(zone) })
}

// nodeZones are the zones of the given regions. A region that the table lacks has at least a first one.
func nodeZones(in ...string) (zones []string) {
	for _, region := range in {
		if zonesOf[region] == nil {
			zones = append(zones, region+"-1")
		}
		zones = append(zones, zonesOf[region]...)
	}
	return zones
}

// homeZones are those of nodeZones that can be in scaleway.zones.
func homeZones(in ...string) []string {
	return slices.DeleteFunc(nodeZones(in...), func(zone string) bool { return slices.Contains(onlyForNodes, zone) })
}

// canBeRegion takes a name that is close to a known one for a slip.
func canBeRegion(name string) bool {
	return slices.Contains(regions, name) || (regionForm.MatchString(name) && Nearest(name, regions) == "")
}

// validateZone refuses what cannot be a zone of the region, and proposes the known ones.
func (s *source) validateZone(path, zone, region string, known []string) {
	if canBeRegion(region) && (!zoneForm.MatchString(zone) || RegionOf(zone) != region) {
		s.refuse(path, fmt.Sprintf("%q is not a zone of %s", brief(zone), region), "an estate is in one region",
			"write "+oneOfText(known))
	}
}

func (s *source) validateHome(path, zone, region string) {
	s.validateZone(path, zone, region, homeZones(region))
	if RegionOf(zone) == region && slices.Contains(onlyForNodes, zone) {
		s.refuse(path, zone+" does not have public gateways or load balancers",
			"a private estate needs them in the zone of its nodes", "write "+oneOfText(homeZones(region)))
	}
}

// validateNodeZones checks over which zones nodes are spread. They need no gateway or load balancer there.
func (s *source) validateNodeZones(path string, zones []string, region string) {
	for i, zone := range zones {
		s.validateZone(indexed(path, i), zone, region, nodeZones(region))
	}
	s.noRepeat(path, zones)
}

// zoneWarnings warns of a region that the tables do not describe, or else of each such zone.
func (e *Estate) zoneWarnings(warn func(path, what, why, hint string)) {
	unknown := func(path, place string) {
		warn(about(path, place), "bastide does not know what Scaleway offers in "+place,
			"up creates nothing unless Scaleway has the estate's products there", "make a plan, which asks Scaleway")
	}
	if region := e.Scaleway.Region; region != "" && !KnownZone(region+"-1") {
		unknown("scaleway.region", region)
		return
	}
	list := func(path string, zones []string) {
		for i, zone := range zones {
			if !KnownZone(zone) {
				unknown(indexed(path, i), zone)
			}
		}
	}
	list("scaleway.zones", e.Scaleway.Zones)
	list("controlPlane.zones", e.ControlPlane.Zones)
	for i, p := range e.Pools {
		list(indexed("pools", i)+".zones", p.Zones)
	}
}

// RegionZones lists the known zones of an estate's region, and those that its nodes use.
func RegionZones(e *Estate) []string {
	all := slices.Concat(zonesOf[e.Scaleway.Region], e.NodeZones())
	slices.Sort(all)
	return slices.Compact(all)
}
