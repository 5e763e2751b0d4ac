package scaleway_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"

	"bastide/internal/outcome"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
)

// silent lets no call be answered whose path has a text.
func silent(text string) api.Decorator {
	return func(next http.RoundTripper) http.RoundTripper {
		return transport(func(req *http.Request) (*http.Response, error) {
			if strings.Contains(req.URL.Path, text) {
				return nil, outcome.CannotTell("no answer", "", "")
			}
			return next.RoundTrip(req)
		})
	}
}

func TestAnOutageIsAZoneThatFailsWhileOthersAnswer(t *testing.T) {
	t.Parallel()
	w := newWorld(t, oneNode())
	for path, want := range map[string]string{"/zones/fr-par-2/": "fr-par-2", "/zones/fr-par": "fr-par-1 fr-par-2 fr-par-3",
		"/zones/": "", "/block/v1/zones/fr-par-2/": ""} {
		o := scaleway.FindOutage(t.Context(), w.cloud(silent(path)), time.Hour)
		if strings.Join(o.Zones, " ") != want || o.Region != (len(o.Zones) == 3) {
			t.Errorf("without %s: %+v", path, o)
		}
	}
}

func TestNodesOfALostZoneGetSuccessorsAndAreRemovedLater(t *testing.T) {
	t.Parallel()
	w := newSpreadWorld(t, privateEstate(1))
	w.mustUp()
	e := w.estate
	read := func() *scaleway.Inventory { return must(w.cloud().Inventory(t.Context()))(w) }
	e.ControlPlane.Zones = []string{"fr-par-1", "fr-par-1", "fr-par-3"}
	e.Pools[0].Zones = []string{"fr-par-3"}
	e.Scaleway.LostZones = []string{"fr-par-2"}
	e.Fenced = read().Fenced()
	if err := w.up(t.Context(), w.cloud(silent("/fr-par-2/"))); err != nil {
		t.Fatal(err)
	}
	if inv := read(); len(e.Fenced) != 2 || !slices.Equal(inv.Fenced(), e.Fenced) || slices.Contains(e.Fenced, inv.Booked()["address/staging-cp-2"]) {
		t.Fatalf("shut out %v, then %v, with %v", e.Fenced, inv.Fenced(), inv.Booked())
	}

	const frontend = "lb-frontend/staging-api"
	must(lb.NewZonedAPI(w.console()).SetACLs(&lb.ZonedAPISetACLsRequest{FrontendID: w.find(frontend).CloudID, ACLs: []*lb.ACLSpec{}}))(w)
	if a := w.action(frontend); len(a.Changes) != 1 || a.Changes[0].Attribute != "denied" {
		t.Errorf("without the rule for the lost nodes: %+v", a)
	}
	w.mustUp()
	if a := w.action(frontend); len(a.Changes) > 0 {
		t.Errorf("after up: %+v", a)
	}

	e.Scaleway.LostZones = nil
	if _, err := w.cloud().Inventory(t.Context()); outcome.CodeOf(err) != outcome.Refused {
		t.Errorf("a file that does not know of the loss: %v", err)
	}
	e.Scaleway.LostZones = []string{"fr-par-2"}
	for range 2 { // the servers, and then their addresses
		lost := scaleway.LostZones{Cloud: w.cloud(), Inventory: read()}
		if err := lost.Remove(t.Context(), must(lost.Remains(t.Context()))(w)); err != nil {
			t.Fatal(err)
		}
		e.Fenced = read().Fenced()
		w.mustUp()
	}
	e.Scaleway.LostZones = nil
	w.wantConverged()
	if err := w.destroy(t.Context(), w.cloud()); err != nil {
		t.Fatal(err)
	}
	w.wantNothingLeft()
}
