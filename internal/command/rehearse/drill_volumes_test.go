package rehearse

import (
	"fmt"
	"slices"
	"testing"

	"bastide/internal/kube"
	"bastide/internal/sim"
)

func TestDrillLeavesOutOddVolumes(t *testing.T) {
	const id = "11111111-1111-4111-8111-111111111111"
	csi := func(driver, handle string) string {
		return fmt.Sprintf(`{"capacity": {"storage": "5Gi"}, "csi": {"driver": %q, "volumeHandle": %q}}`, driver, handle)
	}
	var objects []*kube.Object
	for _, spec := range []string{
		`{"hostPath": {"path": "/data"}}`, `{"capacity": {"storage": "much"}}`, csi("driver.longhorn.io", id),
		csi("csi.scaleway.com", "moon-1/"+id), csi("csi.scaleway.com", "fr-par-1/data"),
		csi("csi.scaleway.com", "fr-par-2/"+id), csi("csi.scaleway.com", id),
	} {
		o := &kube.Object{}
		if err := o.UnmarshalJSON([]byte(`{"kind": "PersistentVolume", "metadata": {"name": "pvc-1"}, "spec": ` + spec + `}`)); err != nil {
			t.Fatal(err)
		}
		objects = append(objects, o)
	}
	want := []sim.PreparedVolume{
		{ID: id, Name: "shop-pvc-1", Zone: "fr-par-2", Bytes: 5 << 30},
		{ID: id, Name: "shop-pvc-1", Zone: "fr-par-1", Bytes: 5 << 30},
	}
	if got := blockVolumes(objects, "shop-", "fr-par-1"); !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}
}
