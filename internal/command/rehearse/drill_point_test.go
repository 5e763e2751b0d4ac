package rehearse

import (
	"strings"
	"testing"

	"bastide/internal/backup/points"
	"bastide/internal/store"
)

func TestDrillJudgesTheNewestPoint(t *testing.T) {
	newest := store.Point{ID: "new", Volumes: []store.PointVolume{{Namespace: "shop", Claim: "data"}},
		Databases: []store.PointDatabase{{Name: "app"}}}
	for _, state := range []points.State{points.Whole, points.Partial, points.Broken} {
		all := points.List{{Point: store.Point{ID: "old"}, State: points.Whole}, {Point: newest, State: state},
			{Point: store.Point{ID: "running", Unfinished: true}, State: points.Unfinished}}
		d := newestPoint(all, "new")
		if passed, detail := d.check(); passed != (state == points.Whole) || d.ID != "new" {
			t.Errorf("%s: %t, %s", state, passed, detail)
		}
		if why := d.unread()[0].Why; why != "the drill did not read the volume of shop/data, the database app" {
			t.Error(why)
		}
		if why := newestPoint(all, "later").unread()[0].Why; !strings.Contains(why, "its snapshot of etcd") {
			t.Error(why)
		}
	}
	if do := newestPoint(nil, "new").unread()[0].Do; !strings.Contains(do, "backup create") {
		t.Errorf("without a point: %s", do)
	}
}
