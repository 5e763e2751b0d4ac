package status

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"bastide/internal/addons"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
)

func TestAServiceThatWaitsIsToldOfTheLoadBalancerWithItsAddress(t *testing.T) {
	const (
		orphan = "11111111-1111-4111-8111-111111111111"
		second = "22222222-2222-4222-8222-222222222222"
		gone   = "33333333-3333-4333-8333-333333333333"
		adopt  = "scw-loadbalancer-id=fr-par-1/" + orphan + "`, which gives it that load balancer"
	)
	public := []string{"ip"}
	private := []string{"inner"}
	shown := []string{"203.0.113.9"}

	for name, c := range map[string]struct {
		use   addons.Use
		asks  bool
		helps string // the end of the advice
	}{
		"a reserved address": {addons.Use{Reserved: public}, true, adopt},
		"a fixed address":    {addons.Use{Fixed: shown[0]}, true, adopt},
		"a second load balancer": {addons.Use{Handle: "fr-par-1/" + second, Private: private}, true,
			adopt + "; then delete " + second + ", which is still billed"},
		"a deleted load balancer": {addons.Use{Handle: "fr-par-1/" + gone, Private: private}, true, adopt},
		"a free address":          {addons.Use{Reserved: []string{"free"}}, true, ""},

		"no reserved address":      {addons.Use{}, false, ""},
		"it is served":             {addons.Use{Handle: "fr-par-1/" + second, Private: private, Addresses: shown}, false, ""},
		"its load balancer starts": {addons.Use{Handle: "fr-par-1/" + orphan, Reserved: public}, false, ""},
		"the user manages it":      {addons.Use{Reserved: public, External: true}, false, ""},
	} {
		t.Run(name, func(t *testing.T) {
			v := newWorld(t).Survey
			v.Inventory = &scaleway.Inventory{Items: []scaleway.Item{{Kind: blueprint.KindClusterBalancer, CloudID: orphan}}}
			if c.use.Handle.ID() == second {
				v.Inventory.Items = append(v.Inventory.Items, scaleway.Item{Kind: blueprint.KindClusterBalancer, CloudID: second})
			}

			var asked atomic.Bool
			server := httptest.NewServer(http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
				asked.Store(true)
				code, body := http.StatusOK, `{"total_count": 0, "lbs": []}`
				switch {
				case strings.HasSuffix(r.URL.Path, gone):
					code, body = http.StatusNotFound, `{"type": "not_found"}`
				case strings.HasSuffix(r.URL.Path, "/fr-par-1/lbs"):
					body = `{"total_count": 1, "lbs": [{"id": "` + orphan + `", "name": "` + gone + `", "zone": "fr-par-1",
						"tags": ["managed-by-scaleway-cloud-controller-manager", "` + blueprint.TagEstate + v.Estate.Name + `"],
						"ip": [{"id": "ip", "ip_address": "203.0.113.9"}]}]}`
				case strings.HasSuffix(r.URL.Path, "/private-networks"):
					body = `{"total_count": 1, "private_network": [{"private_network_id": "net", "ipam_ids": ["inner"]}]}`
				}
				to.Header().Set("Content-Type", "application/json")
				to.WriteHeader(code)
				_, _ = to.Write([]byte(body))
			}))
			defer server.Close()

			vars := map[string]string{"SCW_API_URL": server.URL, "SCW_S3_ENDPOINT": server.URL,
				"SCW_ACCESS_KEY": "SCWXXXXXXXXXXXXXXXXX", "SCW_SECRET_KEY": gone, "HOME": t.TempDir()}
			lookup := func(name string) (string, bool) { return vars[name], vars[name] != "" }
			cloud, _, err := scaleway.New(t.Context(), api.Options{Estate: v.Estate, LookupEnv: lookup})
			if err != nil {
				t.Fatal(err)
			}
			v.Cloud = cloud
			c.use.Kind = blueprint.KindClusterBalancer

			found, _, err := findDeleted(t.Context(), v, []addons.Use{c.use})
			if err != nil {
				t.Fatal(err)
			}

			got := ""
			for _, p := range found {
				got += p.Advice.Text
			}
			if !strings.HasSuffix(got, c.helps) || (got == "") != (c.helps == "") || asked.Load() != c.asks {
				t.Errorf("Scaleway was asked: %t; the advice is %q", asked.Load(), got)
			}
		})
	}
}
