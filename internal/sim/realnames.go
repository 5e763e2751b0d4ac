package sim

import (
	"net/http"
	"strings"

	"bastide/internal/sim/api"
	"bastide/internal/sim/factory"
)

// serviceFor is the service that a real node or its pod calls by its real name, or nil. Images of a namespace that
// never had a push are left to the nodes' own registry.
func (r *Region) serviceFor(req *http.Request) http.Handler {
	host := strings.TrimSuffix(req.Host, ":443")
	repository, pulls := strings.CutPrefix(req.URL.Path, "/v2/")
	switch {
	case host == apiHost && strings.HasPrefix(req.URL.Path, api.RegistryTokenPath),
		pulls && r.registry.Received(host+"/"+repository):
		return r.registry
	case strings.HasSuffix(host, ".scw.cloud") && strings.Contains("."+host, ".s3."):
		return api.Marked(r.store)
	case host == "factory.talos.dev" && !pulls:
		return r.factory
	case host == "dl.k8s.io":
		return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
			req = req.Clone(req.Context())
			req.URL.Path = factory.KubernetesPath + strings.TrimPrefix(req.URL.Path, "/release")
			r.factory.ServeHTTP(w, req)
		})
	}
	return nil
}
