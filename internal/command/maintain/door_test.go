package maintain

import (
	"net/netip"
	"testing"
	"time"

	"bastide/internal/alert"
	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

func TestADoorThatStaysOpenIsReported(t *testing.T) {
	office := netip.MustParsePrefix("198.51.100.7/32")
	for _, c := range []struct {
		setting string
		allowed netip.Prefix
		age     time.Duration
		want    string
	}{
		{estate.TalosAPIOnDemand, office, 4 * time.Hour, "door-left-open"},
		{estate.TalosAPIOnDemand, office, 2 * time.Hour, ""},
		{estate.TalosAPIOnDemand, estate.Nobody, 4 * time.Hour, ""},
		{estate.TalosAPIAlways, office, 4 * time.Hour, ""},
	} {
		r := roundOf(&estate.Estate{Admin: estate.Admin{TalosAPI: c.setting}})
		r.Rights = 0
		gateway := blueprint.Gateway{BastionPort: 61000, BastionAllowed: []netip.Prefix{c.allowed}}
		r.Status.Survey.Inventory = &scaleway.Inventory{Items: []scaleway.Item{{Spec: gateway, Changed: saturday.Add(-c.age)}}}

		if err := openDoor(t.Context(), r); err != nil || told(r) != c.want {
			t.Errorf("%v: the round says %q (%v)", c, told(r), err)
		}
	}
}

func TestADoorThatIsReopenedEveryHourIsReported(t *testing.T) {
	office := netip.MustParsePrefix("198.51.100.7/32")
	bucket := alert.Folder(t.TempDir())
	for _, c := range []struct {
		hour    time.Duration
		role    alert.Role
		allowed netip.Prefix
		want    string
	}{
		{0, alert.InCluster, office, ""},
		{2, alert.InCluster, office, ""},
		{4, alert.InCluster, office, "door-left-open"},
		{5, alert.Admin, office, "door-left-open"},
		{6, alert.InCluster, estate.Nobody, ""},
		{7, alert.InCluster, office, ""},
		{9, alert.Admin, office, ""},
		{11, alert.Admin, office, ""}, // the pod has stopped
	} {
		r := roundOf(&estate.Estate{Admin: estate.Admin{TalosAPI: estate.TalosAPIOnDemand}})
		r.Now = saturday.Add(c.hour * time.Hour)
		r.Origins.Role = c.role
		r.Memories = []alert.Memory{bucket}
		gateway := blueprint.Gateway{BastionPort: 61000, BastionAllowed: []netip.Prefix{c.allowed}}
		r.Status.Survey.Inventory = &scaleway.Inventory{Items: []scaleway.Item{{Spec: gateway, Changed: r.Now.Add(-time.Minute)}}}

		if err := openDoor(t.Context(), r); err != nil || told(r) != c.want {
			t.Errorf("at hour %d, the round says %q (%v), want %q", c.hour, told(r), err, c.want)
		}
	}
}
