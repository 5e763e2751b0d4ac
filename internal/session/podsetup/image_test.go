package podsetup

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/store"
)

func TestWhoReplacesTheImage(t *testing.T) {
	digest := "sha256:" + strings.Repeat("a", 64)
	for name, c := range map[string]struct {
		version                       string
		status, reader, gone, changed bool
		replaces                      bool
	}{
		"a later build":             {version: "v1.3.0", replaces: true},
		"the same build":            {version: "v1.2.0"},
		"an earlier build":          {version: "v1.1.0"},
		"an unknown build":          {version: "unknown"},
		"status with a later build": {version: "v1.3.0", status: true},
		"a reader's later build":    {version: "v1.3.0", reader: true},
		"the image was deleted":     {version: "v1.1.0", gone: true, replaces: true},
		"another processor":         {version: "v1.1.0", changed: true, replaces: true},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch {
			case strings.HasPrefix(r.URL.Path, "/api/"):
				_ = json.NewEncoder(w).Encode(core.ConfigMap{Data: map[string]string{"digest": digest, "build": "v1.2.0", "arch": "amd64"}})
			case c.gone:
				http.NotFound(w, r)
			default:
				w.Header().Set("Docker-Content-Digest", digest)
				w.Header().Set("Content-Type", "application/vnd.oci.image.manifest.v1+json")
				_, _ = w.Write([]byte("{}"))
			}
		}))
		t.Cleanup(server.Close)
		e := &estate.Estate{Name: "staging", Maintenance: estate.Maintenance{InCluster: true},
			Scaleway:     estate.Scaleway{Project: "11111111-1111-4111-8111-111111111111", Region: "fr-par", Zones: []string{"fr-par-1"}},
			ControlPlane: estate.ControlPlane{Count: 1, Type: "PLAY2-NANO"}}
		arch := "amd64"
		if c.changed {
			e.ControlPlane.Type = "BASIC2-A12C-24G"
			arch = estate.ARM
		}
		env := map[string]string{"SCW_API_URL": server.URL, "BASTIDE_REGISTRY_URL": server.URL,
			"SCW_ACCESS_KEY": "SCWXXXXXXXXXXXXXXXXX", "SCW_SECRET_KEY": "22222222-2222-4222-8222-222222222222"}
		connect := func() (*kube.Client, error) { return kube.New(server.URL, &http.Transport{}, time.Hour) }
		i := &Installer{AddOns: &addons.Layer{Estate: e, Reader: c.reader, API: connect}, Renew: !c.status,
			Bucket: func() (*store.Store, error) { return nil, errors.ErrUnsupported },
			API: api.Options{Estate: e, UserAgent: "bastide/" + c.version,
				LookupEnv: func(name string) (string, bool) { return env[name], env[name] != "" }}}
		known := plan.Live{Steps: map[string]plan.Observed{
			blueprint.PodRegistryStep(e):                        {Spec: blueprint.Registry{Endpoint: "rg.fr-par.scw.cloud/" + e.PodNamespace()}},
			blueprint.ID(blueprint.KindKubernetesNodes, e.Name): {Settled: true}}}
		i.Facts(t.Context(), known)
		i.endCheck(t.Context())
		image := i.Facts(t.Context(), known).Image
		if i.chooseErr != nil || (image.Digest != digest) != c.replaces || image.Arch != arch {
			t.Errorf("%s: the pod gets %+v: %v", name, image, i.chooseErr)
		}
	}
}
