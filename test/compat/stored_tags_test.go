package compat

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/sim"
	"bastide/internal/sim/api"
)

// serveCloud returns a client of a mock Scaleway API.
func (r release) serveCloud(t *testing.T, e *estate.Estate, handler http.Handler) *scaleway.Cloud {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)

	vars := map[string]string{"HOME": t.TempDir(), "SCW_API_URL": server.URL,
		"SCW_ACCESS_KEY": sim.AccessKey, "SCW_SECRET_KEY": "6a1b1b7e-0000-4000-8000-000000000001"}
	s := session.New(e, session.Config{Path: r.stored + "env", Writes: true, LookupEnv: lookupIn(vars),
		Notice: func(text string) { t.Log(text) }})
	t.Cleanup(func() { check(t, s.Close()) })

	cloud, _, err := scaleway.New(t.Context(), s.API())
	check(t, err)

	return cloud
}

// answerJSON returns a handler that always answers with one body.
func answerJSON(body []byte) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(body)
	}
}

// A shut bastion does not show its ranges, so only the digest in its tag says which file may open it again.
func TestStoredDoorOpensForTheAppliedRanges(t *testing.T) {
	const gateways = "/vpc-gw/v2/zones/fr-par-1/gateways"

	for cidr, applied := range map[string]bool{"198.51.100.7/32": true, "203.0.113.9/32": false} {
		var opened atomic.Bool
		routes := http.NewServeMux()
		routes.Handle("GET "+gateways, answerJSON(read(t, seventh.stored+"cloud/gateways.json")))
		routes.Handle("GET "+gateways+"/{id}", answerJSON([]byte(`{"status":"running"}`)))
		routes.HandleFunc("PUT "+gateways+"/{id}/bastion-allowed-ips", func(w http.ResponseWriter, call *http.Request) {
			body, err := io.ReadAll(call.Body)
			opened.Store(err == nil && strings.Contains(string(body), cidr))
			answerJSON([]byte("{}"))(w, call)
		})

		e, _ := seventh.team(t)
		e.Admin.CIDRs = []estate.Prefix{{Prefix: netip.MustParsePrefix(cidr)}}
		_, err := scaleway.NewSwitch(seventh.serveCloud(t, e, routes)).Reopen(t.Context(), false)

		if opened.Load() != applied || (err == nil) != applied {
			t.Errorf("the door opens for %s: %t (%v), want %t", cidr, opened.Load(), err, applied)
		}
	}
}

func TestStoredMachineUUIDIsRead(t *testing.T) {
	routes := http.NewServeMux()
	routes.Handle("GET /block/v1/zones/fr-par-1/volumes", answerJSON(read(t, seventh.stored+"cloud/volumes.json")))

	e, _ := seventh.team(t)
	recorded, err := scaleway.DiskKeys{Cloud: seventh.serveCloud(t, e, routes)}.RecordedUUIDs(t.Context())
	check(t, err)

	got := offers{}
	got.leaves("machine UUID", reflect.ValueOf(recorded))
	got.includes(t, seventh, "machine-uuids")
}

func TestStoredNetworkHasJoinedAVPC(t *testing.T) {
	region := api.New(api.Options{})
	t.Cleanup(func() { region.Close() })
	routes := http.NewServeMux()
	routes.Handle("/", region)
	routes.Handle("GET /vpc/v2/regions/fr-par/private-networks", answerJSON(read(t, eighth.stored+"cloud/networks.json")))

	e, _ := eighth.team(t)
	inventory, err := eighth.serveCloud(t, e, routes).Inventory(t.Context())
	check(t, err)

	if inventory.RefuseDroppedVPC() == nil {
		t.Error("today's code would accept a file that has lost its network.vpc")
	}
}
