package preflight

import (
	"testing"

	"bastide/internal/estate"
	"bastide/internal/scaleway"
	sim "bastide/internal/sim/api"
)

func TestAnEstimateNeverBlocksARebuild(t *testing.T) {
	r := newRegion(t)
	r.seed(sim.Seed{Quotas: limits{nano: 2, "block-storage": 9}})
	r.plans(newServer)
	one := []scaleway.Counted{{Type: nano, Zone: abroad}}

	for name, c := range map[string]struct {
		usage  Usage
		claims []Storage
		want   string
	}{
		"it fits":   {usage: Usage{lost: one}},
		"counted":   {usage: Usage{lost: one, others: one}, want: "blocks: 1 are in use at the lost estate's place and 1 elsewhere"},
		"estimated": {usage: Usage{lost: one, estimated: one}, want: "warns: by an estimate, the rebuild creates 1"},
		"advice":    {usage: Usage{others: one, estimated: one}, want: "warns: your account has room for"},
		"claims":    {claims: []Storage{{Zone: home, Size: 10 * estate.GB, Volumes: 1}}, want: "blocks: the rebuild creates 10 GB"},
	} {
		expectProblems(t, name, RebuildFits(t.Context(), r.Input, c.claims, c.usage), c.want)
	}

	r.answers[serversIn(home)] = broken
	expectProblems(t, "the new place is silent", RebuildFits(t.Context(), r.Input, nil, Usage{}), "blocks: could not")
}
