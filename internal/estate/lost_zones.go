package estate

import "slices"

// Lost says whether a person has declared a zone lost.
func (e *Estate) Lost(zone string) bool { return slices.Contains(e.Scaleway.LostZones, zone) }

func (s *source) validateLostZones(e *Estate) {
	const path = "scaleway.lostZones"
	s.noRepeat(path, e.Scaleway.LostZones)
	for i, zone := range e.Scaleway.LostZones {
		inPool := func(p Pool) bool { return slices.Contains(p.Zones, zone) }
		switch {
		case zone == e.Home():
			s.refuse(indexed(path, i), quoted(zone)+" is the estate's own zone",
				"bastide cannot move the gateway, load balancers or security groups that it keeps there",
				"take it out here; status says how to rebuild the estate elsewhere")
		case !zoneForm.MatchString(zone) || RegionOf(zone) != e.Scaleway.Region:
			s.refuse(indexed(path, i), quoted(zone)+" is not a zone of "+e.Scaleway.Region,
				"an estate has nodes only in its own region", "name the zone that does not answer, or take this one out")
		case slices.Contains(e.ControlPlane.Zones, zone) || slices.ContainsFunc(e.Pools, inPool):
			s.refuse(indexed(path, i), quoted(zone)+" still has nodes in the file", "no node can be created in a lost zone",
				"write another zone in its place in controlPlane.zones and in the zones of the pools, or take it out there")
		}
	}
}
