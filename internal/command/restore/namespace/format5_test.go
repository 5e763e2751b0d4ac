package namespace

import (
	"encoding/json"
	"os"
	"testing"

	core "k8s.io/api/core/v1"

	"bastide/internal/backup/source"
	"bastide/internal/kube/reclaim"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

func format5JSON[T store.Restores | store.Point | core.PersistentVolumeList](t *testing.T, name string) (value T) {
	t.Helper()
	text, err := os.ReadFile("../../../../test/compat/testdata/format5/" + name)
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &value); err != nil {
		t.Fatal(err)
	}
	return value
}

// The fifth release was killed when it had deleted the claim. Only the notes on the volumes say how to go on.
func TestStoredSwapIsUnfinished(t *testing.T) {
	const (
		before = "pvc-0efc40b4-6d03-430d-9ec4-3fb5236e3976"
		target = "pvc-b2b1e10c-1887-5bb3-a36d-97cf87470252"
	)
	entry := restores.FromStored(format5JSON[store.Restores](t, "restores/claim.json")).ClaimsIn("shop")
	point := format5JSON[store.Point](t, "bucket/points/2026-12-30T12_02_58Z.json")
	volumes := format5JSON[core.PersistentVolumeList](t, "restores/volumes.json").Items
	s := SwapSurvey{Swap: Swap{Estate: "kept", Namespace: "shop", Run: entry.VolumeSeed()}, have: &Storage{namespace: "shop", volumes: volumes}}

	x := s.exchangeOf(Wish{Claim: "data-store-0", Data: source.Claim{Volume: point.Volumes[0]}})

	if x.target != target || x.before != before || s.done(x) {
		t.Fatalf("the swap goes from %q to %q (done: %t), want an unfinished one from %s to %s", x.before, x.target, s.done(x), before, target)
	}
	if got := s.newVolume(x).Name; got != "kept-"+target {
		t.Errorf("the new volume is %s, and the killed run created kept-%s", got, target)
	}
	if got := x.newClaim(); got.Labels["app"] != "store" || got.Spec.Resources.Requests.Storage().String() != "5Gi" {
		t.Errorf("the new claim is not like the deleted one: %+v", got)
	}
	for _, v := range volumes {
		if got := reclaim.PolicyOf(&v); got != core.PersistentVolumeReclaimDelete {
			t.Errorf("outside of the swap, %s has the policy %s, want Delete", v.Name, got)
		}
	}
}
