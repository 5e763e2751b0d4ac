package sim

import (
	"path/filepath"

	"bastide/internal/sim/api"
)

// RegistryVariable names the environment variable with the container registry's address.
const RegistryVariable = "BASTIDE_REGISTRY_URL"

// serveRegistry starts the container registry on its own port.
func (r *Region) serveRegistry(o Options, region *api.Region) (err error) {
	if r.registry, err = api.NewRegistry(region, filepath.Join(o.Dir, "registry"), o.Access.Region); err != nil {
		return err
	}
	r.images.Registry = r.registry
	r.Access.Registry, err = r.serveBeside(o, r.registry)
	return err
}
