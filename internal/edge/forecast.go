package edge

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"
	core "k8s.io/api/core/v1"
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
	group.Go(listInto(ctx, api, &f.backends.services, "/api/v1/namespaces/"+estate.EdgeNamespace+"/services"))
	group.Go(listInto(ctx, api, &f.backends.endpoints, "/apis/discovery.k8s.io/v1/endpointslices"))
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
	stake := plan.Lines(f.router.Consequences(node, gone...))
	if slices.Contains(stake.Detail, Downtime) {
		stake.Harm = []string{Downtime}
	}
	if f.err != nil {
		unchecked := plan.Lines([]string{"not checked: which hosts go down: " + oneLine(f.err.Error())})
		return plan.Join(stake, unchecked, plan.Outage("possibly hosts that depend on", []string{node}))
	}

	noEntrance := len(stake.Harm) > 0 || f.router.isOnlyEntrance(node)
	noProxy := slices.ContainsFunc(f.backends.services, func(s core.Service) bool {
		return s.Spec.Type == core.ServiceTypeLoadBalancer &&
			f.losesAllPods(types.NamespacedName{Namespace: s.Namespace, Name: s.Name}, stopping)
	})

	var down []string
	for _, h := range f.router.Estate.Edge.Hosts {
		if f.routing != nil && slices.ContainsFunc(f.routing.targets(h), func(t target) bool {
			return noEntrance || noProxy || f.losesAllPods(t.service, stopping)
		}) {
			down = append(down, h.Name)
		}
	}
	return plan.Join(stake, plan.Outage("requests to", down))
}

// losesAllPods reports whether a Service has ready pods, and all of them stop.
func (f *Forecast) losesAllPods(service types.NamespacedName, stopping []types.NamespacedName) (loses bool) {
	for _, slice := range f.backends.slicesOf(service) {
		for _, e := range slice.Endpoints {
			if e.Conditions.Ready != nil && !*e.Conditions.Ready {
				continue
			}

			pod := e.TargetRef
			if pod == nil || !slices.Contains(stopping, types.NamespacedName{Namespace: slice.Namespace, Name: pod.Name}) {
				return false
			}
			loses = true
		}
	}
	return loses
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
