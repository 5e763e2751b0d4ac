package addons

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestAPlanSaysThatItCouldNotReadTheClaims(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "no", http.StatusForbidden)
	}))
	defer server.Close()
	api, err := kube.New(server.URL, http.DefaultTransport, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	defer api.Close()

	objects, err := kube.Decode([]byte("{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, namespace: shop}}"))
	if err != nil {
		t.Fatal(err)
	}
	guard := &volumeGuard{api: api}
	step := plan.Observed{Step: blueprint.ID(blueprint.KindAddOn, "shop"), Detail: plan.Notes("spec.replicas")}
	out := plan.Live{Steps: map[string]plan.Observed{step.Step: step}, Unreachable: map[string]string{}}

	sights := []seen{{exists: true, changes: []change{{Line: step.Detail[0]}}}}
	guard.planConsequences(t.Context(), &step, addOn{name: "shop", objects: objects}, sights, nil, inventory{}, &out)
	if !strings.Contains(strings.Join(out.Warnings, "\n"), "which claims go with the change of the add-on shop") {
		t.Errorf("the warnings are %q", out.Warnings)
	}

	if guard.planTerminating(t.Context(), out.Steps, inventories{"shop": {}}) == nil {
		t.Error("claims that could not be listed count as none")
	}
}
