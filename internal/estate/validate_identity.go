package estate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// MaxNameLength limits the estate's name, so that every derived name (of nodes, load
// balancer, network) has at most 63 characters.
const MaxNameLength = 32

var (
	dnsLabel      = regexp.MustCompile(`^[a-z]([a-z0-9-]*[a-z0-9])?$`)
	canonicalUUID = regexp.MustCompile(`^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$`)
)

// zonesOf are the regions and zones in Scaleway's SDK 1.39.
var zonesOf = map[string][]string{
	"fr-par": {"fr-par-1", "fr-par-2", "fr-par-3"},
	"nl-ams": {"nl-ams-1", "nl-ams-2", "nl-ams-3"},
	"pl-waw": {"pl-waw-1", "pl-waw-2", "pl-waw-3"},
	"it-mil": {"it-mil-1", "it-mil-2", "it-mil-3"},
}

// lacking is what a zone does not offer, according to the same SDK, and every private
// estate needs.
var lacking = map[string]string{
	"fr-par-3": "public gateways or load balancers",
	"it-mil-1": "load balancers or block storage",
	"it-mil-2": "Instances, public gateways, load balancers or block storage",
	"it-mil-3": "Instances, public gateways, load balancers or block storage",
}

var regions = []string{"fr-par", "nl-ams", "pl-waw", "it-mil"}

func zoneHint(region string) string {
	if usable := usableZones(region); len(usable) > 0 {
		return "write " + oneOfText(usable)
	}
	return "choose another region: no zone of " + region + " has all that an estate needs"
}

// usableRegions are the regions with a zone that an estate can use.
func usableRegions() []string {
	return slices.DeleteFunc(slices.Clone(regions), func(region string) bool { return len(usableZones(region)) == 0 })
}

// Zones are all zones that an estate can use.
func Zones() []string { return usableZones(regions...) }

// usableZones are the zones of the given regions that an estate can use.
func usableZones(in ...string) []string {
	var out []string
	for _, region := range in {
		for _, zone := range zonesOf[region] {
			if lacking[zone] == "" {
				out = append(out, zone)
			}
		}
	}
	return out
}

const labelHint = "write lower-case letters, digits and dashes, beginning with a letter and ending with a letter or digit"

func (s *source) validateName(e *Estate) {
	switch name := e.Name; {
	case name == "":
	case !dnsLabel.MatchString(name):
		s.refuse("name", quoted(name)+" cannot be a name", "it becomes part of host names and of names at Scaleway", labelHint)
	case len(name) > MaxNameLength:
		s.refuse("name", fmt.Sprintf("has %d characters", len(name)),
			"names of nodes and of the load balancer are made from it and must stay within 63",
			fmt.Sprintf("shorten it to %d", MaxNameLength))
	}
}

func (s *source) validateScaleway(sc *Scaleway) {
	if sc.Project != "" && !canonicalUUID.MatchString(sc.Project) {
		s.refuse("scaleway.project", quoted(sc.Project)+" is not a project id", "a project ID is a UUID in lower case",
			"copy it from: scw account project list")
	} else if strings.Trim(sc.Project, "0-") == "" && sc.Project != "" {
		s.refuse("scaleway.project", "is all zeros", "no project has that id", "copy it from: scw account project list")
	}
	if !slices.Contains(regions, sc.Region) { // validateZone says why a known region cannot have an estate
		s.oneOf("scaleway.region", sc.Region, usableRegions(),
			"an estate can be in these regions of Scaleway: "+strings.Join(usableRegions(), ", "))
	}
	if len(sc.Zones) > 1 {
		s.refuse("scaleway.zones", fmt.Sprintf("lists %d zones", len(sc.Zones)),
			"an estate has one gateway and one load balancer, and they are in one zone",
			"keep one, and list the zones of the nodes in controlPlane.zones and in zones of the pools")
	}
	for i, zone := range sc.Zones {
		s.validateZone(indexed("scaleway.zones", i), zone, sc.Region)
	}
}

func (s *source) validateZone(path, zone, region string) {
	known, ok := zonesOf[region]
	if !ok {
		return // an unknown region has been refused already
	}
	if what := lacking[zone]; what != "" && slices.Contains(known, zone) {
		s.refuse(path, zone+" does not have "+what, "a private estate needs them in the zone of its nodes", zoneHint(region))
		return
	}
	if slices.Contains(known, zone) {
		return
	}
	s.refuse(path, fmt.Sprintf("%q is not a zone of %s", brief(zone), region), "an estate is in one region", zoneHint(region))
}
