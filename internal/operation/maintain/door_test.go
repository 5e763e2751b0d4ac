package maintain

import (
	"net/netip"
	"testing"
	"time"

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
