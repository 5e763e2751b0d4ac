package tenants

import (
	"context"
	"errors"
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
	"bastide/internal/outcome/words"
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

// overreaches reports whether a route takes more of the tenants' wildcards than the names of its namespace.
func (r tenantRoute) overreaches(wildcards []estate.EdgeHost) bool {
	if !slices.Contains(r.Spec.Parents, routeParent{estate.EdgeNamespace, estate.TenantGateway}) {
		return false
	}

	isForeign := func(name string) bool {
		return strings.HasPrefix(name, "*") || slices.ContainsFunc(wildcards, func(h estate.EdgeHost) bool {
			return strings.HasSuffix(name, h.Suffix()) && !tenant.OwnsSubdomain(r.Metadata.Namespace, name, h)
		})
	}
	return len(r.Spec.Hostnames) == 0 || slices.ContainsFunc(r.Spec.Hostnames, isForeign)
}

const (
	overreach    = "it could take the requests of tenants"
	fixOverreach = "give it only hostnames with the first label NAMESPACE or APP--NAMESPACE, in a namespace without --"
)

// overreachingRoutes lists those routes in all namespaces. Admission refuses them, so they are older than its rule.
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
// It also keeps admission from giving the name a--b to the tenant b while the namespace a--b has a route.
func (r Rollout) RefuseOverreachingRoutes(ctx context.Context) error {
	switch {
	case len(r.Estate.Edge.OnGateway(estate.TenantGateway)) == 0:
		return nil
	case r.AddOn == estate.TenantsName:
		return r.refuseAmbiguousRoutes(ctx, "the rules for tenants are not changed")
	case r.AddOn != estate.EdgeName:
		return nil
	}
	if err := r.awaitSubdomainsPolicy(ctx); err != nil {
		return err
	}

	routes, err := overreachingRoutes(ctx, r.API, r.Estate)
	if err != nil || len(routes) == 0 {
		return err
	}

	return refuseRoutes("the edge is not changed", routes, overreach, fixOverreach)
}

// RefuseLateRoutes finds a route that the former policy admitted after RefuseOverreachingRoutes had looked.
func (r Rollout) RefuseLateRoutes(ctx context.Context) error {
	wildcards := r.Estate.Edge.OnGateway(estate.TenantGateway)
	if r.AddOn != estate.TenantsName || len(wildcards) == 0 {
		return nil
	}

	probe, err := probeRoute("probe" + tenant.AppSeparator + metav1.NamespaceDefault + wildcards[0].Suffix())
	if err != nil {
		return err
	}
	err = r.Insist(ctx, subdomainsPolicy.Object(), "is not in force", forAnswer, func(ctx context.Context) error {
		_, err := r.API.Apply(ctx, probe, kube.Applying{Try: true})
		switch {
		case err != nil && strings.Contains(err.Error(), tenant.SubdomainsPolicy):
			return errors.New("the API server still refuses what it allows")
		case kube.Refused(err), errors.As(err, new(*kube.NoKindError)): // by another policy, or there are no routes yet
			return nil
		}
		return err
	})
	if err != nil {
		return err
	}
	return r.refuseAmbiguousRoutes(ctx, "two tenants can now route the same name")
}

// refuseAmbiguousRoutes fails if a namespace such as a--b has a route below a wildcard for tenants.
func (r Rollout) refuseAmbiguousRoutes(ctx context.Context, what string) error {
	routes, err := overreachingRoutes(ctx, r.API, r.Estate)
	routes = slices.DeleteFunc(routes, func(route object.Ref) bool { return tenant.HasSubdomains(route.Namespace) })
	if err != nil || len(routes) == 0 {
		return err
	}

	return refuseRoutes(what, routes,
		"the namespace has -- in its name, and APP--NAMESPACE below the wildcard belongs to the tenant NAMESPACE",
		"move the application and its route to a namespace without --")
}

// refuseRoutes names some routes, and the command that deletes the first.
func refuseRoutes(what string, routes []object.Ref, why, fix string) error {
	var names []string
	for _, route := range routes {
		names = append(names, route.String())
	}

	remove := advice.Kubectl("delete", "httproute", "--namespace", routes[0].Namespace, routes[0].Name)
	return outcome.Fail(what+", because of "+words.FirstFew(names, 5), why,
		advice.Sayf("%s, or run `%s`; then run `%s`", fix, remove, advice.Up()))
}

var subdomainsPolicy = object.Ref{APIVersion: podPolicy.APIVersion, Kind: podPolicy.Kind, Name: tenant.SubdomainsPolicy}

// awaitSubdomainsPolicy waits until admission refuses such a route, so that none can appear after the listing.
func (r Rollout) awaitSubdomainsPolicy(ctx context.Context) error {
	probe, err := probeRoute("")
	if err != nil {
		return err
	}
	return r.awaitRefusal(ctx, subdomainsPolicy, probe)
}

// probeRoute is a route of the Gateway for tenants in the namespace default, with one hostname or none.
func probeRoute(hostname string) (*kube.Object, error) {
	probe, err := kube.Decode([]byte(`{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute,
  metadata: {name: bastide-probe, namespace: default}, spec: {hostnames: [` + hostname + `],
  parentRefs: [{name: ` + estate.TenantGateway + `, namespace: ` + estate.EdgeNamespace + `}]}}`))
	if err != nil {
		return nil, err
	}
	return probe[0], nil
}
