package scaleway_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"

	"bastide/internal/plan"
	"bastide/internal/scaleway"
	"bastide/internal/sim/fault"
)

const (
	firstWriter  = "server/staging-system-1"
	secondWriter = "server/staging-system-2"
	inStandby    = "stopped in place"
)

func (w *world) loadScript(text string) {
	w.Helper()
	w.did(w.region.LoadFaults(must(fault.Parse([]byte(text)))(w)))
}

func (w *world) stopWriters() scaleway.Writers {
	w.Helper()
	writers := scaleway.Writers{Cloud: w.cloud()}
	w.did(writers.Stop(w.Context(), writers.Running(w.whole(w.Context()))))
	return writers
}

func (w *world) wantServerState(step, want string) {
	w.Helper()
	if have := w.find(step).Status; have != want {
		w.Errorf("%s is %s, not %s", step, have, want)
	}
}

func TestWorkersKeepTheirHardwareUnlessTheDetachIsRefused(t *testing.T) {
	t.Parallel()
	const rule = `http: [{method: POST, path: "/instance/**/detach-volume", %s}]`
	for name, c := range map[string]struct {
		script, state string
		detached      bool
	}{
		"accepted":   {`http: []`, inStandby, true},
		"refused":    {`disprove: [standby-detach]`, "stopped", true},
		"fails once": {fmt.Sprintf(rule, "nth: 1, status: 503"), inStandby, true},
		"forbidden":  {fmt.Sprintf(rule, "status: 403, body: {type: permissions_denied}"), inStandby, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, privateEstate(2))
			w.mustUp()
			ids := []string{w.volume(claim)}
			must(instance.NewAPI(w.console()).AttachServerVolume(&instance.AttachServerVolumeRequest{Zone: zone,
				ServerID: w.find(firstWriter).CloudID, VolumeID: ids[0], VolumeType: instance.AttachServerVolumeRequestVolumeTypeSbsVolume}))(t)
			writers := w.stopWriters()
			w.loadScript(c.script)
			warned := false
			writers.Notice = func(string) { warned = true }
			err := writers.Detach(t.Context(), ids)
			if warned != (c.state == "stopped") {
				t.Errorf("warned of the hardware: %t", warned)
			}
			if free := must(writers.Detached(t.Context(), ids))(t); (err == nil) != c.detached || (len(free) == 1) != c.detached {
				t.Errorf("detached %v: %v", free, err)
			}
			w.wantServerState(firstWriter, c.state)
			w.wantServerState(secondWriter, inStandby)
			w.wantServerState("server/staging-cp-1", "running")
			w.wantAction("power/staging-system-2", plan.Update)
			w.mustUp()
			w.wantServerState(firstWriter, "running")
			w.wantServerState(secondWriter, "running")
		})
	}
}

func TestWorkersInStandbyAreChangedAndDeleted(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateEstate(2))
	w.mustUp()
	w.stopWriters()
	w.estate.Pools[0].Type = "PLAY2-NANO"
	w.mustUp()
	w.wantConverged()
	w.stopWriters()
	w.did(w.raze(t.Context(), w.cloud()))
	w.wantNothingLeft()
}

func TestOnlyWorkersWithoutHardwareAreOutOfStock(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateEstate(2))
	kind := w.estate.ControlPlane.Type
	w.estate.Pools[0].Type = kind
	w.mustUp()
	writers := scaleway.Writers{Cloud: w.cloud()}
	ran := writers.Running(w.whole(t.Context()))
	w.stop(w.console(), w.find("server/staging-cp-1").CloudID)
	w.stop(w.console(), w.find(firstWriter).CloudID)
	w.did(writers.Stop(t.Context(), ran)) // one of them has stopped since the reading
	inv := w.whole(t.Context())
	if still := writers.Running(inv); len(still) > 0 {
		t.Errorf("%v still run", still)
	}
	const rule = `http: [{method: GET, path: "/instance/**/availability", status: %d, headers: {X-Total-Count: "1"},
  body: {servers: {%s: {availability: %s}}}}]`
	for stock, want := range map[string][]string{"scarce": nil, "shortage": {"staging-system-1 (" + kind + " in fr-par-1)"}} {
		w.loadScript(fmt.Sprintf(rule, 200, kind, stock))
		if have := must(writers.OutOfStock(t.Context(), inv))(t); !slices.Equal(have, want) {
			t.Errorf("%s: %q", stock, have)
		}
	}
	w.loadScript(fmt.Sprintf(rule, 403, kind, "available"))
	if _, err := writers.OutOfStock(t.Context(), inv); err == nil {
		t.Error("a stock that cannot be read counts as enough")
	}
}
