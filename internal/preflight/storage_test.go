package preflight

import (
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	sim "bastide/internal/sim/api"
)

func TestStorageFitsRoundsUpToGigabytes(t *testing.T) {
	r := newRegion(t)
	r.seed(sim.Seed{Quotas: limits{"block-storage": 10}})
	fits := func(s Storage) List { return StorageFits(t.Context(), r.Cloud, "it creates", s) }

	r.answers["/snapshots"] = broken
	expectProblems(t, "just enough", fits(Storage{Zone: home, Size: 10 * estate.GB}), "")
	expectProblems(t, "one byte more", fits(Storage{Zone: home, Size: 10*estate.GB + 1}), "blocks: it creates 11 GB")
	expectProblems(t, "snapshots cannot be counted", fits(Storage{Zone: home, Snapshots: 1}), "blocks: could not")

	r.answers["/volumes"] = broken
	expectProblems(t, "volumes cannot be counted", fits(Storage{Zone: home, Size: 1}), "blocks: could not")
}

func TestOnlyNewAndGrowingVolumesAddStorage(t *testing.T) {
	old := disk(plan.Keep, 20).Step
	for name, c := range map[string]struct {
		action plan.Action
		want   []Storage
	}{
		"new":           {disk(plan.Create, 30), []Storage{{Zone: home, Size: 30, Volumes: 1}}},
		"growing":       {disk(plan.Update, 30), []Storage{{Zone: home, Size: 10}}},
		"the same size": {disk(plan.Update, 20), nil},
		"kept":          {disk(plan.Keep, 30), nil},
		"a server":      {newServer, nil},
	} {
		in := Input{Plan: plan.Plan{Actions: []plan.Action{c.action}}, Live: plan.Live{Steps: map[string]plan.Observed{old.ID: {Spec: old.Spec}}}}
		expect(t, name, in.storage(), c.want)
	}
}
