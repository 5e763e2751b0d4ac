package scaleway_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"

	"bastide/internal/outcome"
	"bastide/internal/sim/fault"
)

const allBastionReadings = "disprove: [bastion-ranges]\nbastion: {resetsRanges: true, portOnlyIfOn: true}\n"

func (w *world) loadFaults(script string) {
	w.Helper()
	answer := httptest.NewRecorder()
	w.region.ServeHTTP(answer, httptest.NewRequest(http.MethodPost, "/sim/faults", strings.NewReader(script)))
	if answer.Code >= 300 {
		w.Fatal(answer.Body)
	}
}

// watchedUp runs up, and checks after each change of a gateway that no network is behind an open bastion.
// It ends the run after the change with the number last, unless that is 0.
func (w *world) watchedUp(last int) (killed bool, err error) {
	ctx, cancel := context.WithCancel(w.Context())
	defer cancel()
	changes := 0
	watch := func(next http.RoundTripper) http.RoundTripper {
		return transport(func(req *http.Request) (*http.Response, error) {
			res, err := next.RoundTrip(req)
			if fault.Mutates(req.Method) && strings.Contains(req.URL.Path, "/gateway") {
				w.wantBastionShut()
				changes++
				if changes == last || w.Failed() {
					cancel()
				}
			}
			return res, err
		})
	}

	err = w.up(ctx, w.cloud(watch))
	w.served.drain()
	return ctx.Err() != nil, err
}

func (w *world) mustWatchedUp() {
	w.Helper()
	if _, err := w.watchedUp(0); err != nil {
		w.Fatal(err)
	}
	w.wantConverged()
}

func (w *world) steadyGateway() *vpcgw.Gateway {
	wait := &vpcgw.WaitForGatewayRequest{GatewayID: w.find("gateway/staging-gateway").CloudID, RetryInterval: new(time.Millisecond)}
	return must(vpcgw.NewAPI(w.console()).WaitForGateway(wait))(w)
}

// changedGateway builds an estate, and changes its gateway by hand.
func changedGateway(t *testing.T, change vpcgw.UpdateGatewayRequest) *world {
	w := newWorld(t, privateEstate(0))
	w.mustUp()
	change.GatewayID = w.steadyGateway().ID
	must(vpcgw.NewAPI(w.console()).UpdateGateway(&change))(t)
	w.steadyGateway()
	return w
}

func withBastionOff(t *testing.T) *world {
	return changedGateway(t, vpcgw.UpdateGatewayRequest{EnableBastion: new(false)})
}

var bastionStarts = map[string]func(*testing.T) *world{
	"new":     func(t *testing.T) *world { return newWorld(t, privateEstate(0)) },
	"off":     withBastionOff,
	"renamed": func(t *testing.T) *world { return changedGateway(t, vpcgw.UpdateGatewayRequest{Name: new("other")}) },
}

func TestBastionUnderEachReading(t *testing.T) {
	t.Parallel()
	for name, start := range bastionStarts {
		for _, script := range []string{"disprove: [bastion-ranges]", "bastion: {resetsRanges: true}", "bastion: {portOnlyIfOn: true}"} {
			t.Run(name+" "+script, func(t *testing.T) {
				t.Parallel()
				w := start(t)
				w.loadFaults(script)
				w.mustWatchedUp()
			})
		}
	}
}

func TestBastionAfterAKillAtEachChange(t *testing.T) {
	t.Parallel()
	for name, start := range bastionStarts {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for last := 1; ; last++ {
				w := start(t)
				w.loadFaults(allBastionReadings)
				killed, _ := w.watchedUp(last)
				w.mustWatchedUp()
				if !killed || t.Failed() {
					return
				}
			}
		})
	}
}

func TestBastionThatTakesNoRangesIsSwitchedOff(t *testing.T) {
	t.Parallel()
	for name, networks := range map[string]int{"new": 0, "off": 1} {
		w := bastionStarts[name](t)
		w.loadFaults(allBastionReadings + `http: [{method: PUT, path: "/vpc-gw/**", status: 400, body: {message: never}}]`)

		_, err := w.watchedUp(0)
		wantError(t, err, outcome.Failed, "never")
		if g := w.steadyGateway(); g.BastionEnabled || len(g.GatewayNetworks) != networks {
			t.Errorf("%s: the gateway is left as %+v", name, g)
		}
	}
}

func TestBastionThatCannotBeSwitchedOnIsAttachedAgain(t *testing.T) {
	t.Parallel()
	w := withBastionOff(t)
	w.loadFaults(`http: [{method: PATCH, path: "/vpc-gw/**", status: 400, body: {message: never}}]`)

	_, err := w.watchedUp(0)
	wantError(t, err, outcome.Failed, "never", "do not switch it on by hand")
	if g := w.steadyGateway(); g.BastionEnabled || len(g.GatewayNetworks) != 1 {
		t.Errorf("the gateway is left as %+v", g)
	}
}

func TestBastionStaysOffBeforeAForeignNetwork(t *testing.T) {
	t.Parallel()
	w := withBastionOff(t)
	other := must(vpc.NewAPI(w.console()).CreatePrivateNetwork(&vpc.CreatePrivateNetworkRequest{Name: "other"}))(t)
	attach := &vpcgw.CreateGatewayNetworkRequest{GatewayID: w.steadyGateway().ID, PrivateNetworkID: other.ID}
	must(vpcgw.NewAPI(w.console()).CreateGatewayNetwork(attach))(t)
	mark := len(w.region.Requests(0))

	_, err := w.watchedUp(0)
	wantError(t, err, outcome.Failed, other.ID, "0.0.0.0/0")
	if n, calls := w.writes(mark); n > 0 {
		t.Errorf("changes: %v", calls)
	}
}

func TestBastionOffAnnouncesTheDetachment(t *testing.T) {
	t.Parallel()
	w := withBastionOff(t)
	_, p, _, err := w.plan(t.Context(), w.cloud())
	if err != nil {
		t.Fatal(err)
	}

	for _, a := range p.Actions {
		announced := strings.Contains(strings.Join(a.Detail.Texts(), " "), "cannot reach the internet")
		if announced != (a.Step.ID == "gateway/staging-gateway") {
			t.Errorf("%s: %q", a.Step.ID, a.Detail)
		}
	}
}
