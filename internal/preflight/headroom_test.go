package preflight

import (
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	sim "bastide/internal/sim/api"
)

func TestHeadroomForARestore(t *testing.T) {
	for name, c := range map[string]struct {
		quotas              limits
		unread              []string
		exceeded, unchecked string
	}{
		"it fits":            {quotas: limits{storage: 10}},
		"too small":          {quotas: limits{storage: 9}, unread: []string{abroad}, exceeded: "blocks: is 9"},
		"an ambiguous title": {quotas: limits{storage: 10, volumes: 0}, exceeded: "warns: is 0"},
		"unlisted":           {quotas: limits{nano: 1}, unchecked: "Scaleway's list has no quota for Block Storage (GB)"},
		"an unread zone":     {quotas: limits{storage: 10}, unread: []string{abroad}, unchecked: "nl-ams-1 could not be read"},
		"a quota by zone":    {quotas: limits{home + "/" + storage: 10}, unread: []string{abroad}},
		"unlimited":          {quotas: limits{storage: unlimited}, unread: []string{abroad}},
		"no quotas":          {unchecked: "the quotas could not be read; the API key needs ProjectReadOnly and OrganizationReadOnly"},
	} {
		h := Headroom{account: Account{Quotas: quotasOf(c.quotas)}, unread: c.unread, restore: demands{}}
		h.restore.addStorage(Storage{Zone: home, Size: 10 * estate.GB, Volumes: 1}, "", "")

		expectProblems(t, name, h.Restore().Exceeded, c.exceeded)
		expect(t, name+": unchecked", h.Restore().Unchecked, c.unchecked)
	}
}

func TestHeadroomForARebuildNamesTheBestZones(t *testing.T) {
	for name, c := range map[string]struct {
		quotas           limits
		exceeded, onlyIn string
	}{
		"everywhere":         {quotas: limits{nano: 1, micro: 1}},
		"in one zone":        {quotas: limits{nano: 0, "b/" + nano: 1, micro: 1}, onlyIn: "b"},
		"known for one zone": {quotas: limits{"b/" + nano: 1, micro: 1}, onlyIn: "b"},
		"nowhere":            {quotas: limits{nano: 0, "b/" + nano: 1, micro: 0}, exceeded: "blocks: PLAY2-MICRO is 0"},
	} {
		h := Headroom{account: Account{Quotas: quotasOf(c.quotas)}, targets: []string{"a", "b", "c"}, rebuild: demands{}}
		h.rebuild.add(instances(nano, "", ""), home)
		h.rebuild.add(instances(micro, "", ""), home)

		expectProblems(t, name, h.Rebuild().Exceeded, c.exceeded)
		expect(t, name+": zones", strings.Join(h.Rebuild().OnlyIn, " "), c.onlyIn)
	}
}

func TestReadHeadroomCountsAllRegions(t *testing.T) {
	r := newRegion(t)
	r.seed(sim.Seed{Quotas: limits{nano: 2, "block-storage": 9}})
	r.runs(home)
	r.runs(abroad)
	r.answers[serversIn(nearby)] = broken
	graph := &blueprint.Graph{Steps: []blueprint.Step{newServer.Step}}

	h, err := ReadHeadroom(t.Context(), r.Cloud, r.Estate, graph, []Storage{{Zone: home, Size: 10 * estate.GB, Volumes: 1}})

	noError(t, err)
	expectProblems(t, "restore", h.Restore().Exceeded, "blocks: a restore creates 10 GB")
	expectProblems(t, "rebuild without copies of volumes", h.Rebuild().Exceeded, "blocks: PLAY2-NANO and the project has 2")
	expect(t, "unread zones", h.unread, []string{nearby})
	expect(t, "its own region is a target", slices.Contains(h.targets, nearby), false)
}
