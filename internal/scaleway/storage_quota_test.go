package scaleway_test

import (
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/preflight"
	"bastide/internal/sim/api"
)

func TestTheQuotaOfStorageCountsWhatIsAdded(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneNode())
	w.mustUp()
	var used estate.Size
	for _, v := range must(w.cloud().CountedVolumes(t.Context()))(t) {
		used += v.Size
	}
	w.seed(api.Seed{Quotas: quotas{"block-storage": int(used/estate.GB) + 5}})

	for more, problems := range map[preflight.Storage]int{
		{Zone: zone, Size: 5 * estate.GB, Volumes: 1, Snapshots: 1}: 0,
		{Zone: zone, Size: 6 * estate.GB}:                           1,
		{Zone: zone, Volumes: 200, Snapshots: 99_999}:               2,
	} {
		if found := preflight.StorageFits(t.Context(), w.cloud(), "the test creates", more); len(found) != problems {
			t.Errorf("%+v: %q", more, found.Warnings(true))
		}
	}

	replace := w.input()
	for i, a := range replace.Plan.Actions {
		if a.Step.Kind == blueprint.KindVolume {
			replace.Plan.Actions[i].Op = plan.Create
		}
	}
	w.wantProblems(replace)

	w.estate.ControlPlane.Disk.Size += 5 * estate.GB
	w.wantProblems(w.input())
	w.estate.ControlPlane.Disk.Size += estate.GB
	w.wantProblems(w.input(), "blocks: the plan creates 6 GB of volumes")
}

func TestTheQuotaOfStorageIsFoundByItsReportedName(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneNode())
	w.loadScript(`http: [{method: GET, path: /iam/v1alpha1/quota, status: 200, body: {quota: [{name: SbsVolumeSizeGb, limit: 5}], total_count: 1}}]`)
	for size, fits := range map[estate.Size]bool{5 * estate.GB: true, 6 * estate.GB: false} {
		err := preflight.StorageFits(t.Context(), w.cloud(), "the test creates", preflight.Storage{Zone: zone, Size: size}).Err()
		if (err == nil) != fits {
			t.Errorf("%v: %v", size, err)
		}
	}
}
