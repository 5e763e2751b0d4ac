package preflight

import (
	"slices"
	"testing"

	"bastide/internal/estate"
)

func TestOtherSitesLeaveOutTheZonesOfTheFile(t *testing.T) {
	sites := otherSites(newRegion(t).Estate)
	for zone, want := range map[string]bool{home: false, nearby: true, abroad: true} {
		expect(t, zone+" is listed", slices.ContainsFunc(sites, func(s site) bool { return s.zone == zone }), want)
	}
}

func TestAZoneThatIsClosedToTheAccountCountsAsEmpty(t *testing.T) {
	r := newRegion(t)
	for name, c := range map[string]struct {
		site   site
		answer answer
		unread bool
	}{
		"closed":               {site{project: project, zone: abroad}, denied, false},
		"broken":               {site{project: project, zone: abroad}, broken, true},
		"the estate was there": {site{project: project, zone: abroad, used: true}, denied, true},
		"another project":      {site{project: otherProject, zone: abroad}, denied, true},
	} {
		r.answers[serversIn(abroad)] = c.answer
		c.site.read(t.Context(), r.Input)
		expect(t, name+": unread", c.site.unread, c.unread)
	}
}

func TestASiteIsAskedOnlyForTheProductsOfTheFile(t *testing.T) {
	for listing, use := range map[string]func(*estate.Estate){
		"/ips": func(e *estate.Estate) { e.Network.Mode = estate.ModePublic },
		"/baremetal/v1/zones/" + abroad + "/servers": func(e *estate.Estate) {
			e.Pools = []estate.Pool{{Name: "metal", Count: 1, Type: metalType, Metal: &estate.Metal{}}}
		},
	} {
		r := newRegion(t)
		r.answers[listing] = broken
		s := site{project: project, zone: abroad}
		s.read(t.Context(), r.Input)
		expect(t, listing+" is read without need", s.unread, false)

		use(r.Estate)
		s.read(t.Context(), r.Input)
		expect(t, listing+" is read if needed", s.unread, true)
	}
}
