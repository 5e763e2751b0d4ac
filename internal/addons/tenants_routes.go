package addons

import (
	"context"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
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

const overreach = "it can take the requests of other tenants"

// overreachingRoutes lists those routes in all namespaces. Admission refuses them, so they are older than the label of
// their namespace, or than the wildcard.
func overreachingRoutes(ctx context.Context, api *kube.Client, e *estate.Estate) (found []ref, _ error) {
	wildcards := e.Edge.OnGateway(estate.TenantGateway)
	if len(wildcards) == 0 {
		return nil, nil
	}

	routes, err := kube.List[tenantRoute](ctx, api, "/apis/gateway.networking.k8s.io/v1/httproutes", nil)
	if apierrors.IsNotFound(err) { // the kind is not installed yet
		return nil, nil
	}

	for _, r := range routes {
		if r.overreaches(wildcards) {
			found = append(found, ref{"gateway.networking.k8s.io/v1", "HTTPRoute", r.Metadata.Namespace, r.Metadata.Name})
		}
	}
	return found, err
}

// refuseOverreachingRoutes keeps the edge from serving a wildcard for tenants while one of them has such a route.
func (r *rollout) refuseOverreachingRoutes(ctx context.Context) error {
	if r.name != estate.EdgeName {
		return nil
	}

	routes, err := overreachingRoutes(ctx, r.api, r.Estate)
	if err != nil || len(routes) == 0 {
		return err
	}

	tenants, err := ListTenants(ctx, r.api)
	if err != nil {
		return err
	}

	for _, route := range routes {
		if slices.Contains(tenants, route.Namespace) || slices.Contains(r.Estate.Tenants.Names(), route.Namespace) {
			remove := advice.Kubectl("delete", "httproute", "--namespace", route.Namespace, route.Name)
			return outcome.Fail("the edge is not changed, because of "+route.String(), overreach,
				advice.Sayf("write only the tenant's own name into its hostnames, or run `%s`; then run `%s`", remove,
					advice.Up()))
		}
	}
	return nil
}
