package scaleway_test

import (
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/sim/fault"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
)

// A reboot of either kind of server is one call, and ends when the server runs again.
func TestReboot(t *testing.T) {
	t.Parallel()
	w := newWorld(t, metalEstate())
	w.mustUp()
	inv, _, live, err := w.plan(t.Context(), w.cloud())
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []string{"server/staging-cp-1", metalServer} {
		server := live.Steps[step]
		mark := len(w.region.Requests(0))
		if err := w.cloud().Reboot(t.Context(), step, server); err != nil {
			t.Fatal(err)
		}
		if n, which := w.writes(mark); n != 1 {
			t.Errorf("%s: %d writes: %v", step, n, which)
		}
		before := inv.Handling(server.CloudID)
		after := w.wantConverged().Handling(server.CloudID)
		if before.Changed.IsZero() || after.Changed.Before(before.Changed) || after.Rescue || after.Protected {
			t.Errorf("%s was %+v, and is %+v", step, before, after)
		}
	}
	id := live.Steps[metalServer].CloudID
	must(baremetal.NewAPI(w.console()).UpdateServer(&baremetal.UpdateServerRequest{Zone: zone, ServerID: id, Protected: new(true)}))(w)
	if _, err := w.cloud().MetalBoot().Rescue(t.Context(), id, []string{sshKey}); err != nil {
		t.Fatal(err)
	}
	if got := w.whole(t.Context()).Handling(id); !got.Rescue || !got.Protected {
		t.Errorf("after a person's work: %+v", got)
	}
	w.afflict(fault.HTTPRule{Method: "POST", Path: "/instance/**", Status: 400})
	wantError(t, w.cloud().Reboot(t.Context(), "a", live.Steps["server/staging-cp-1"]), outcome.Failed, "could not reboot the server a")
}
