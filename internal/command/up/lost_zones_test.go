package up

import (
	"testing"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

func TestPublicAddressesOfALostZoneNeedTheirClass(t *testing.T) {
	for class, want := range map[string]int{blueprint.DataAddresses: 2, blueprint.DataBuckets: 1} {
		u := &up{Options: Options{DeleteData: []string{class}}, session: session.New(nil, session.Config{Notice: func(string) {}})}
		got := u.keepAddresses([]scaleway.Item{{Kind: blueprint.KindServer}, {Kind: blueprint.KindPublicIP}})
		if len(got) != want || got[0].Kind != blueprint.KindServer {
			t.Errorf("--delete-data %s deletes %v, want %d items with the server", class, got, want)
		}
	}
}
