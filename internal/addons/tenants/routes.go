package tenants

import (
	"context"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// tenantRoute has the fields of an HTTPRoute that say which names it takes.
type tenantRoute struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
	Spec     struct {
		Parents   []routeParent `json:"parentRefs"`
		Hostnames []string      `json:"hostnames"`
	} `json:"spec"`
}

type routeParent struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
}

// overreaches reports whether a route takes more of the tenants' wildcards than the name of its namespace.
func (r tenantRoute) overreaches(wildcards []estate.EdgeHost) bool {
	if !slices.Contains(r.Spec.Parents, routeParent{estate.EdgeNamespace, estate.TenantGateway}) {
		return false
	}

	isForeign := func(name string) bool {
		return strings.HasPrefix(name, "*") || slices.ContainsFunc(wildcards, func(h estate.EdgeHost) bool {
			return strings.HasSuffix(name, h.Suffix()) && name != r.Metadata.Namespace+h.Suffix()
		})
	}
	return len(r.Spec.Hostnames) == 0 || slices.ContainsFunc(r.Spec.Hostnames, isForeign)
}

const (
	overreach    = "it could take the requests of tenants"
	fixOverreach = "write only the name of its own namespace into its hostnames"
)

// overreachingRoutes lists those routes in all namespaces. Admission refuses them, so they are older than the wildcard.
func overreachingRoutes(ctx context.Context, api *kube.Client, e *estate.Estate) (found []object.Ref, _ error) {
	wildcards := e.Edge.OnGateway(estate.TenantGateway)
	if len(wildcards) == 0 {
		return nil, nil
	}

	routes, err := api.ListAs[tenantRoute](ctx, kube.HTTPRoutes)
	if apierrors.IsNotFound(err) { // the kind is not installed yet
		return nil, nil
	}

	for _, r := range routes {
		if r.overreaches(wildcards) {
			found = append(found, object.NewRef("gateway.networking.k8s.io/v1", "HTTPRoute", r.Metadata.Namespace,
				r.Metadata.Name))
		}
	}
	return found, err
}

// RefuseOverreachingRoutes keeps the edge from serving a wildcard for tenants while any namespace has such a route.
func (r Rollout) RefuseOverreachingRoutes(ctx context.Context) error {
	if r.AddOn != estate.EdgeName || len(r.Estate.Edge.OnGateway(estate.TenantGateway)) == 0 {
		return nil
	}
	if err := r.awaitSubdomainsPolicy(ctx); err != nil {
		return err
	}

	routes, err := overreachingRoutes(ctx, r.API, r.Estate)
	if err != nil || len(routes) == 0 {
		return err
	}

	remove := advice.Kubectl("delete", "httproute", "--namespace", routes[0].Namespace, routes[0].Name)
	return outcome.Fail("the edge is not changed, because of "+routes[0].String(), overreach,
		advice.Sayf("%s, or run `%s`; then run `%s`", fixOverreach, remove, advice.Up()))
}

// awaitSubdomainsPolicy waits until admission refuses such a route, so that none can appear after the listing.
func (r Rollout) awaitSubdomainsPolicy(ctx context.Context) error {
	probe, err := kube.Decode([]byte(`{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute,
  metadata: {name: bastide-probe, namespace: default},
  spec: {parentRefs: [{name: ` + estate.TenantGateway + `, namespace: ` + estate.EdgeNamespace + `}]}}`))
	if err != nil {
		return err
	}

	policy := podPolicy
	policy.Name = tenant.SubdomainsPolicy
	return r.awaitRefusal(ctx, policy, probe[0])
}
