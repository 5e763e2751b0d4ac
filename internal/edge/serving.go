package edge

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"
	discovery "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

// Serving is a Service behind a host, with its ready pods.
type Serving struct {
	Host    string
	Service types.NamespacedName
	Pods    []types.NamespacedName

	Selector map[string]string // the labels by which the Service finds them
}

// ReadServing lists the Services that answer for each host, in the order of the file. It leaves out those that get no
// requests, which CheckHosts reports, and those that also lead to something other than pods.
func ReadServing(ctx context.Context, api *kube.Client, e *estate.Estate) ([]Serving, error) {
	var backends backendJudge
	var routing *Routing

	group, ctx := errgroup.WithContext(ctx)
	group.Go(listInto(ctx, api, &backends.services, kube.Services))
	group.Go(listInto(ctx, api, &backends.endpoints, kube.EndpointSlices))
	group.Go(func() (err error) {
		routing, err = ReadRouting(ctx, api, e)
		return err
	})
	if err := group.Wait(); err != nil {
		return nil, err
	}
	backends.closed = routing.Closed()

	var all []Serving
	for _, h := range e.Edge.NamedHosts() {
		for _, t := range routing.targets(h) {
			listed := slices.ContainsFunc(all, func(s Serving) bool { return s.Host == h.Name && s.Service == t.service })
			if listed || !backends.judge(h, t).works() {
				continue
			}
			if pods := podsBehind(backends.slicesOf(t.service)); len(pods) > 0 {
				all = append(all, Serving{Host: h.Name, Service: t.service, Pods: pods,
					Selector: backends.service(t.service).Spec.Selector})
			}
		}
	}
	return all, nil
}

// podsBehind lists the ready pods of a Service, each once. It returns none if a ready endpoint is not a pod.
func podsBehind(all []discovery.EndpointSlice) (pods []types.NamespacedName) {
	for _, s := range all {
		for _, e := range s.Endpoints {
			if e.Conditions.Ready != nil && !*e.Conditions.Ready {
				continue
			}
			if e.TargetRef == nil || e.TargetRef.Kind != "Pod" {
				return nil
			}

			name := types.NamespacedName{Namespace: s.Namespace, Name: e.TargetRef.Name}
			if !slices.Contains(pods, name) {
				pods = append(pods, name)
			}
		}
	}
	return pods
}
