package scaleway_test

import (
	"strings"
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway"
)

// protect sets Scaleway's protection of a node's Instance, and returns the command that lifts it.
func (w *world) protect(node string, on bool) (lift string) {
	w.Helper()
	id := w.find("server/" + node).CloudID
	must(instance.NewAPI(w.console()).UpdateServer(&instance.UpdateServerRequest{Zone: zone, ServerID: id, Protected: &on}))(w)
	w.settled()
	return "scw instance server update " + id + " protected=false zone=" + string(zone)
}

func TestProtectedInstancesAreRefusedBeforeAnyChange(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateEstate(1))
	w.mustUp()
	ctx := t.Context()
	worker := w.estate.Nodes()[len(w.estate.Nodes())-1].Name
	liftControl := w.protect("staging-cp-1", true)
	lift := w.protect(worker, true)
	inv := w.wantConverged()
	mark := len(w.region.Requests(0))

	wantError(t, w.raze(ctx, w.cloud()), outcome.Refused, "are protected", liftControl, lift)
	wantError(t, scaleway.RefuseStopping("no restore", scaleway.Writers{Cloud: w.cloud()}.Running(inv)),
		outcome.Refused, worker+" is protected", lift)
	server := plan.Observed{CloudID: w.find("server/" + worker).CloudID, Zone: string(zone)}
	wantError(t, scaleway.PowerOff(ctx, w.cloud(), worker, server), outcome.Failed, lift)

	pool := &w.estate.Pools[len(w.estate.Pools)-1]
	before := *pool
	for verb, change := range map[string]func(){"stopped": func() { pool.Type = "PRO2-M" }, "deleted": func() { pool.Count-- }} {
		change()
		_, p, _, err := w.plan(ctx, w.cloud())
		w.did(err)
		wantError(t, run.Blocked(p), outcome.Refused, "cannot be "+verb, lift)
		*pool = before
	}

	if found := strings.Join(w.examine()["protected-instances"], "\n"); !strings.Contains(found, "automatic repairs") || !strings.Contains(found, lift) {
		t.Errorf("doctor found %q", found)
	}
	if n, which := w.writes(mark); n > 0 {
		t.Errorf("%d writes: %v", n, which)
	}
	wantError(t, w.cloud().Reboot(ctx, worker, server), outcome.Failed, "protected")

	w.protect("staging-cp-1", false)
	w.protect(worker, false)
	w.did(w.raze(ctx, w.cloud()))
	w.wantNothingLeft()
}
