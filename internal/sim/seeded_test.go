package sim

import (
	"testing"

	"bastide/internal/sim/api"
	"bastide/internal/sim/clock"
	"bastide/internal/sim/fault"
)

func TestBastionReadingsOfASeedOutliveScripts(t *testing.T) {
	const file = `{"project": "11111111-1111-4111-8111-111111111111", "zones": ["fr-par-1"], "talosVersion": "v1.14.9",
"disprove": ["bastion-ranges"], "bastion": {"resetsRanges": true, "portOnlyIfOn": true, "refusal": "afterAccept", "channels": 4}}`
	seed, _, err := ParseSeed([]byte(file))
	if err != nil {
		t.Fatal(err)
	}
	region := api.New(api.Options{Clock: clock.New(1000)})
	defer region.Close()
	if err := region.Seed(seed); err != nil {
		t.Fatal(err)
	}

	region.Faults().Clear()

	want := fault.Bastion{ResetsRanges: true, PortOnlyIfOn: true, Refusal: fault.RefusalAfterAccept, Channels: 4}
	if got := region.Faults().Bastion(); got != want || !region.Faults().Disproves(fault.BastionRanges) {
		t.Errorf("the region has lost a reading: %+v", got)
	}
}
