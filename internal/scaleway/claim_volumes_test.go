package scaleway_test

import (
	"slices"
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// copyOf copies a volume as a person does in the console.
func (w *world) copyOf(volume, name string) string {
	w.Helper()
	api := block.NewAPI(w.console())
	s := must(api.CreateSnapshot(&block.CreateSnapshotRequest{Zone: zone, Name: "safety", VolumeID: volume}))(w)
	must(api.WaitForSnapshot(&block.WaitForSnapshotRequest{Zone: zone, SnapshotID: s.ID, RetryInterval: &often}))(w)
	v := must(api.CreateVolume(&block.CreateVolumeRequest{Zone: zone, Name: name, PerfIops: new(uint32(5000)),
		FromSnapshot: &block.CreateVolumeRequestFromSnapshot{SnapshotID: s.ID}}))(w)
	must(api.WaitForVolume(&block.WaitForVolumeRequest{Zone: zone, VolumeID: v.ID, RetryInterval: &often}))(w)
	return v.ID
}

// A teardown takes a volume only by its ID or by a name that no copy shares, and names the others that it leaves.
func TestTeardownTellsClaimsFromCopies(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateEstate(1))
	w.mustUp()
	ctx := t.Context()
	renamed := w.volume("orders-data")
	plain := w.volume("staging-" + detached)
	unrelated := w.volume("unrelated")
	copied := w.copyOf(renamed, "copy-of-staging-"+claim)
	namesake := w.copyOf(renamed, "staging-"+claim)
	twinName := "staging-pvc-77777777-1111-4222-8333-444455556666"
	first := w.volume(twinName)
	second := w.volume(twinName)
	for _, id := range []string{renamed, copied} {
		must(instance.NewAPI(w.console()).AttachServerVolume(&instance.AttachServerVolumeRequest{Zone: zone, VolumeID: id,
			ServerID: w.find("server/staging-cp-1").CloudID, VolumeType: instance.AttachServerVolumeRequestVolumeTypeSbsVolume}))(w)
		w.settled()
	}

	names := must(scaleway.ForeignVolumes{Cloud: w.cloud()}.OtherVolumes(ctx, w.whole(ctx), "staging-cp-1"))(w)
	if want := []string{"copy-of-staging-" + claim + " (" + copied + ")", "orders-data (" + renamed + ")"}; !slices.Equal(names, want) {
		t.Errorf("the removal of the node names %v, want %v", names, want)
	}

	teardown := func(inUse, wantGoing, wantKept []string, named ...blueprint.Data) scaleway.Teardown {
		t.Helper()
		inv := w.whole(ctx)
		inv.OfClaims.InUse = inUse
		d := must(w.cloud().Teardown(inv, named))(w)
		var going, kept []string
		for _, r := range d.Removals {
			if r.Item.Kind == blueprint.KindClusterVolume && !r.Claim {
				going = append(going, r.Item.CloudID)
			}
		}
		for _, k := range d.Kept {
			kept = append(kept, k.Item.CloudID)
		}
		same := func(a, b []string) bool {
			return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
		}
		if !same(going, wantGoing) || !same(kept, wantKept) {
			t.Errorf("with %v in use, %v go and %v stay; want %v and %v", inUse, going, kept, wantGoing, wantKept)
		}
		return d
	}
	teardown(nil, []string{plain}, []string{renamed, copied, namesake, first, second}, blueprint.DataVolumes)
	inUse := []string{renamed, second}
	teardown(inUse, []string{renamed, second, plain}, []string{copied, namesake, first}, blueprint.DataVolumes)

	// The first run keeps the data, and the second one has no cluster to ask.
	for _, r := range teardown(inUse, nil, []string{renamed, second, plain, copied, namesake, first}).Removals {
		w.did(w.cloud().Delete(ctx, r))
	}
	w.settled()
	for range 2 { // the last run finds only the copies
		w.did(w.destroy(ctx, w.cloud(), blueprint.DataVolumes))
		w.settled()
	}
	for id, stays := range map[string]bool{renamed: false, second: false, plain: false, copied: true, namesake: true, first: true, unrelated: true} {
		if w.exists(id) != stays {
			t.Errorf("the volume %s exists: %v", id, !stays)
		}
	}
}
