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

// refuseOverreachingRoutes keeps the edge from serving a wildcard for tenants while any namespace has such a route.
// Admission refuses new ones by now, so only a route that is older than the wildcard can be found.
func (r *rollout) refuseOverreachingRoutes(ctx context.Context) error {
	wildcards := r.Estate.Edge.OnGateway(estate.TenantGateway)
	if r.name != estate.EdgeName || len(wildcards) == 0 {
		return nil
	}

	routes, err := kube.List[tenantRoute](ctx, r.api, "/apis/gateway.networking.k8s.io/v1/httproutes", nil)
	if apierrors.IsNotFound(err) { // the kind is not installed yet
		return nil
	}

	for _, route := range routes {
		if route.overreaches(wildcards) {
			namespace, name := route.Metadata.Namespace, route.Metadata.Name
			remove := advice.Kubectl("delete", "httproute", "--namespace", namespace, name)
			return outcome.Fail("the edge is not changed, because of HTTPRoute "+namespace+"/"+name,
				"it could take the requests of tenants",
				advice.Sayf("write only the name of its own namespace into its hostnames, or run `%s`; then run `%s`",
					remove, advice.Up()))
		}
	}
	return err
}
