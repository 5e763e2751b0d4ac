package edge

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"
	core "k8s.io/api/core/v1"
	discovery "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
)

// Forecast tells a plan which hosts go down together with a node.
type Forecast struct {
	router   *Router
	routing  *Routing
	backends backendJudge
	err      error
}

// Forecast reads where the requests of each host go. It makes no call if the estate has no hosts, or if
// Kubernetes has not answered the survey.
func (r *Router) Forecast(ctx context.Context, api *kube.Client) *Forecast {
	f := &Forecast{router: r}
	if !r.Estate.Edge.Serves() || len(r.Cluster.Observed()) == 0 {
		return f
	}

	group, ctx := errgroup.WithContext(ctx)
	group.Go(listInto(ctx, api, &f.backends.services, kube.Services.In(estate.EdgeNamespace)))
	group.Go(listInto(ctx, api, &f.backends.endpoints, kube.EndpointSlices))
	group.Go(func() (err error) {
		f.routing, err = ReadRouting(ctx, api, r.Estate)
		return err
	})
	f.err = group.Wait()
	return f
}

// Without says what visitors notice while a node is away. stopping are its pods that get no replacement meanwhile, and
// gone are other nodes that are away too.
func (f *Forecast) Without(node string, stopping []types.NamespacedName, gone ...string) plan.Stake {
	notes := f.router.Consequences(node, gone...)
	stake := plan.Remarks(notes)
	downtime := slices.Index(notes, Downtime)
	if downtime >= 0 {
		stake.Detail[downtime].Effects = plan.Harms
	}
	if f.err != nil {
		unchecked := plan.Remarks([]string{"not checked: which hosts go down: " + oneLine(f.err.Error())})
		return plan.Join(stake, unchecked, plan.Outage("possibly hosts that depend on", []string{node}))
	}

	stops := func(namespace string, e discovery.Endpoint) bool {
		return e.TargetRef != nil &&
			slices.Contains(stopping, types.NamespacedName{Namespace: namespace, Name: e.TargetRef.Name})
	}
	moves := func(_ string, e discovery.Endpoint) bool { return e.NodeName != nil && *e.NodeName == node }
	noEntrance := downtime >= 0 || f.router.isOnlyEntrance(node)

	var down, paused []string
	for _, h := range f.router.Estate.Edge.NamedHosts() {
		switch {
		case f.routing == nil || len(f.routing.targets(h)) == 0:
		case noEntrance || f.dependsOn(h, stops):
			down = append(down, h.Name)
		case f.dependsOn(h, moves):
			paused = append(paused, h.Name)
		}
	}
	return plan.Join(stake, plan.Outage("requests to", down), plan.Outage(untilMoved, paused))
}

// untilMoved describes hosts whose pods all run on one node. A drain ends those before their replacements are ready.
const untilMoved = "until their pods have moved, requests to"

// endpointFilter chooses among the endpoints of a namespace.
type endpointFilter func(namespace string, e discovery.Endpoint) bool

// dependsOn reports whether the proxy, or a backend of a host, has only such endpoints.
func (f *Forecast) dependsOn(h estate.EdgeHost, chosen endpointFilter) bool {
	var services []types.NamespacedName
	for _, t := range f.routing.targets(h) {
		services = append(services, t.service)
	}
	for _, s := range f.backends.services {
		if s.Spec.Type == core.ServiceTypeLoadBalancer {
			services = append(services, types.NamespacedName{Namespace: s.Namespace, Name: s.Name})
		}
	}

	return slices.ContainsFunc(services, func(s types.NamespacedName) bool { return f.hasOnly(s, chosen) })
}

// hasOnly reports whether a Service has ready endpoints, and all of them are chosen.
func (f *Forecast) hasOnly(service types.NamespacedName, chosen endpointFilter) (has bool) {
	for _, slice := range f.backends.slicesOf(service) {
		for _, e := range slice.Endpoints {
			if e.Conditions.Ready != nil && !*e.Conditions.Ready {
				continue
			}
			if !chosen(slice.Namespace, e) {
				return false
			}
			has = true
		}
	}
	return has
}

// isOnlyEntrance reports whether visitors reach a node, and no other one.
func (r *Router) isOnlyEntrance(node string) bool {
	if r.Cloud == nil {
		return false
	}

	inRecords := r.nodes()
	var entrances []string
	for _, n := range r.Cluster.Observed() {
		getsVisitors := slices.Contains(inRecords, n.Name) || (r.usesBalancer() && balanced(n))
		if getsVisitors && readyOrChanging(n) {
			entrances = append(entrances, n.Name)
		}
	}
	return slices.Equal(entrances, []string{node})
}
