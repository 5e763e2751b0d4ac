package preflight

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/identity"
	"bastide/internal/vault"
)

func TestARejectedKeyBlocksANewServerUnlessEtcdIsDown(t *testing.T) {
	region := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusUnauthorized)
		_, _ = io.WriteString(w, `{"type": "denied_authentication", "method": "api_key", "reason": "expired"}`)
	}))
	defer region.Close()

	e, err := estate.Load("../estate/testdata/valid/minimal.yaml")
	if err != nil {
		t.Fatal(err)
	}
	e.Addons.CloudController.Enabled = new(true)

	env := map[string]string{"SCW_API_URL": region.URL, "HOME": t.TempDir()}
	key := identity.Key{Access: vault.NewSecret("SCWXXXXXXXXXXXXXXXXX"), Secret: vault.NewSecret(e.Scaleway.Project)}
	server := blueprint.Step{Kind: blueprint.KindServer, Spec: blueprint.Server{}}
	in := Input{
		Estate: e, Restoring: true,
		Plan: plan.Plan{Actions: []plan.Action{{Op: plan.Create, Step: server}}},
		API:  api.Options{Estate: e, LookupEnv: func(name string) (string, bool) { return env[name], env[name] != "" }},
		Key:  func(context.Context, string, string) (identity.Key, error) { return key, nil },
	}

	for _, in.Outage = range []bool{false, true} {
		found := checkStoredKeys(t.Context(), in)

		if len(found) != 1 || found[0].Blocks == in.Outage || !strings.Contains(found[0].Why, "does not accept the key") {
			t.Errorf("outage %t: %+v", in.Outage, found)
		}
	}
}
