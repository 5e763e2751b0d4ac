package sim

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"bastide/internal/sim/api"
)

func TestRealNamesLeadToTheRegion(t *testing.T) {
	const id = "6a1b1b7e-0000-4000-8000-000000000001"
	const empty = "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
	r, _, err := StartInMemory(Options{Dir: t.TempDir(), Access: Access{Project: id, Region: "fr-par"},
		Seed: api.Seed{RegistryImages: []api.SeedRegistryImage{{Project: id, Region: "fr-par", Namespace: "mine", Name: "app"}}}}, api.Options{}, 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	get := func(url string) *httptest.ResponseRecorder {
		req := httptest.NewRequest("GET", url, nil)
		req.SetBasicAuth("nologin", id)
		got := httptest.NewRecorder()
		if service := r.serviceFor(req); service != nil {
			service.ServeHTTP(got, req)
		} else {
			got.Body.WriteString("no service")
		}
		return got
	}
	const realm = "https://api.scaleway.com/registry-internal/v1/regions/fr-par/tokens"
	var granted struct{ Token string }
	if err := json.Unmarshal(get(realm+"?scope=repository:mine/app:push").Body.Bytes(), &granted); err != nil {
		t.Fatal(err)
	}
	push := httptest.NewRequest("POST", "/v2/mine/app/blobs/uploads/?digest="+empty, nil)
	push.Header.Set("Authorization", "Bearer "+granted.Token)
	r.registry.ServeHTTP(httptest.NewRecorder(), push)
	for url, want := range map[string]string{
		"https://rg.fr-par.scw.cloud/v2/mine/app/blobs/" + empty:        realm,
		"https://rg.fr-par.scw.cloud/v2/other/busybox/manifests/1.36.1": "no service",
		"https://api.scaleway.com/account/v3/projects":                  "no service",
		"https://bucket.s3.fr-par.scw.cloud/key":                        "<Error",
		"https://factory.talos.dev/versions":                            "v1.13",
		"https://dl.k8s.io/release/stable-1.36.txt":                     "v1.36",
	} {
		answer := get(url)
		if got := fmt.Sprint(answer.Header(), answer.Body); !strings.Contains(got, want) {
			t.Errorf("%s: %s", url, got)
		}
	}
}
