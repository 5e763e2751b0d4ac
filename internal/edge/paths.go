package edge

import (
	"context"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

// HostPaths is what the objects in a cluster say of one host.
type HostPaths struct {
	Fault string            // why nothing of it is served; empty if something is
	Paths map[string]string // for each path, why it reaches no backend; empty if it reaches one
}

// ReadPaths judges the applied hosts of a file by their routes and backends alone. It sends no request to the edge, and
// asks no DNS.
func ReadPaths(ctx context.Context, api *kube.Client, e *estate.Estate) (map[string]HostPaths, error) {
	if !e.Edge.Serves() {
		return nil, nil
	}
	read, err := Check{External: External{Estate: e}}.readObjects(ctx, api)
	if err != nil {
		return nil, err
	}
	all, err := sites{Routing: read.routing, backendJudge: read.backends, estate: e, api: api}.check(ctx)

	hosts := map[string]HostPaths{}
	for _, s := range all {
		if !read.routing.applied(s.EdgeHost) {
			continue
		}
		host := HostPaths{Paths: map[string]string{}}
		if s.outage != nil {
			host.Fault = s.outage.why
		}
		for _, b := range s.backends {
			if _, known := host.Paths[b.path.Text]; !known || b.works() {
				host.Paths[b.path.Text] = b.fault
			}
		}
		hosts[s.Name] = host
	}
	return hosts, err
}
