package addons

import (
	"errors"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

func TestARestoreWaitsForNoVolumeWithoutTheStorageAddOn(t *testing.T) {
	const (
		site = `{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "site", "namespace": "web"},
			"spec": {"replicas": 1, "selector": {"matchLabels": {"app": "site"}}}}`
		claim = `{"name": "files", "persistentVolumeClaim": {"claimName": "files"}}`
	)
	noKey := errors.New("no key")

	for name, c := range map[string]struct {
		missing       error
		volume, phase string
		waits         bool
	}{
		"the pod needs the driver":    {noKey, claim, "Pending", false},
		"the add-on is applied":       {nil, claim, "Pending", true},
		"the pod has no claim":        {noKey, `{"name": "cache", "emptyDir": {}}`, "Pending", true},
		"the pod has got its volumes": {noKey, claim, "Running", true},
	} {
		api, err := kube.New("http://cluster", answers{
			"/apis/apps/v1": `{"resources": [{"name": "deployments", "kind": "Deployment", "namespaced": true}]}`,
			"/apis/apps/v1/namespaces/web/deployments/site": site,
			"/api/v1/namespaces/web/pods": `{"items": [{"metadata": {"name": "site-1", "namespace": "web"},
				"spec": {"volumes": [` + c.volume + `]}, "status": {"phase": "` + c.phase + `"}}]}`,
		}, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		objects, err := kube.Decode([]byte(site))
		if err != nil {
			t.Fatal(err)
		}
		r := rollout{Layer: partialLayer(t, siteSettings), api: api, all: []addOn{{name: estate.StorageName, missing: c.missing}}}

		err = r.ready(t.Context(), objects[0])

		if waits := err != nil; waits != c.waits {
			t.Errorf("%s: the rollout waits: %t, want %t: %v", name, waits, c.waits, err)
		}
	}
}
