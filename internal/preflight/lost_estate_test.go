package preflight

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"bastide/internal/scaleway"
	sim "bastide/internal/sim/api"
)

const otherProject = "33333333-3333-4333-8333-333333333333"

// describe lists resources as TYPE@ZONE.
func describe(held []scaleway.Counted) string {
	var all []string
	for _, h := range held {
		all = append(all, cmp.Or(h.Type, "address")+"@"+h.Zone)
	}
	return strings.Join(all, " ")
}

func TestUsageEstimatesOnlyWhatItCannotCount(t *testing.T) {
	known := LostEstate{Project: project, Home: abroad}
	for name, c := range map[string]struct {
		estate           LostEstate
		runsIn, silent   string // zones
		lost, others     int
		estimated, doubt string
	}{
		"it answers":               {estate: known, runsIn: abroad, lost: 1},
		"it was deleted":           {estate: known, silent: "nl-ams-2"},
		"another region is silent": {estate: known, runsIn: abroad, silent: nearby, lost: 1},
		"a server elsewhere":       {estate: known, runsIn: nearby, others: 1},
		"the rebuild's own server": {estate: LostEstate{Project: project, Home: nearby}, runsIn: home},
		"found by its name":        {runsIn: abroad, lost: 1},

		"its home is silent": {estate: known, silent: abroad,
			estimated: "PLAY2-NANO@nl-ams-1 address@nl-ams-1", doubt: "nl-ams-1 could not be read"},
		"a second zone is silent": {estate: known, runsIn: abroad, silent: "nl-ams-2", lost: 1,
			estimated: "address@nl-ams-2", doubt: "nl-ams-2 could not be read"},
		"not found": {runsIn: nearby, others: 1,
			estimated: "PLAY2-NANO@ address@", doubt: "it may be in another project"},
		"the backup knows the types": {estate: LostEstate{Types: map[string]string{"node": micro}}, silent: abroad,
			estimated: "PLAY2-MICRO@ address@", doubt: "nl-ams-1 could not be read"},
	} {
		r := newRegion(t)
		r.plans(newServer, newAddress)
		r.runs(c.runsIn)
		r.answers[serversIn(c.silent)] = broken

		u := c.estate.Usage(t.Context(), r.Input)

		_, doubt, _ := strings.Cut(u.Doubt, "because ")
		expect(t, name+": servers of the lost estate", len(u.lost), c.lost)
		expect(t, name+": other servers", len(u.others), c.others)
		expect(t, name+": estimated", describe(u.estimated), c.estimated)
		expect(t, name+": doubt", doubt, c.doubt)
	}
}

func TestAnotherProjectCountsOnlyInTheSameOrganization(t *testing.T) {
	r := newRegion(t)
	lost := LostEstate{Project: otherProject, Home: home}
	isHome := func(s site) bool { return s.project == otherProject && s.zone == home && s.used }
	expect(t, "a deleted project is read", slices.ContainsFunc(lost.sites(t.Context(), r.Input), isHome), false)

	r.seed(sim.Seed{Projects: []sim.SeedProject{{ID: otherProject}}})
	expect(t, "a project of the organization is read", slices.ContainsFunc(lost.sites(t.Context(), r.Input), isHome), true)
}

func TestEachClaimOfASilentZoneCountsWithItsSnapshot(t *testing.T) {
	lost := LostEstate{Claims: []Storage{{Zone: home, Size: 1}, {Zone: abroad, Size: 2}}}
	expect(t, "estimate", lost.claimsIn([]string{abroad}), []scaleway.Counted{{Zone: abroad, Type: volumes, Size: 2}, {Zone: abroad, Type: snapshots}})
}
