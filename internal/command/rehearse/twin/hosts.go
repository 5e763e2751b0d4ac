package twin

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"bastide/internal/edge"
	"bastide/internal/estate"
	"bastide/internal/ui"
)

// ReadHosts adds the hosts of a file to a state.
func (c *Cluster) ReadHosts(ctx context.Context, s *State, e *estate.Estate) error {
	return retry(ctx, func() (err error) {
		s.hosts, err = edge.ReadPaths(ctx, c.api, e)
		return err
	})
}

// Hosts lists the hosts and paths that were served before the event, and are not after it. A host that has left the
// file is no failure, nor is a path that no route has any more.
func (c Comparison) Hosts(file *estate.Estate) (all []ui.HostEffect) {
	for _, name := range slices.Sorted(maps.Keys(c.Before.hosts)) {
		before := c.Before.hosts[name]
		after, applied := c.After.hosts[name]
		inFile := slices.ContainsFunc(file.Edge.Hosts, func(h estate.EdgeHost) bool { return h.Name == name })

		switch {
		case before.Fault != "":
		case !inFile:
			all = append(all, ui.HostEffect{Name: name, After: c.Event, Why: "it has left the file"})
		case !applied: // up has failed before it came to the edge
		case after.Fault != "":
			all = append(all, ui.HostEffect{Name: name, After: c.Event, Fails: true, Why: after.Fault})
		default:
			all = append(all, c.lostPaths(name, before, after)...)
		}
	}
	return all
}

func (c Comparison) lostPaths(host string, before, after edge.HostPaths) (all []ui.HostEffect) {
	for _, path := range slices.Sorted(maps.Keys(before.Paths)) {
		fault, routed := after.Paths[path]
		if before.Paths[path] == "" && (fault != "" || !routed) {
			all = append(all, ui.HostEffect{Name: host, Path: path, After: c.Event, Fails: routed,
				Why: cmp.Or(fault, "no route or Ingress of the edge has that path")})
		}
	}
	return all
}
